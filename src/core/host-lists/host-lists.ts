/*
 * On a site without agents, each host sends a list of its VMs every minute. An item of the list is an ID, or an entry: the saved response
 * to an allocation, which may add that its guest runs now. `HostLists.reconcile` takes a list through four steps:
 *
 *     1. understand.ts   Which networks, VMs, and host is the list about?
 *     2. repair.ts       Bring back the addresses that the pool has lost. endings.ts tells a loss from a deliberate release,
 *        move.ts         which only a running guest undoes. Record each running guest for its real host.
 *     3. compare.ts      Which of the host's allocations have no VM in any list? doubts.ts refuses a list that looks broken.
 *     4. release.ts      Mark those allocations, and release them after the grace period, unless spared-hosts.ts objects.
 *
 * Only a complete list, which claims to have every VM of one host, may have entries. Operators and providers also send plain lists of
 * IDs, for any number of hosts. Step 2 has nothing to do for those.
 *
 * What a list says about each address (facts.ts) is remembered for an hour (memory.ts). The facts spare a VM that another host lists, show
 * where a guest runs, keep an unrecorded address from other VMs (withheld.ts), and raise alarms (findings.ts). They never write: every
 * change is made by a request, with the rights of its own token.
 *
 * An offer comes from a hook, which has saved responses but cannot see guests. It only passes through repair.ts and offer.ts.
 *
 * After a loss, a complete list or offer ends the wait for its host (host-visits.ts).
 */
import { PoolError } from '../../base/errors.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import { Allocations } from '../allocations/allocations.ts';
import { Bulk } from '../allocations/bulk.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import { type Committing, withoutCommit } from '../engine/commit/dry-run.ts';
import type { Core } from '../engine/core.ts';
import type { Approvals, Permit } from '../engine/ports/approvals.ts';
import { isLimited, type Scope, seesHosts } from '../engine/scope/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { ListComparison } from './compare.ts';
import { listWarningsOf, unsafeListError, whyListIsUnsafe } from './doubts.ts';
import { type FactSource, limitsKeyOf, type ListFact } from './facts.ts';
import {
  ALARM_COST,
  alarmOf,
  type ListConflict,
  type ListFindings,
  MAX_LIST_ALARMS,
  reportFindings,
} from './findings.ts';
import type { HostVisits, Visit, VisitRequest } from './host-visits.ts';
import type { ListContext, ReceivedList } from './list.ts';
import { moveRunningGuests } from './move.ts';
import { releaseOutdated } from './outdated.ts';
import { answerOffer, failsOffer, type OfferAnswer, offerRemedyOf, skipLostAddresses } from './offer.ts';
import { cleanUpActionOf, clearMarks, judgeMissing, markOrRelease, type MissingAllocation } from './release.ts';
import { ListRepair, REPAIR_BATCH } from './repair.ts';
import type { CleanUpRequest, HostListRequest } from './request.ts';
import { type SparedHost, SparedHosts } from './spared-hosts.ts';
import { type ListSurvey, readList, surveyList } from './understand.ts';
import { type ReserveBytes, WorkingMemory } from './working-memory.ts';

interface HostListsOptions extends Omit<ListContext, 'core' | 'vms'> {
  readonly visits: HostVisits;
  readonly destructions: Approvals;
  /** As for {@link Bulk}. */
  readonly atOnce: number | undefined;
  /** In bytes. */
  readonly heapLimit: number;
}

interface OfferRequest extends Pick<HostListRequest, 'hosts' | 'live' | 'isComplete'> {
  readonly visit?: Visit | undefined;
  /** Whether the sender has a response for a VM that it has left out, because the pool has that address. */
  readonly hasOtherResponse?: (foldedId: string) => boolean;
}

const HANDOVER: Visit = {
  programs: [],
  obstacle: undefined,
  isOfScript: true,
  isAwaited: false,
  note: () => undefined,
};

/** The result of a list, under the names of the API. Only a complete list has findings. */
interface CleanUpResult extends Partial<ListFindings> {
  readonly checked: number;
  readonly missing: readonly MissingAllocation[];
  readonly without_host?: number;
  readonly skipped?: number;
  readonly without_address?: string[];
  readonly unlisted_hosts?: string[];
  /** In a dry run, why the list looks broken. Nothing was marked then. */
  readonly unsafe?: string;
  readonly warnings?: string[];
}

export class HostLists {
  readonly #context: ListContext;
  readonly #visits: HostVisits;
  readonly #destructions: Approvals;
  readonly #working: WorkingMemory;
  readonly #spared: SparedHosts;
  readonly #bulk: Bulk;
  readonly #dryBulk: Bulk;
  /** The last complete offer of each host. */
  readonly #completeOffers = new Map<string, FactSource>();
  #received = 0;

