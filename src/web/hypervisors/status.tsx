import type { Host } from '../../client/client.ts';

/** The label and the CSS class of each status. */
const STATUSES = {
  online: ['Online', 'good'],
  offline: ['Offline', 'alarm'],
  dead: ['Declared dead', ''],
  none: ['No agent', ''],
} as const;

/** Shows the status of a hypervisor's agent. A null status means that the hypervisor has no agent. */
export function AgentStatusBadge({ status }: { readonly status: Host['status'] | null }) {
  const [title, look] = STATUSES[status ?? 'none'];
  return <small class={`pill ${look}`}>{title}</small>;
}
