import { hostProblemsOf, problemListsOf } from '../../../api/values/host-problems.ts';
import type { ProblemDetails } from '../../../api/values/problem-details.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type {
  HostConnection,
  HostReported,
  ReportedSubnet,
  StoredDisputedAddress,
  StoredHostSettings,
  StoredKeptHold,
  StoredMissingVm,
  SubnetNeed,
} from '../host-state/events.ts';
import type { FilterTriggered } from '../host-state/filter.ts';
import type { Host } from '../host-state/table.ts';
import type { BindingRequest, ResolvedBinding } from './bindings.ts';
import { decideTriggers, isCredible } from './filter/findings.ts';
import { type CallingAgent, refusedMachineOf } from './identity.ts';
import { isAwaitedNewcomer } from './noted-agents.ts';
import { STORE_MS } from './status.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import type { HostOptions } from './options.ts';

/** What an agent says about its host, every 30 s and after each change. */
export interface AgentReport {
  readonly bindings: readonly BindingRequest[];
  readonly problems: readonly string[];
  readonly problem_details?: readonly ProblemDetails[] | undefined;
  /** The host's own addresses, in the format of `formatAddress`. If undefined, the stored addresses stay unchanged. */
  readonly addresses?: readonly string[] | undefined;
  /** For each subnet, what its dnsmasq still needs to serve all of it. */
  readonly subnets?:
    readonly { readonly vrf: string; readonly cidr: string; readonly needs: readonly SubnetNeed[] }[] | undefined;
  /** The IDs of the holds that the host does not need. */
  readonly confirmed: readonly string[];
  /** Whether the response lists the remaining holds. The default is true. */
  readonly listHolds?: boolean;
  readonly kept: readonly StoredKeptHold[];
  readonly missing: readonly StoredMissingVm[];
  /** The stopped VMs that the hypervisor defines, and that may be on other hosts. If undefined, the stored list stays unchanged. */
  readonly defined?: readonly string[] | undefined;
  /** The NICs that the host does not serve, each with the index of its binding. If undefined, the stored list stays unchanged. */
  readonly unserved?: readonly { readonly vm_id: string; readonly mac: string; readonly binding: number }[] | undefined;
  /**
   * Set once the agent has registered all its VMs again after a restore. The value is the time of that restore, in milliseconds since 1970.
   */
  readonly recoveredFrom: number | undefined;
  /** All addresses that the agent could not register after a restore. If undefined, the stored disputes stay unchanged. */
  readonly disputed?: { readonly restoredAt: number; readonly addresses: readonly StoredDisputedAddress[] } | undefined;
  /** See {@link HostReported.reports_guests}. */
  readonly reportsGuests?: boolean | undefined;
  /** See {@link HostReported.peers}. If empty, the stored peers stay unchanged. */
  readonly peers?: readonly string[] | undefined;
  /** The guests that are configured on a Proxmox cluster. If undefined, the stored inventory stays unchanged. */
  readonly inventory?: HostReported['inventory'] | undefined;
  /** The port filter's findings. Undefined if the port filter is off. */
  readonly filter?: HostReported['filter'] | undefined;
  /** The host's settings for each binding, with the binding's index. */
  readonly settings?: readonly (StoredHostSettings & { readonly binding: number })[] | undefined;
  /** If undefined, the stored connection stays unchanged. */
  readonly connection?: HostConnection | undefined;
  /** See {@link refuseLateReport}. */
  readonly epoch?: number | undefined;
}

/**
 * Refuses a report from a host that was declared dead, because the report may have been sent before that and must not revive the host. An
 * agent that is really running repeats the report with the epoch from this error.
 *
 * @throws PoolError `stale_request`
 */
export function refuseLateReport(host: Host | undefined, agent: CallingAgent, { epoch }: AgentReport): void {
  if (!host?.death || epoch === host.death.at) return;
  const text = `Host ${agent.host} was declared dead. If it is running again, repeat this report with X-Epoch: ${host.death.at}`;
  throw new PoolError('stale_request', text, { host: agent.host, epoch: host.death.at });
}

/**
 * Applies an agent's report to its host's recovery from a restored backup. Returns the time of the restore and any disputed addresses, or
 * undefined if no recovery is pending.
 */
export function recoveryAfter(
  before: HostReported | undefined,
  report: AgentReport,
): Pick<HostReported, 'restored_at' | 'disputed'> | undefined {
  const restored_at = before?.restored_at;
  if (restored_at === undefined || restored_at === report.recoveredFrom) return undefined;
  const disputed = report.disputed?.restoredAt === restored_at ? report.disputed.addresses : before?.disputed;
  return { restored_at, ...(disputed && { disputed }) };
}

