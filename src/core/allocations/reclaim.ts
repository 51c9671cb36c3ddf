import { mapStepwise } from '../../base/collections/steps.ts';
import { shortDigestOf } from '../../base/collections/short-digest.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { VM_EXISTS } from '../pool/allocation/leak-mark.ts';
import { decideRelease } from '../pool/decide/release.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import { foldVm } from '../../base/uuid.ts';
import { PoolError } from '../../base/errors.ts';
import type { Network } from '../pool/network/network.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { outlivesDomain } from '../pool/owner/link.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { describeRelease, type Approvals, type Permit } from '../engine/ports/approvals.ts';
import { isLimited, type Scope } from '../engine/scope/scope.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Transactions } from '../engine/commit/transactions.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import { ownerLockKey } from '../engine/commit/inflight.ts';
import type { Core } from '../engine/core.ts';
import {
  type GuardingHosts,
  hasOwnCleanup,
  isReleasedByAgent,
  type ReclaimDoubts,
  unlistedHostsWarning,
  whyNotOwnList,
} from './reclaim-doubts.ts';
import type { HostLists, ListFindings } from './host-lists.ts';
import type { Repairs } from './list-repair.ts';
import { type LiveEntry, type ListSurvey, surveyList, type LiveVms } from './vm-list.ts';
import { VmAddresses } from './vm-addresses.ts';

export interface ReclaimRequest {
  /** The ID, name, or CIDR of the network to compare, or undefined for all networks. */
  readonly network: string | undefined;
  /** If omitted, all VRFs are compared. With `network`, it may be omitted only if a single VRF has that network. */
  readonly vrf?: string | undefined;
  /** Only VMs whose ID has this prefix. */
  readonly vmIdPrefix: string | undefined;
  readonly tag: string | undefined;
  /** Leaves out the allocations that the list cannot know. */
  readonly except?: (attributes: Allocation['attributes']) => boolean;
  /** Only VMs that run on one of these hosts, and are not migrating, can be missing. The list still clears the marks of other VMs. */
  readonly hosts?: ReadonlySet<string> | undefined;
  readonly live: Iterable<string>;
  /** For a complete list, the addresses that some of the VMs in `live` have. */
  readonly addresses?: readonly LiveEntry[] | undefined;
  /** Together with `hosts`, confirms that an empty list is correct, as it is after a reboot. */
  readonly allowsEmpty?: boolean | undefined;
  /**
   * Confirms that the list has all VMs that the caller runs on `hosts`, so it may lack any share of the allocations. The VMs of programs
   * that release their own addresses are skipped, because the caller cannot speak for those.
   */
  readonly isComplete?: boolean | undefined;
  /** The grace period in seconds. An allocation is released only if it has existed, and its VM has been missing, for this long. */
  readonly graceSeconds: number;
  /**
   * The earliest time at which the list may have been made, in milliseconds since 1970. Defaults to now. An allocation is due only if its
   * grace period had ended by then.
   */
  readonly listedAt?: number | undefined;
  readonly dryRun: boolean;
  readonly force: boolean;
}

/** An allocation whose VM is not in the list of live VMs. */
export interface MissingAllocation extends LocatedAllocation {
  /** When a run first found it missing; milliseconds since 1970. */
  readonly missing_since: number;
  /** Whether it may be released: earlier runs found all compared addresses of its VM missing, at least the grace period ago. */
  readonly due: boolean;
  readonly released: boolean;
}

export interface ReclaimResult {
  /** The number of allocations that were compared. */
  readonly checked: number;
  readonly missing: readonly MissingAllocation[];
  /** If `hosts` is set, the number of allocations that were skipped because they name no host. It is hidden from a host's token. */
  readonly withoutHost?: number | undefined;
  /** For a complete list, the number of allocations that were skipped because another program releases them. */
  readonly skipped?: number | undefined;
  readonly doubts: ReclaimDoubts;
  /** For a complete list, how it differs from the pool. */
  readonly findings?: ListFindings | undefined;
  /** The reason why the list of live VMs looks incomplete, and needs `force`. If this is set, nothing was recorded. */
  readonly unsafe?: string | undefined;
}

interface Comparison extends Omit<ReclaimResult, 'missing' | 'unsafe' | 'findings'> {
  /** The words of the list that are host names of VMs. */
  readonly hostNames: ReadonlySet<string>;
  readonly missing: readonly LocatedAllocation[];
  /**
   * For each missing VM, by its folded ID, the time of its latest mark; Infinity if one of its addresses has none. So a sign of life for
   * one address protects the VM's other addresses.
   */
  readonly markedAt: ReadonlyMap<string, number>;
  /** The allocations that are marked as missing, but whose VM is listed again. */
  readonly back: readonly LocatedAllocation[];
}

