import type { Hypervisor } from '../../api/schemas/hypervisors.ts';

/** The label and the CSS class of each status. */
const STATUSES = {
  online: ['Online', 'good'],
  offline: ['Offline', 'alarm'],
  dead: ['Declared dead', ''],
  no_agent: ['No agent', ''],
  retired: ['Declared dead', ''],
} as const;

/** Shows the status of a hypervisor's agent. A null status means that the hypervisor has no agent. */
export function AgentStatusBadge({ status }: { readonly status: Hypervisor['status'] | null }) {
  const [title, look] = STATUSES[status ?? 'no_agent'];
  return <small class={`pill ${look}`}>{title}</small>;
}