/** Stores a report if anything has changed, or if the last stored report is too old to show that the host is alive. */
export function decideReport(
  options: HostOptions,
  { host: name, version, machine: marks }: CallingAgent,
  report: AgentReport,
  bindings: readonly ResolvedBinding[],
  origin: Origin,
): (HostReported | FilterTriggered)[] {
  const { addresses: sent, subnets: coverage, kept, missing, reportsGuests } = report;
  const { hosts, pool } = options;
  const known = hosts.all.get(name);
  const before = known?.death ? undefined : known?.report;

  const unresolved = bindings.flatMap((binding) => binding.problems);
  // If a network in the agent's settings cannot be resolved, for example after a rename, keep the previous networks, because the agent
  // still serves them.
  const former = unresolved.length > 0 ? (before?.networks ?? []).filter((id) => pool.find(id)) : [];
  const current = bindings.flatMap(({ networks }) => networks.map(({ id }) => id));
  const named_by_cidr = [...new Set(bindings.flatMap(({ namedByCidr }) => namedByCidr))].sort();
  const recovery = isAwaitedNewcomer(options, name) ? { restored_at: origin.at } : recoveryAfter(before, report);
  const machine = before?.machine ?? marks;
  const refused = known && refusedMachineOf(known, origin.at);
  const networks = [...new Set([...current, ...former])].sort();
  const former_networks = before ? formerNetworksOf(options, before, networks, recovery !== undefined) : [];

  const isServed = (ip: string) => networks.some((id) => pool.find(id)?.offsetOf(ip) !== undefined);
  const addresses = [...new Set(sent ?? before?.addresses)].filter(isServed);
  const subnets = networks.flatMap((id) => grownSubnetOf(pool.find(id), coverage) ?? []);

  const idsOf = (binding: number) => bindings[binding]?.networks.map(({ id }) => id) ?? [];
  const unserved =
    report.unserved?.map(({ vm_id, mac, binding }) => ({ vm_id, mac, networks: idsOf(binding) })) ??
    before?.unserved ??
    [];
  const settings = networks.flatMap((network) => {
    const found = report.settings?.find(({ binding }) => idsOf(binding).includes(network));
    if (!found) return [];
    const { filter, keep_dhcp, all_guests } = found;
    return { network, filter, keep_dhcp, ...(all_guests !== undefined && { all_guests }) };
  });

  const isElsewhere = (vmId: string) =>
    pool.ofGuest(vmId).some(({ allocation }) => placedOn(allocation.attributes).some((host) => host !== name));
  const defined = (report.defined ?? before?.defined ?? []).filter(isElsewhere);
  const byText = new Map([...unresolved, ...hostProblemsOf(report)].map((problem) => [problem.text, problem]));
  const { problems, problem_details } = problemListsOf([...byText.values()]);

  const peers = report.peers?.length === 0 ? known?.report.peers : report.peers;
  const inventory =
    JSON.stringify(report.inventory) === JSON.stringify(before?.inventory) ? undefined : report.inventory;
  const filter = report.filter?.filter((finding) => isCredible(finding, pool, name, networks));
  const connection = report.connection ?? known?.report.connection;

  const event: HostReported = {
    type: 'host_reported',
    name,
    networks,
    ...(named_by_cidr.length > 0 && { named_by_cidr }),
    ...(former_networks.length > 0 && { former_networks }),
    ...(subnets.length > 0 && { subnets }),
    ...(addresses.length > 0 && { addresses }),
    problems,
    ...(problem_details && { problem_details }),
    ...recovery,
    ...(version !== undefined && { version }),
    ...(machine && { machine }),
    ...(refused && { refused }),
    ...(kept.length > 0 && { kept }),
    ...(missing.length > 0 && { missing }),
    ...(unserved.length > 0 && { unserved }),
    ...(defined.length > 0 && { defined }),
    ...(peers && { peers }),
    ...(inventory && { inventory }),
    ...(filter && { filter }),
    ...(settings.length > 0 && { settings }),
    ...(reportsGuests && { reports_guests: true }),
    ...(connection && { connection }),
    ...origin,
  };

  const isRecent = before !== undefined && origin.at - (before.seen_at ?? before.at) < STORE_MS;
  if (isRecent && !inventory && contentOf(before) === contentOf(event)) return [];
  return [
    event,
    ...decideTriggers(
      before,
      event,
      networks.flatMap((id) => pool.find(id) ?? []),
      origin,
    ),
  ];
}

/**
 * Returns the networks that a host no longer serves but that must stay guarded, because a guest keeps its address when its bridge is
 * bound to another network.
 *
 * @param current the IDs of the networks that are served now
 *
 * @param isRecovering whether guests of the host may have addresses that a restored backup lacks
 */
function formerNetworksOf(
  { pool, agents }: HostOptions,
  before: HostReported,
  current: readonly string[],
  isRecovering: boolean,
): string[] {
  return [...(before.former_networks ?? []), ...before.networks].filter((id) => {
    const network = current.includes(id) ? undefined : pool.find(id);
    return network !== undefined && (isRecovering || agents.protectsAnyFor(before.name, network));
  });
}

/**
 * Returns the steps (a new netmask, a restart of dnsmasq) that the host needs before it can serve all of an enlarged network. Several
 * bindings may serve the network, so their steps are merged.
 */
function grownSubnetOf(
  network: Network | undefined,
  coverage: AgentReport['subnets'] = [],
): ReportedSubnet | undefined {
  if (!network || network.reservationIndex.fromGrowth.length === 0) return undefined;
  const own = coverage.filter(({ vrf, cidr }) => vrf === network.vrf && cidr === network.cidrText);
  const needs = [...new Set(own.flatMap((each) => each.needs))];
  return own.length === 0 ? undefined : { network: network.id, cidr: network.cidrText, needs };
}

function contentOf(report: HostReported): string {
  const { networks, named_by_cidr, subnets, addresses, problems, restored_at, version, machine, kept, missing } =
    report;
  return JSON.stringify([
    networks,
    named_by_cidr,
    subnets,
    addresses,
    problems,
    restored_at,
    version,
    machine,
    kept,
    missing,
    report.problem_details,
    report.former_networks,
    report.disputed,
    report.unserved,
    report.defined,
    report.reports_guests,
    report.peers,
    report.filter,
    report.settings,
    // Compare only whether a connection is reported, because behind a load balancer its addresses may differ in every report. Changed
    // addresses are stored with the next periodic report.
    report.connection !== undefined,
  ]);
}
