// Finds out who may have addresses that a loss would take from the data.
import type { Steps } from '../../base/collections/steps.ts';
import { DAY_MS } from '../../base/time-units.ts';
import type { TenantTable } from '../access/tenant-table.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { attachedHostsOf } from '../pool/allocation/attachment-hosts.ts';
import type { Attributes } from '../pool/allocation/attributes.ts';
import { isStartedByScript } from '../pool/allocation/script-hosts.ts';
import type { Network } from '../pool/network/network.ts';
import { regionsOf } from '../pool/space/network-pools.ts';
import { type GuestProgram, type HostReporter, type ReporterKey, reporterKeyOf, SITE_REALM } from './events.ts';
import { isTokenRealm, tenantOfRealm, tenantRealm } from './realm.ts';
import type { Roster } from './roster.ts';

/** A host that has had no address for this long is not awaited. */
const IDLE_MS = 30 * DAY_MS;
/** The cost of reading an allocation, in the steps of a time slicer. */
const READ = 16;

/** The hosts that run an agent. They register their VMs again by themselves. */
export interface KnownAgents {
  /** By name. */
  readonly all: ReadonlyMap<string, unknown>;
  /** Changes whenever the result of {@link networksOf} does for any host. */
  readonly servingRevision: number;
  isServed(network: string): boolean;
  /** Returns the IDs of the networks in which a host's guests may have addresses from its agent. A dead host has none. */
  networksOf(name: string): readonly string[];
}

/** The roster, with the states that say whom it must await. */
export interface RosterSite {
  readonly roster: Roster;
  readonly pool: AddressSpace;
  readonly tenants: TenantTable;
  readonly agents: KnownAgents;
}

export type InferredReporter = ReporterKey & { readonly networks: string[]; readonly is_inferred: true };

interface AllocationSurvey {
  /** The reporters that only allocations name, as in the data of release 1.2.0. */
  readonly inferred: InferredReporter[];
  /** The IDs of the networks without an agent that have addresses which no host will bring back. */
  readonly unoffered: string[];
}

/** Whether a loss must await a stored reporter. */
export function isToAwait(site: RosterSite, reporter: HostReporter): boolean {
  return reporter.status === 'awaited' || (!reporter.is_inferred && mayHaveAddresses(site, reporter));
}

/** Whether a reporter has an address, or had one lately. The time is that of the data, so an old backup awaits its hosts too. */
export function mayHaveAddresses({ roster, pool, agents }: RosterSite, reporter: HostReporter): boolean {
  const { name, program, held_at } = reporter;
  // An agent takes the place of the hook in the networks that it serves.
  const mayBeReplaced = program === 'hook' && agents.all.has(name);
  if (!mayBeReplaced && held_at !== undefined && pool.time - held_at < IDLE_MS) return true;

  const isAlone = roster.ofHost(name).length === 1 && !agents.all.has(name);
  if (isAlone || program === 'cni') return holdsAddresses(pool, reporter);
  return pool
    .ofHost(name)
    .some(
      ({ network, allocation }) =>
        guestProgramOf(allocation.attributes) === program && !(mayBeReplaced && agents.isServed(network.id)),
    );
}

/** Returns an agent as notes name it. It belongs to a tenant if all of these networks do. */
export function agentReporterOf({ pool, tenants }: RosterSite, name: string, networks: readonly string[]): ReporterKey {
  const owners = networks.flatMap((id) => pool.find(id) ?? []).map((network) => tenants.nameOf(network));
  return { name, program: 'agent', realm: new Set(owners).size === 1 ? tenantRealm(owners[0]) : SITE_REALM };
}

/** Returns the agents whose guests may have addresses, in the order in which they have joined. */
export function livingAgents(site: RosterSite): ReporterKey[] {
  return [...site.agents.all.keys()].flatMap((name) => {
    const networks = site.agents.networksOf(name);
    return networks.length > 0 ? agentReporterOf(site, name, networks) : [];
  });
}

/** Returns the program that has made an allocation with a host, unless an agent has. */
export function guestProgramOf({ lifetime }: Attributes): GuestProgram {
  return lifetime === undefined ? 'hook' : 'vm-run';
}

