import { hostProblemsOf, isAboutLoss } from '../../../api/values/host-problems.ts';
import type { HostProblem } from '../../../api/values/problem-details.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { StoredHostSettings, StoredKeptHold, StoredMissingVm } from '../host-state/events.ts';
import type { Host } from '../host-state/table.ts';
import { growthProblems } from '../holds/dhcp-servers.ts';
import { type HeldAddress, heldFor } from '../holds/held-addresses.ts';
import { hostAddressProblems } from '../holds/host-addresses.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { boundNetworksOf, guardedNetworksOf } from './bindings.ts';
import { explain, type ExplainedFinding } from './filter/findings.ts';
import { guestProblemsOf } from './guest-problems.ts';
import { disputedHoldProblems } from './holds.ts';
import { conflictProblem, refusedMachineOf } from './identity.ts';
import { type WrongLease, wrongLeasesOn } from './other-leases.ts';
import { peerProblems } from './peers.ts';
import type { HostOptions } from './options.ts';

/** A host is offline after this many milliseconds without a report, plus {@link STORE_MS} in a cluster. Agents report every 30 s. */
export const SILENCE_MS = 90_000;
/** How often an unchanged report is stored; milliseconds. Other nodes of a cluster know only the stored reports. */
export const STORE_MS = 300_000;

export interface HostPresence {
  readonly status: 'online' | 'offline' | 'dead';
  /** Milliseconds since 1970. */
  readonly lastSeen: number;
}

export interface HostStatus extends HostPresence {
  readonly name: string;
  /** Undefined if the agent does not send its version. */
  readonly version: string | undefined;
  readonly networks: readonly Network[];
  /** By the ID of a network. */
  readonly settings: ReadonlyMap<string, StoredHostSettings>;
  readonly problems: readonly HostProblem[];
  /** The problems that concern single guests. A host's token sees only lost addresses, because the others name other VMs. */
  readonly guestProblems: readonly string[];
  /** Whether its DHCP and DNS are known to match the allocations. */
  readonly isInStep: boolean;
  /** The time of a loss, in milliseconds since 1970. It is set only while the service waits for this host to register its VMs again. */
  readonly restoredAt: number | undefined;
  /** The number of holds that wait for the agent's confirmation. */
  readonly holdCount: number;
  /**
   * The holds that wait for confirmation, each with the agent's reason for keeping it, if reported. Undefined if the caller wants no list.
   */
  readonly holds: readonly (HeldAddress & { readonly kept: StoredKeptHold | undefined })[] | undefined;
  readonly missing: readonly StoredMissingVm[];
  /** The guests to which another DHCP server has given a wrong address. Empty if the host is not online, and for a host's token. */
  readonly wrongLeases: readonly WrongLease[];
  /** The port filter's findings. Undefined if the filter is off or the host is dead, and for a host's token: they name other VMs. */
  readonly filterFindings: readonly ExplainedFinding[] | undefined;
}

/** @param heardAt when this node last received a report of the host, stored or not; milliseconds since 1970 */
export function hostPresenceOf(
  { transactions, store }: HostOptions,
  { report, death }: Host,
  heardAt = 0,
): HostPresence {
  const lastSeen = Math.max(report.seen_at ?? report.at, heardAt);
  const isOnline = transactions.now() - lastSeen <= SILENCE_MS + (store.isShared ? STORE_MS : 0);
  return { status: death ? 'dead' : isOnline ? 'online' : 'offline', lastSeen };
}

function resumedProblem(name: string): string {
  return `The agent has not registered its VMs since ippool lost data, and new VMs may get their addresses. Run ippool doctor on ${name}`;
}

export function hostStatusOf(
  { hosts, visibility, transactions }: HostOptions,
  scope: Scope,
  host: Host,
  { status, lastSeen }: HostPresence,
  listHolds = true,
): HostStatus {
  const { report, death } = host;
  const { name, version, restored_at, kept = [], missing = [] } = report;
  const now = transactions.now();
  const isOnline = status === 'online';
  const networks = boundNetworksOf(visibility, scope, host);

  // After a restore, a network allocates nothing and reserves nothing until its hosts have registered their VMs.
  const active = death || !report.addresses ? [] : networks.filter((network) => !hosts.awaitsAnyIn([network]));
  const guestProblems = scope.host === undefined ? guestProblemsOf(hosts, name, networks) : [];
  const guarded = guardedNetworksOf(visibility, scope, host);
  const found = [
    ...(refusedMachineOf(host, now) ? [conflictProblem(name)] : []),
    ...(hosts.mustRegister(name) && !hosts.isAwaited(name) ? [resumedProblem(name)] : []),
    ...active.flatMap((network) => hostAddressProblems(network, report, scope.host === undefined)),
    ...(death ? [] : networks.flatMap((network) => growthProblems(network, report))),
    ...(death ? [] : peerProblems(hosts, report)),
    ...disputedHoldProblems(hosts, name, guarded),
  ];
  const reported = hostProblemsOf(report);
  const asOther = (text: string): HostProblem => ({ kind: 'other', text });
  const problems = [...found.map(asOther), ...reported, ...guestProblems.map(asOther)];

  const reasons = new Map(kept.map((each) => [each.id, each]));
  const holdsIn = (network: Network) =>
    heldFor(name, network)
      .sort((a, b) => Number(a.offset - b.offset))
      .map((each) => ({ ...each, kept: reasons.get(each.id) }));

  // Hide the findings of an offline host, because only a later report could clear them.
  const findings = report.filter && (isOnline ? report.filter : []);
  return {
    name,
    status,
    lastSeen,
    version,
    networks,
    settings: new Map(report.settings?.map(({ network, ...settings }) => [network, settings])),
    problems,
    guestProblems: [...guestProblems, ...(death ? [] : reported.filter(isAboutLoss).map(({ text }) => text))],
    isInStep: isOnline && problems.every(isAboutLoss) && restored_at === undefined,
    restoredAt: hosts.isAwaited(name) ? restored_at : undefined,
    holdCount: guarded.reduce((sum, { reservationIndex }) => sum + reservationIndex.countHoldsFor(name), 0),
    holds: listHolds ? guarded.flatMap(holdsIn) : undefined,
    missing: death ? [] : missing,
    wrongLeases:
      isOnline && report.reports_guests && scope.host === undefined ? wrongLeasesOn(hosts, name, networks) : [],
    filterFindings:
      death || scope.host !== undefined ? undefined : findings?.map((each) => explain(each, report, networks)),
  };
}
