import type { ProblemSeverity, RatedCode } from '../../../api/values/vm-problems.ts';
import type { RuleName } from '../../checks/finding.ts';

type Rating = readonly [code: RatedCode, severity: ProblemSeverity];

/**
 * How `ippool status` lists each kind of finding of `ippool why`, and each rule of `ippool check`. Null means that it is not listed. A new
 * rule, or a new broken link, does not compile without a row here. A kind that is listed also needs a source in suspects.ts.
 */
const RATINGS = {
  // A guest has a wrong address, or shares one.
  conflict: ['address_conflict', 'error'],
  past_conflict: ['address_conflict', 'note'],
  doubted_conflict: ['address_conflict', 'note'],
  accepted_conflict: ['conflict_accepted', 'note'],
  other_address: ['wrong_address', 'error'],
  other_lease: ['wrong_lease', 'error'],
  filtered: ['port_filter', 'error'],
  filtered_before: ['port_filter', 'note'],
  address_of_host: ['hosts_not_in_step', 'error'],
  second_guest: ['runs_twice', 'error'],
  lost_address: ['guest_problem', 'error'],
  changed_address: ['guest_problem', 'note'],
  reported_by_agent: ['guest_problem', 'error'],
  unserved_guest: ['guest_problem', 'error'],
  // An agent says nothing about the guests of a network that it no longer serves, so this one may be running or stopped.
  no_longer_bound: ['guest_problem', 'warning'],
  split_nic: ['guest_problem', 'warning'],
  stopped_copy: ['guest_problem', 'note'],
  // This stands for the drift at the guest's address, so it has that drift's code.
  stray_guest: ['critical_drift', 'error'],
  unresponsive_guest: ['guest_silent', 'warning'],
  // The guest may be paused, sit in its installer, or have no network stack at all.
  silent_guest: ['guest_silent', 'note'],

  // A VM cannot start. Why a new VM got no address is a problem of its own, such as a full network.
  refused_start: ['start_refused', 'warning'],
  refused_first_start: ['start_refused', 'note'],
  refused_elsewhere: ['start_refused', 'note'],
  refused_long_ago: null,

  // The host, the dnsmasq, or the DNS server of the VM does not work.
  dead_host: ['vms_on_dead_host', 'error'],
  awaited_host: ['hosts_awaited', 'error'],
  offline_host: ['hosts_offline', 'error'],
  dnsmasq_of_host: ['hosts_not_in_step', 'error'],
  dnsmasq_of_service: ['dhcp_fault', 'error'],
  site_dns: ['dns_fault', 'warning'],
  taken_name: ['dns_fault', 'warning'],

  // The VM has not started yet, is gone, or is left out on purpose.
  no_address: null,
  no_mac: null,
  no_host: null,
  unbound_network: null,
  left_out: null,
  missing_from_hypervisor: null,
  // The request that set the name has got a warning, and the name has never resolved.
  invalid_name: null,

  // The rules of `ippool check`. Those that are not listed give advice on planning.
  disputed_address: ['disputed_address', 'error'],
  duplicate_mac: ['duplicate_mac', 'error'],
  duplicate_name: ['duplicate_name', 'warning'],
  unknown_host: ['vms_on_unknown_host', 'error'],
  undersized: ['networks_nearly_full', 'warning'],
  special_use: null,
  long_drain: null,
  former_address: null,
  guest_settings: null,
  overlap: null,
  fragmentation: null,
  address_space: null,
  oversized: null,
  empty_container: null,
  naming: null,
  no_owner: null,
  no_lease: null,
  old_reservation: null,
} as const satisfies Record<RuleName, Rating | null> & Record<string, Rating | null>;

export type FindingKind = keyof typeof RATINGS;

export function ratingOf({ kind }: { readonly kind?: FindingKind | undefined }): Rating | undefined {
  return kind && (RATINGS[kind] ?? undefined);
}