export function holdsAddresses(pool: AddressSpace, { name, program }: Pick<ReporterKey, 'name' | 'program'>): boolean {
  return program === 'cni' ? pool.countAttachments(name) > 0 : pool.hasHost(name);
}

/** Reads every allocation of a realm. */
export function* surveyAllocations(site: RosterSite, within = SITE_REALM): Steps<AllocationSurvey> {
  const inferred = new Map<string, InferredReporter>();
  const unoffered: string[] = [];

  for (const network of [...site.pool.networks]) {
    const realm = tenantRealm(site.tenants.nameOf(network));
    if (within !== SITE_REALM && realm !== within) continue;

    const { programsByHost, lacksHost } = yield* surveyNetwork(site, network);
    if (lacksHost) unoffered.push(network.id);
    for (const [name, programs] of programsByHost) {
      for (const program of programs) {
        const key = reporterKeyOf({ name, program, realm });
        const reporter = inferred.getOrInsert(key, { name, program, realm, networks: [], is_inferred: true });
        reporter.networks.push(network.id);
      }
    }
  }

  return { inferred: [...inferred.values()].filter((each) => isUnknownReporter(site, each)), unoffered };
}

/** Whether an inferred reporter is not retired, and no reporter that has called stands for it. */
export function isUnknownReporter({ roster }: RosterSite, inferred: InferredReporter): boolean {
  const known = roster.ofHost(inferred.name).filter(({ is_inferred }) => !is_inferred);
  const isKnown = known.some((each) => each.program === inferred.program && coversReporter(each, inferred));
  return !isKnown && !roster.isRetired(inferred.name);
}

/** Whether a caller's report covers a reporter of the same host and program. */
export function coversReporter(
  { realm, networks }: Pick<HostReporter, 'realm' | 'networks'>,
  reporter: Pick<HostReporter, 'realm' | 'networks' | 'is_inferred'>,
): boolean {
  if (realm === reporter.realm) return true;

  // Allocations do not show which kind of token has made them, and a host's token may have been replaced by one that sees as much.
  const isOpen = isTokenRealm(reporter.realm) || (reporter.is_inferred === true && reporter.networks !== undefined);
  if (!isOpen || realm === SITE_REALM) return isOpen;
  return isTokenRealm(realm) && reporter.networks?.every((id) => networks?.includes(id)) === true;
}

function* surveyNetwork({ roster, agents, tenants }: RosterSite, network: Network) {
  const isServed = agents.isServed(network.id);
  const tenant = tenants.nameOf(network);
  const programsByHost = new Map<string, Set<GuestProgram>>();
  const found = { address: false, host: false, unofferedVm: false };
  const add = (host: string, program: GuestProgram) =>
    programsByHost.getOrInsertComputed(host, () => new Set()).add(program);
  // A tenant's host offers nothing in the networks of others, even if it has the name of a host there.
  const hasReporter = (host: string) =>
    roster.ofHost(host).some(({ realm }) => (tenantOfRealm(realm) ?? tenant) === tenant);

  for (const allocation of network.allocations()) {
    yield READ;
    const { vm_id, attributes } = allocation;
    const { host, floating } = attributes;
    const attached = attachedHostsOf(attributes.meta);
    found.address = true;
    found.host ||= host !== undefined || attached.length > 0;

    if (attached.length > 0) {
      for (const name of attached) add(name, 'cni');
    } else if (host === undefined || agents.all.has(host)) {
      const isOffered = host !== undefined && hasReporter(host);
      found.unofferedVm ||= vm_id !== '' && !floating && !isOffered;
    } else if (!isServed || isStartedByScript({ network, allocation })) {
      add(host, guestProgramOf(attributes));
      // A retired host is never awaited, although plain requests may have used it since.
      found.unofferedVm ||= roster.isUsedSinceRetirement(host, allocation) && !hasReporter(host);
    }
  }

  // A network that was in use may have been empty only for the night. If any host reports, the wait for that host covers it.
  const isSilentSite = roster.reporters.length === 0 && agents.all.size === 0;
  found.address ||= isSilentSite && regionsOf(network).some(({ cursor }) => cursor.last !== undefined);

  return { programsByHost, lacksHost: !isServed && (found.unofferedVm || (found.address && !found.host)) };
}
