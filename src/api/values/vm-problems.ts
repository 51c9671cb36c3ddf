// The codes under which `ippool status` lists the findings of `ippool why`. features/hypervisors/why/ratings.ts assigns them.

/** An error puts VMs at risk now, and a warning will do so. A note is not worth telling anyone. */
export const PROBLEM_SEVERITIES = ['error', 'warning', 'note'] as const;
export type ProblemSeverity = (typeof PROBLEM_SEVERITIES)[number];

/** The problems of single VMs, each with the highest severity that it can have. */
export const VM_PROBLEM_SEVERITIES = {
  address_conflict: 'error',
  wrong_address: 'error',
  wrong_lease: 'error',
  port_filter: 'error',
  runs_twice: 'error',
  guest_problem: 'error',
  dhcp_fault: 'error',
  dns_fault: 'warning',
  duplicate_name: 'warning',
  start_refused: 'warning',
  guest_silent: 'warning',
  critical_drift: 'error',
} as const satisfies Record<string, ProblemSeverity>;
type VmProblemCode = keyof typeof VM_PROBLEM_SEVERITIES;

/** The problems of a host, which affect all of its VMs. */
export const HOST_PROBLEM_CODES = [
  'hosts_awaited',
  'hosts_offline',
  'hosts_not_in_step',
  'vms_on_dead_host',
  'vms_on_unknown_host',
] as const;

/** The problems that have their own fields in the summary. */
export const NETWORK_PROBLEM_CODES = [
  'disputed_address',
  'duplicate_mac',
  'conflict_accepted',
  'networks_nearly_full',
] as const;

export type RatedCode = VmProblemCode | (typeof HOST_PROBLEM_CODES | typeof NETWORK_PROBLEM_CODES)[number];