type Terms = ReclaimRequest & Pick<Comparison, 'markedAt'>;

/** The cost of reading or describing an allocation; see {@link TimeSlicer.isDue}. */
const READ = 8;

/**
 * Reclaims the addresses of VMs that no longer exist, because a hook did not run or a host died. An address is released only after two runs
 * have found its VM missing. Otherwise, a list of live VMs that was made just before a new VM started would release that VM's address.
 * Kubernetes repairs its ClusterIPs with a similar loop.
 */
export class Reclaim {
  readonly #pool: AddressSpace;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #destructions: Approvals;
  readonly #hosts: GuardingHosts;
  readonly #vms: VmAddresses;
  readonly #lists: HostLists;
  readonly #batch: number;

  constructor(core: Core, destructions: Approvals, hosts: GuardingHosts, lists: HostLists) {
    const { pool, transactions, visibility, batch } = core;
    this.#hosts = hosts;
    this.#lists = lists;
    this.#vms = new VmAddresses(core);
    this.#destructions = destructions;
    this.#visibility = visibility;
    this.#batch = batch;
    this.#pool = pool;
    this.#transactions = transactions;
  }

  /**
   * Compares allocations with a list of live VMs. It marks the allocations whose VM is missing, and clears the mark if the VM is back.
   * Unless this is a dry run, it also releases the allocations whose grace period has ended.
   *
   * Without `force`, a list is considered unsafe if it is empty, or if more than half of the allocations would be missing. An empty list is
   * accepted if both `hosts` and `allowsEmpty` are set. For a complete list, see {@link whyNotOwnList}. Nothing is marked for an unsafe list,
   * not even in a dry run, so that a broken list does not start the grace period.
   *
   * @throws PoolError `unsafe_reconcile` for such a list, unless it is a dry run; `invalid_request` for a complete list without hosts;
   *   `forbidden`; as {@link Approvals.run}
   */
  async run(scope: Scope, requested: ReclaimRequest): Promise<ReclaimResult> {
    const request = { ...requested, hosts: hostsOf(scope, requested) };
    if (request.isComplete && !request.hosts) {
      const text = 'complete needs host: send the host name with which the listed VMs were allocated';
      throw new PoolError('invalid_request', text, { field: 'host' });
    }
    return this.#destructions.run(scope, (permit) => {
      const now = this.#transactions.now();
      // Allocations that become due after they were counted, or while the proposal awaits approval, are left to the next run.
      const proposedAt =
        request.dryRun || isLimited(scope) ? undefined : this.#destructions.proposedAt(releaseOf(request));
      const listedAt = Math.min(request.listedAt ?? now, proposedAt ?? now);
      return this.#run(scope, { ...request, listedAt }, permit);
    });
  }

  async #run(scope: Scope, request: ReclaimRequest, permit: Permit): Promise<ReclaimResult> {
    const { network: text, vrf, hosts, live, addresses = [], isComplete, dryRun, force } = request;
    const network = text === undefined ? undefined : this.#visibility.resolveNetwork(scope, text, vrf);
    const [host] = hosts?.size === 1 ? hosts : [];
    const completeFor = isComplete ? host : undefined;
    // An expired lease must be in the history, and must not count as the owner of its address.
    if (isComplete) {
      for (const each of this.#visibility.expiring(scope, this.#transactions.now(), vrf)) {
        await this.#transactions.settle(each);
      }
    }
    const survey = await surveyList(this.#vms, scope, { completeFor, live, addresses });
    const { list } = survey;
    const repairs = host === undefined ? undefined : await this.#receive(scope, request, host, network, survey);
    const compared = await this.#compare(scope, request, network, list);
    const { checked, missing, markedAt, back, hostNames, withoutHost, skipped, doubts } = compared;
    const { unlistedHosts } = doubts;
    const doubt =
      completeFor === undefined
        ? whyUnsafe(request, list.ids.size, compared)
        : missing.length > 0
          ? whyNotOwnList(completeFor, survey, repairs?.isForThisPool)
          : undefined;
    const unsafe = force ? undefined : doubt;
    const findingsNow = async () =>
      completeFor !== undefined && repairs
        ? this.#lists.findings(scope, completeFor, survey, hostNames, repairs)
        : undefined;
    // Even an incomplete list proves that the VMs in it exist.
    for (let i = 0; i < back.length; i += this.#batch) await this.#clear(scope, back.slice(i, i + this.#batch));
    if (unsafe !== undefined && !dryRun) {
      throw new PoolError('unsafe_reconcile', unsafe, {
        field: 'live',
        checked,
        missing: missing.length,
        ...(unlistedHosts.length > 0 && { unlisted_hosts: unlistedHosts }),
        ...(hosts && list.ids.size === 0 && { empty: true }),
        ...(isComplete && !survey.hasKnown && { unknown: true }),
        ...(await findingsNow()),
      });
    }
    const found = await this.#settle(scope, { ...request, markedAt }, missing, unsafe === undefined, permit);
    if (found.some(({ released }) => released)) await this.#lists.repairFreed(scope);
    const result = { checked, missing: found, withoutHost, skipped, doubts, findings: await findingsNow() };
    return unsafe === undefined ? result : { ...result, unsafe };
  }

  /** Passes the list of a single host to {@link HostLists}. */
  async #receive(
    scope: Scope,
    request: ReclaimRequest,
    host: string,
    network: Network | undefined,
    { list, foreignHosts }: ListSurvey,
  ): Promise<Repairs> {
    const { vrf, vmIdPrefix, tag, addresses = [], isComplete, dryRun, force } = request;
    const isForeign =
      foreignHosts !== undefined && !force && (await this.#compare(scope, request, network, list)).missing.length > 0;
    // If a copied timer's repairs got the host that it names, its next list would pass for that host's own.
    const [runsOn = host] = isForeign ? foreignHosts : [];
    const filters = [network?.id, vrf, vmIdPrefix, tag];
    const selection =
      isComplete && filters.every((each) => each === undefined) ? '' : JSON.stringify([isComplete, filters]);
    const sender = { scope, host, selection, vrf, isDryRun: dryRun, isForeign };
    return this.#lists.receive(sender, list, { host: runsOn, addresses, network, vrf, dryRun });
  }

  /** Marks the missing allocations, and releases those that are due. If the list is not trusted, it only judges them. */
  async #settle(
    scope: Scope,
    terms: Terms,
    missing: readonly LocatedAllocation[],
    isTrusted: boolean,
    permit: Permit,
  ): Promise<MissingAllocation[]> {
    const slicer = new TimeSlicer();
    if (!terms.dryRun) {
      const now = this.#transactions.now();
      const due = await slicer.filter(missing, (one) => judge(one, terms, now).due);
      const action = { ...releaseOf(terms), size: due.length, digest: await digestOfAll(due, slicer) };
      const ips = await slicer.run(
        mapStepwise(due, READ, ({ network, allocation }) => network.ipAt(allocation.offset)),
      );
      permit(action, describeRelease('whose VMs no longer exist', ips));
    }
    const found: MissingAllocation[] = [];
    for (let i = 0; i < missing.length; i += this.#batch) {
      const some = missing.slice(i, i + this.#batch);
      const now = this.#transactions.now();
      found.push(
        ...(isTrusted
          ? await this.#note(scope, some, terms)
          : some.map((one) => ({ ...judge(one, terms, now), released: false }))),
      );
      await slicer.pause();
    }
    return found;
  }

  async #compare(scope: Scope, request: ReclaimRequest, only: Network | undefined, list: LiveVms): Promise<Comparison> {
    const { vrf, hosts, isComplete = false } = request;
    const networks = only ? [only] : this.#visibility.networks(scope, vrf);
    const slicer = new TimeSlicer();
    const isSkipped = this.#skipTest(scope, request);
    const lists = isComplete ? [{ list, covers: () => true }, ...this.#lists.otherThan(hosts)] : [];
    // A list may name a VM by a host name that only one of the VM's addresses has.
    const listsWith = this.#oncePerVm(scope, (addresses) =>
      lists.filter((each) => addresses.some(({ allocation }) => each.list.has(allocation))),
    );
    const hostNames = new Set<string>();
    const missing: LocatedAllocation[] = [];
    const back: LocatedAllocation[] = [];
    const markedAt = new Map<string, number>();
    const hostsOfLive = new Set<string>();
    const hostsOfMissing = new Set<string>();
    const withOwnCleanup = new Set<string>();
    const elsewhere = { vms: new Set<string>(), hosts: new Set<string>() };
    let checked = 0;
    let withoutHost = 0;
    let skipped = 0;
    for (const network of networks) {
      if (slicer.isDue(READ)) await slicer.pause();
      for (const allocation of network.allocations()) {
        if (slicer.isDue(READ)) await slicer.pause();
        const { vm_id, attributes } = allocation;
        if (vm_id === '') continue;
        const { host, migrating_to, missing_since } = attributes;
        const vm = foldVm(vm_id);
        const isLive = list.has(allocation);
        const name = list.nameOf(allocation);
        if (name !== undefined) hostNames.add(name);
        if (isLive && host !== undefined) hostsOfLive.add(host);
        if (!matchesFilters(allocation, request) || !this.#mayChange(scope, allocation)) continue;
        if (isLive && missing_since !== undefined) back.push({ network, allocation });
        if (host === undefined) {
          withoutHost++;
        } else if (isLive && hosts?.has(host) === false && migrating_to === undefined) {
          elsewhere.vms.add(vm_id);
          elsewhere.hosts.add(host);
        }
        if (!isOnHosts(allocation, hosts)) continue;
        if (isSkipped(allocation)) {
          skipped++;
          continue;
        }
        checked++;
        if (isLive) continue;
        if (slicer.isDue(lists.length)) await slicer.pause();
        if (isComplete && listsWith(vm_id).some(({ covers }) => covers(network))) {
          if (missing_since !== undefined) back.push({ network, allocation });
          continue;
        }
        missing.push({ network, allocation });
        markedAt.set(vm, Math.max(markedAt.get(vm) ?? 0, missing_since ?? Infinity));
        if (host !== undefined) hostsOfMissing.add(host);
        if (hasOwnCleanup(attributes)) withOwnCleanup.add(vm_id);
      }
    }
    const unlistedHosts = hosts ? [] : [...hostsOfMissing].filter((host) => !hostsOfLive.has(host)).sort();
    // For entries with addresses, the repair names the real cause.
    const hasNoMatch = checked + skipped === 0 && list.ids.size > 0 && !request.addresses?.length;
    return {
      hostNames,
      checked,
      missing,
      markedAt,
      back,
      withoutHost: hosts && scope.host === undefined ? withoutHost : undefined,
      skipped: isComplete ? skipped : undefined,
      doubts: { unlistedHosts, elsewhere, withOwnCleanup, hasNoMatch },
    };
  }

  /** A complete list skips the whole VM if another program releases one of its addresses, because the guest may use the others too. */
  #skipTest(scope: Scope, { isComplete, hosts }: ReclaimRequest): (allocation: Allocation) => boolean {
    const isReleasedByOther = (located: LocatedAllocation) => {
      const { attributes } = located.allocation;
      const isLocal = attributes.host === undefined || hosts?.has(attributes.host) === true;
      return isLocal && (hasOwnCleanup(attributes) || isReleasedByAgent(this.#hosts, located));
    };
    const isSkipped = this.#oncePerVm(scope, (addresses) => addresses.some(isReleasedByOther));
    return ({ vm_id }) => isComplete === true && isSkipped(vm_id);
  }

  /** Caches a decision about all addresses of a VM. Repeating it for each address would take quadratic time. */
  #oncePerVm<T>(scope: Scope, decide: (addresses: LocatedAllocation[]) => T): (vmId: string) => T {
    const decided = new Map<string, T>();
    return (vmId) => {
      const decision = decided.get(vmId) ?? decide(this.#vms.of(scope, vmId));
      decided.set(vmId, decision);
      return decision;
    };
  }

  /** A host's token may change only the VMs of that host, and no address that a user has entered for one; see holds/vm-ownership.ts. */
  #mayChange(scope: Scope, { attributes }: Allocation): boolean {
    return (
      scope.host === undefined || (this.#visibility.canSeeAllocation(scope, attributes) && !outlivesDomain(attributes))
    );
  }

  #note(scope: Scope, missing: readonly LocatedAllocation[], request: Terms): Promise<MissingAllocation[]> {
    return this.#transactions.commit(scope, affectedBy(missing), (origin) => {
      const result: MissingAllocation[] = [];
      const isSkipped = this.#skipTest(scope, request);
      const events = missing.flatMap(({ network, allocation: seen }) => {
        const allocation = this.#current(network, seen);
        if (!allocation || !isOnHosts(allocation, request.hosts) || isSkipped(allocation)) return [];
        const judged = judge({ network, allocation }, request, origin.at);
        const released = judged.due && !request.dryRun;
        result.push({ ...judged, released });
        if (released) return decideRelease(network, allocation, 'reconciled', origin);
        const isNoted = allocation.attributes.missing_since !== undefined;
        return isNoted ? [] : decideUpdate(network, allocation, { missing_since: origin.at }, origin);
      });
      return { events, result };
    });
  }

  async #clear(scope: Scope, back: readonly LocatedAllocation[]): Promise<void> {
    await this.#transactions.commit(scope, affectedBy(back), (origin) => {
      const events = back.flatMap(({ network, allocation: seen }) => {
        const allocation = this.#current(network, seen);
        return allocation && this.#mayChange(scope, allocation)
          ? decideUpdate(network, allocation, VM_EXISTS, origin)
          : [];
      });
      return { events, result: undefined };
    });
  }

  /** The current state of an allocation, or undefined if it has ended or has been given to another owner. */
  #current(network: Network, seen: Allocation): Allocation | undefined {
    if (this.#pool.find(network.id) !== network) return undefined;
    const now = network.byOwner(seen);
    return now?.offset === seen.offset && now.allocated_at === seen.allocated_at ? now : undefined;
  }
}

