import { ALL_ROLES } from '../../core/access/roles.ts';
import { isPermitted, type Permission } from '../../core/access/permissions.ts';

/** Common tasks, each with the permission that it requires. */
const TASKS: readonly (readonly [string, Permission])[] = [
  ['Read networks and allocations', 'read'],
  ['Read the audit log and the history', 'audit'],
  ['Allocate, renew, and release', 'allocate'],
  ['Change networks, reservations, and plans', 'operate'],
  ['Import, reclaim, and remedy drift', 'operate'],
  ['Propose changes of clouds', 'operate'],
  ['Approve and reject proposals', 'approve'],
  ['Manage tokens, tenants, providers, policies, and webhooks', 'admin'],
  ['Run jobs, and change the cluster', 'admin'],
  ['Back up', 'backup'],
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
            {ALL_ROLES.map((role) => (
              <th key={role}>{role}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {TASKS.map(([task, permission]) => (
            <tr key={task}>
              <th scope="row">{task}</th>
              {ALL_ROLES.map((role) => (
                <td key={role}>{isPermitted({ role }, { permission }) ? <b>yes</b> : <small>no</small>}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="hint">A token has one role. Its tenant, networks, or host limit it further. Only people approve.</p>
    </section>
  );
}
