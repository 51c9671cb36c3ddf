import type { Summary } from '../../client/client.ts';
import { AgentStatusBadge } from '../hypervisors/status.tsx';
import { amount } from '../parts.tsx';
import { HostLink } from '../vms/vm-link.tsx';
import { Panel } from '../overview/panels.tsx';

const SHOWN = 5;

/** The hypervisors with the most VMs. */
export function Hypervisors({ hosts }: Pick<NonNullable<Summary['vms']>, 'hosts'>) {
  if (hosts.length === 0) return null;

  const most = Math.max(1, hosts[0]?.vms ?? 0);
  const hasAgents = hosts.some(({ status }) => typeof status === 'string');

  return (
    <Panel
      title="VMs by hypervisor"
      note={hosts.length > SHOWN ? `the ${SHOWN} with the most` : undefined}
      look="by-host"
    >
      <ul>
        {hosts.slice(0, SHOWN).map(({ name, vms, status }) => (
          <li key={name}>
            <span>
              <HostLink host={name} />
              {hasAgents && status !== undefined && status !== 'online' && <AgentStatusBadge status={status} />}
            </span>
            <span class="bar" aria-hidden="true">
              <span class="used" style={{ width: `${(vms / most) * 100}%` }} />
            </span>
            <b class="number">{amount(vms)}</b>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