  constructor(core: Core, { visits, destructions, atOnce, heapLimit, ...shared }: HostListsOptions) {
    const { forwarding } = shared;
    this.#context = { ...shared, core, vms: new VmAddresses(core) };
    this.#visits = visits;
    this.#destructions = destructions;
    this.#working = new WorkingMemory(heapLimit);
    this.#spared = new SparedHosts(core.now);

    // Repairs have their own counters, so that an entry that fails every minute does not look like a hook that fails.
    const bulkOn = (transactions: Committing) => {
      const allocations = new Allocations(core, forwarding, transactions);
      return new Bulk(core, {
        allocations,
        forwarding,
        transactions,
        atOnce,
        batch: Math.min(core.batch, REPAIR_BATCH),
      });
    };
    this.#bulk = bulkOn(core.transactions);
    this.#dryBulk = bulkOn(withoutCommit(core.transactions));
  }

  /**
   * Makes the pool agree with a list of VMs. A list that looks broken still repairs and protects, but marks and releases nothing.
   *
   * @throws PoolError `unsafe_reconcile` for such a list, unless it is a dry run; `invalid_request`, `forbidden`; as
   *   {@link Approvals.run} and {@link WorkingMemory.run}
   */
  async reconcile(scope: Scope, requested: CleanUpRequest): Promise<CleanUpResult> {
    const request = { ...requested, hosts: hostsOf(scope, requested) };
    if (request.isComplete) requireHost(request, 'complete');
    if (request.sparesMost && !request.isComplete) {
      throw new PoolError('invalid_request', 'spare_most needs "complete":true', { field: 'spare_most' });
    }

    return this.#destructions.run(scope, (permit) => {
      // Allocations that become due after they were counted, or while the proposal awaits approval, are left to the next list.
      const now = this.#context.core.now();
      const mayPropose = !request.dryRun && !isLimited(scope);
      const proposedAt = mayPropose ? this.#destructions.proposedAt(cleanUpActionOf(request)) : undefined;
      const listedAt = Math.min(request.listedAt ?? now, proposedAt ?? now);
      return this.#working.run((reserve) => this.#reconcile(scope, { ...request, listedAt }, permit, reserve));
    });
  }

  async #reconcile(
    scope: Scope,
    request: CleanUpRequest,
    permit: Permit,
    reserve: ReserveBytes,
  ): Promise<CleanUpResult> {
    // 1. Understand the list.
    const list = await this.#receive(scope, request, request.dryRun ? 'dry run' : 'list');
    const { source } = list;
    const listed = await readList(list, reserve);
    if (source.kind === 'list' && request.isComplete) await this.#visits.judgeEntries(list);
    const survey = request.isComplete ? await surveyList(list, listed) : undefined;
    if (survey?.foreignHosts && !request.force) source.isForeign = (await ListComparison.of(list)).missing.length > 0;

    // 2. Repair. A copied timer names the wrong host. Its repairs get the host of its other VMs, or its next list would look genuine.
    const [host = source.host] = (source.isForeign && survey?.foreignHosts) || [];
    const repair = new ListRepair(list, request.dryRun ? this.#dryBulk : this.#bulk, host);
    await repair.run(list.entries);
    await moveRunningGuests(list);

    // 3. Compare. Even a broken list proves that the VMs in it exist.
    const comparison = await ListComparison.of(list);
    const unsafe = request.force ? undefined : whyListIsUnsafe(list, survey, comparison);
    source.isConclusive = source.kind === 'list' && survey !== undefined && unsafe === undefined;
    await new TimeSlicer().each(comparison.facts, (fact) => list.facts.set(fact.key, fact));
    await list.memory.add(source, list.facts, list.ids);
    await clearMarks(list, comparison.back);

    if (unsafe !== undefined) {
      const findings = await findingsOf(list, survey, comparison);
      if (!request.dryRun) {
        throw unsafeListError(unsafe, list, survey, { ...findings, missing: comparison.missing.length });
      }
      const missing = await judgeMissing(list, request, comparison.missing);
      return { ...findings, ...remarksOn(list, comparison), missing, unsafe };
    }

    const isWhole = hasAllAddresses(list);
    if (isWhole) await this.#join(scope, source.host);
    const notHeard = isWhole ? await this.#visits.hear(list) : undefined;

    // 4. Release. That may free addresses that this list has for other VMs.
    const dryRun = request.dryRun || (await this.#spared.spares(list, comparison));
    const missing = await markOrRelease(list, { ...request, dryRun }, comparison.missing, permit);
    const whySpared = await this.#spared.note(list, comparison.checked, missing);
    if (missing.some(({ released }) => released)) {
      await repair.run(list.entries.filter(({ fact }) => fact.problem ?? fact.withheldFor));
    }

    const remarks = remarksOn(list, comparison, notHeard, whySpared);
    return { ...(await findingsOf(list, survey, comparison)), ...remarks, missing };
  }

  /**
   * Brings back the offered addresses that the pool has lost, and changes no other allocation.
   *
   * @param request with `visit` if one of our scripts has sent all of its responses
   * @throws PoolError `invalid_request`, `forbidden`; as {@link WorkingMemory.run}
   */
  async offer(
    scope: Scope,
    { isComplete, visit, hasOtherResponse = () => false, ...offered }: OfferRequest,
  ): Promise<OfferAnswer> {
    const request = { ...offered, hosts: hostsOf(scope, offered) };
    requireHost(request, 'An offer');

    return this.#working.run(async (reserve) => {
      const list = await this.#receive(scope, request, 'offer');
      await readList(list, reserve);
      await this.#visits.judgeEntries(list);
      if (!visit) await this.#join(scope, list.source.host);

      const lostAt = this.#visits.pendingLossOf(list, visit?.programs);
      if (lostAt !== undefined) await releaseOutdated(list, { lostAt, hasOtherResponse });
      await new ListRepair(list, this.#bulk, list.source.host).run(list.entries);
      await skipLostAddresses(list);

      // The facts of an offer spare nothing. They withhold addresses, and save the next offer its searches and log lines.
      await list.memory.add(list.source, list.facts, list.ids);
      if (isComplete && list.source.speaksForHost) this.#completeOffers.set(list.source.host, list.source);

      const not_heard = (visit ?? isComplete) ? await this.#visits.hear(list, visit) : undefined;
      return { ...(not_heard !== undefined && { not_heard }), ...(await answerOffer(list)) };
    });
  }

  /** Begins a call of one of our scripts; see {@link HostVisits.begin}. */
  async visit(scope: Scope, request: VisitRequest): Promise<Visit> {
    // A host's token may name another host, to hand a VM over.
    const isOwn = (scope.host ?? request.host) === request.host;
    return isOwn ? await this.#visits.begin(scope, request) : HANDOVER;
  }

  /** See {@link HostVisits.isOutdated}. */
  isOutdated(scope: Scope, record: LocatedAllocation): boolean {
    return this.#visits.isOutdated(scope, record);
  }

  /** Records that a user's own program saves the responses of a host. */
  async #join(scope: Scope, host: string): Promise<void> {
    if ((scope.host ?? host) === host) await this.#visits.join(scope, host, ['hook']);
  }

  /** Returns the note for a response about a VM on this host, if the host has joined. */
  noteFor(scope: Scope, host: string): string | undefined {
    return this.#visits.noteFor(scope, host);
  }

  /** The hosts whose clean-up waits for an operator. Only for a caller who may see the whole site. */
  get sparedHosts(): SparedHost[] {
    return this.#spared.report;
  }

  /**
   * Returns the first of the alarms that the latest lists and offers have raised, and that still last. Shared addresses come first.
   *
   * @param vmId only those about this VM
   */
  async conflicts(scope: Scope, vmId?: string, limit = MAX_LIST_ALARMS): Promise<ListConflict[]> {
    const slicer = new TimeSlicer(scope.isAbandoned);
    const shared = new Map<string, ListConflict>();
    const refused = new Map<string, ListConflict>();
    for (const fact of this.#suspects(scope)) {
      if (slicer.isDue(ALARM_COST + this.#context.memory.size)) await slicer.pause();
      const alarm = this.#lastingAlarmOf(scope, fact);
      if (!alarm) continue;

      const isWanted = vmId === undefined || isSameVm(alarm.vm_id, vmId) || isSameVm(alarm.owner ?? '', vmId);
      const found = alarm.code ? refused : shared;
      if (isWanted && found.size < limit) found.set(`${alarm.vrf} ${alarm.problem}`, alarm);
      if (shared.size === limit) break;
    }
    return [...shared.values(), ...refused.values()].slice(0, limit);
  }

  /** A saved response may be stale, so an offer counts only after a loss. */
  *#suspects(scope: Scope): Generator<ListFact> {
    const { memory } = this.#context;
    yield* memory.unusual();
    if (!seesHosts(scope) || !this.#visits.isRecovering) return;

    for (const fact of memory.offered()) {
      if (fact.source.speaksForHost && this.#isLatest(fact.source)) yield fact;
    }
  }

  /** The memory keeps the last offer of each token, but a complete offer outdates all of its host. */
  #isLatest({ host, limits, number }: FactSource): boolean {
    const complete = this.#completeOffers.get(host);
    return !complete || complete.limits === limits || complete.number < number;
  }

  #lastingAlarmOf(scope: Scope, fact: ListFact): ListConflict | undefined {
    const { source } = fact;
    const alarm = alarmOf(this.#context, scope, fact);
    if (!alarm || source.kind === 'list') return alarm;

    // A dry run has not tried to repair anything, so only its conflicts count.
    if (source.kind === 'dry run') return alarm.code ? undefined : alarm;
    return failsOffer(source, alarm.code) ? { ...alarm, remedy: offerRemedyOf(source, alarm) } : undefined;
  }

  /** @throws PoolError `network_not_found`, `ambiguous_vrf` */
  async #receive(scope: Scope, request: HostListRequest, kind: FactSource['kind']): Promise<ReceivedList> {
    const {
      core: { visibility, transactions, now },
      memory,
    } = this.#context;
    const { hosts, vrf, vmIdPrefix, tag, isComplete } = request;
    const network = request.network === undefined ? undefined : visibility.resolveNetwork(scope, request.network, vrf);

    // An expired lease must be in the history, and must not count as the owner of its address.
    if (isComplete || kind === 'offer') {
      for (const each of visibility.expiring(scope, now(), vrf)) await transactions.settle(each);
    }

    const [host = ''] = hosts?.size === 1 ? hosts : [];
    const filters = [network?.id, vrf, vmIdPrefix, tag];
    const source: FactSource = {
      kind,
      host,
      limits: limitsKeyOf(scope),
      seesAllNetworks: (scope.networks ?? scope.tenant) === undefined,
      hasQuota: this.#context.core.quotas.limitsCaller(scope),
      speaksForHost: seesHosts(scope),
      filters: isComplete && filters.every((each) => each === undefined) ? '' : JSON.stringify([isComplete, filters]),
      number: ++this.#received,
      at: now(),
      isForeign: false,
      isConclusive: false,
    };
    return {
      ...this.#context,
      scope,
      request,
      source,
      network,
      previous: memory.previousOf(source),
      ids: new Set(),
      notes: new Set(),
      recorded: new Set(),
      entries: [],
      facts: new Map(),
      restored: [],
      moved: [],
    };
  }
}