/** Returns the hosts whose VMs are compared. A host's token may compare only that host's VMs. @throws PoolError `forbidden` */
function hostsOf({ host }: Scope, { hosts }: ReclaimRequest): ReclaimRequest['hosts'] {
  if (host === undefined) return hosts;
  const other = [...(hosts ?? [])].find((each) => each !== host);
  if (other === undefined) return new Set([host]);
  const text = `This token is limited to the host ${host}, and cannot reconcile ${other}: name ${host}, or use another token`;
  throw new PoolError('forbidden', text, { field: 'host' });
}

/**
 * Describes a request as a destruction that may need approval. The subject contains the request's selection, so requests with different
 * selections have different subjects.
 */
function releaseOf({ network, vrf, vmIdPrefix, tag, hosts, isComplete, graceSeconds }: ReclaimRequest) {
  const selection = {
    network,
    vrf,
    vm_id_prefix: vmIdPrefix,
    tag,
    hosts: hosts && [...hosts],
    ...(isComplete && { complete: true }),
    grace_seconds: graceSeconds,
  };
  return { kind: 'release_addresses', subject: `reconcile ${JSON.stringify(selection)}` } as const;
}

/** Returns a digest that ties an approval to these allocations. Otherwise another list of live VMs could spend it on other addresses. */
async function digestOfAll(all: readonly LocatedAllocation[], slicer: TimeSlicer): Promise<string> {
  const keyOf = ({ network, allocation }: LocatedAllocation) => ({
    text: `${network.id} ${allocation.offset} ${allocation.allocated_at}`,
  });
  const keys = await slicer.sort(await slicer.run(mapStepwise(all, READ, keyOf)), (a, b) => (a.text < b.text ? -1 : 1));
  return shortDigestOf(keys.map(({ text }) => text).join());
}

