import { ROLES } from '../../access/roles.ts';
import { isPermitted, type OperationId } from '../../access/rules.ts';

/** What people do, each with an operation whose rule stands for it. */
const TASKS: readonly (readonly [string, OperationId])[] = [
  ['Read networks and allocations', 'GET /api/v1/allocations'],
  ['Read the audit log and the history', 'GET /api/v1/audit'],
  ['Allocate, renew, and release', 'POST /api/v1/allocations'],
  ['Change networks, reservations, and plans', 'POST /api/v1/networks'],
  ['Import, reclaim, and remedy drift', 'POST /api/v1/import'],
  ['Propose changes of clouds', 'POST /api/v1/proposals'],
  ['Approve and reject proposals', 'POST /api/v1/proposals/{proposal}/approve'],
  ['Manage tokens, tenants, providers, policies, and webhooks', 'POST /api/v1/tokens'],
  ['Back up, run jobs, and change the cluster', 'GET /api/v1/backup'],
];

/** What each role may do, by the rules that the service applies. */
export function Roles() {
  return (
    <section class="list">
      <div class="tools">
        <h1>Roles</h1>
      </div>
      <table class="roles">
        <thead>
          <tr>
            <th>May</th>
            {ROLES.map((role) => (
              <th key={role}>{role}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {TASKS.map(([task, operation]) => (
            <tr key={task}>
              <th scope="row">{task}</th>
              {ROLES.map((role) => (
                <td key={role}>{isPermitted({ role }, operation) ? <b>yes</b> : <small>no</small>}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="hint">A token has one role. Its tenant, networks, or host limit it further. Only people approve.</p>
    </section>
  );
}