/**
 * Whether a list was accepted as all that its host knows. A list of only IDs brings nothing back, and the sender of one with `sparesMost`
 * does not vouch that its host is empty.
 */
function hasAllAddresses({ source, request, ids, entries }: ReceivedList): boolean {
  const isIdle = ids.size === 0 && !request.sparesMost;
  return source.isConclusive && source.filters === '' && (isIdle || entries.length > 0);
}

/** Returns the fields that a result and a refusal share. */
async function findingsOf(
  list: ReceivedList,
  survey: ListSurvey | undefined,
  { checked, spared, unlistedHosts }: ListComparison,
): Promise<Omit<CleanUpResult, 'missing'>> {
  if (!survey) return { checked, ...(unlistedHosts.length > 0 && { unlisted_hosts: unlistedHosts }) };

  const slicer = new TimeSlicer();
  const restored = new Set<string>();
  await slicer.each(list.restored, ({ vm_id }) => restored.add(foldVm(vm_id)));
  const without_address = await slicer.filter(survey.unknown, (vmId) => !restored.has(foldVm(vmId)));
  return { checked, ...(await reportFindings(list, spared)), without_address };
}

function remarksOn(
  list: ReceivedList,
  comparison: ListComparison,
  ...further: (string | undefined)[]
): Pick<CleanUpResult, 'without_host' | 'skipped' | 'warnings'> {
  const warnings = [...listWarningsOf(list, comparison), ...further.filter((text) => text !== undefined)];
  return {
    ...(list.request.hosts && list.scope.host === undefined && { without_host: comparison.withoutHost }),
    ...((comparison.skipped > 0 || list.request.isComplete) && { skipped: comparison.skipped }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/** Returns the hosts that a request is about. A host's token may speak only for that host. @throws PoolError `forbidden` */
function hostsOf({ host }: Scope, { hosts }: HostListRequest): HostListRequest['hosts'] {
  if (host === undefined) return hosts;
  const other = [...(hosts ?? [])].find((each) => each !== host);
  if (other === undefined) return new Set([host]);

  const text =
    `This token is limited to the host ${host}, and cannot reconcile ${other}: use a token with that name. ` +
    `If both names mean this host, and it has no VMs under the name ${other}, set IPPOOL_HYPERVISOR=${shellWord(host)} instead`;
  throw new PoolError('forbidden', text, { field: 'host' });
}

function requireHost({ hosts }: HostListRequest, subject: string): void {
  if (hosts) return;
  const text = `${subject} needs host: send the host name with which the listed VMs were allocated`;
  throw new PoolError('invalid_request', text, { field: 'host' });
}