function matchesFilters({ vm_id, attributes }: Allocation, { vmIdPrefix = '', tag, except }: ReclaimRequest): boolean {
  if (tag !== undefined && !attributes.tags?.includes(tag)) return false;
  return vm_id.startsWith(vmIdPrefix) && !except?.(attributes);
}

function isOnHosts({ attributes: { host, migrating_to } }: Allocation, hosts: ReclaimRequest['hosts']): boolean {
  return !hosts || (host !== undefined && hosts.has(host) && migrating_to === undefined);
}

/** Returns the reason why a list of live VMs looks incomplete, or undefined if it looks complete. */
function whyUnsafe({ hosts, allowsEmpty }: ReclaimRequest, live: number, compared: Comparison): string | undefined {
  const { checked, missing } = compared;
  const { unlistedHosts } = compared.doubts;
  if (live > 0 ? missing.length * 2 <= checked : hosts && allowsEmpty) return undefined;
  const why = live === 0 ? 'live is empty' : `${missing.length} of ${checked} allocations are missing from live`;
  if (live === 0 && hosts) {
    return `${why}: if the host has no VMs, repeat with allow_empty (--empty, or "allow_empty":true)`;
  }
  if (unlistedHosts.length > 0) return `${why}. ${unlistedHostsWarning(unlistedHosts)}`;
  return `${why}: check that the list of VMs is complete, then repeat with host and "complete":true, or once with force (--force, or "force":true)`;
}

/** Determines since when an allocation has been missing, and whether it may be released. @param now milliseconds since 1970 */
function judge({ network, allocation }: LocatedAllocation, { graceSeconds, listedAt, markedAt }: Terms, now: number) {
  const { vm_id, attributes, allocated_at } = allocation;
  const before = attributes.missing_since;
  const latest = (listedAt ?? now) - graceSeconds * 1000;
  const due = [before, markedAt.get(foldVm(vm_id)), allocated_at].every((time) => time !== undefined && time <= latest);
  return { network, allocation, missing_since: before ?? now, due };
}

function affectedBy(all: readonly LocatedAllocation[]) {
  const networks = [...new Set(all.map(({ network }) => network))];
  const owners = all.flatMap(({ network, allocation }) => ownerLockKey(network, allocation, allocation.offset) ?? []);
  return () => ({ networks, owners });
}
