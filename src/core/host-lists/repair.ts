// Step 2: allocates the listed addresses that the pool lacks, with the rights of the list's own token. It takes no address from its owner.
import { PoolError } from '../../base/errors.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Bulk } from '../allocations/bulk.ts';
import type { RequestedAllocation } from '../allocations/request-types.ts';
import { onlyNetwork } from '../engine/wording/network-errors.ts';
import type { Labeled } from '../own-labels.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { attachmentsOn } from '../pool/allocation/attachment-hosts.ts';
import type { AttributesSpec } from '../pool/decide/update.ts';
import type { Network } from '../pool/network/network.ts';
import { ownerForHook } from '../pool/owner/declared-owner.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import type { Reservation } from '../pool/reservation/reservation.ts';
import { mismatchProblem, noNetworkProblem, refusalProblem } from './advice.ts';
import { findEndings } from './endings.ts';
import {
  factKeyOf,
  FOR_COOLDOWN,
  isRepeatedFact,
  type ListFact,
  ownerAt,
  recordedPlaceOf,
  recordFor,
} from './facts.ts';
import type { LocatedEntry, ReceivedList } from './list.ts';
import type { ListEntry } from './request.ts';

/** The cost of checking one address; see {@link TimeSlicer.isDue}. */
const CHECK = 80;
/** How many requests are made at a time, so that those of a long list are not all in memory at once. */
export const REPAIR_BATCH = 100;
const TAKEN = { code: 'address_taken' } as const;

/** Brings back the lost addresses of one list. An entry that cannot come back gets a `problem` in its fact. */
export class ListRepair {
  readonly #list: ReceivedList;
  readonly #bulk: Bulk;
  readonly #host: string;
  /** The addresses that a dry run would have given to earlier entries. */
  readonly #planned = new Set<string>();

  /** @param host the host that the allocations get */
  constructor(list: ReceivedList, bulk: Bulk, host: string) {
    this.#list = list;
    this.#bulk = bulk;
    this.#host = host;
  }

  /** @throws PoolError `store_unavailable`, `storage_full` */
  async run(entries: readonly LocatedEntry[]): Promise<void> {
    const slicer = new TimeSlicer();
    const absent = await slicer.filter(entries, ({ fact }) => !recordFor(this.#networkOf(fact), fact), CHECK / 4);
    await findEndings(this.#list, absent);

    const requests = new Map<LocatedEntry, RequestedAllocation>();
    for (const located of await slicer.sort(absent, byPrecedence)) {
      if (slicer.isDue(CHECK + this.#list.memory.size)) await slicer.pause();
      const request = this.#plan(located);
      if (request) requests.set(located, request);
      if (requests.size < REPAIR_BATCH) continue;
      await this.#allocate(requests);
      requests.clear();
    }
    await this.#allocate(requests);
  }

  /** Returns the request that brings an address back, or undefined if that is wrong or impossible. */
  #plan(located: LocatedEntry): RequestedAllocation | undefined {
    const { entry, fact, networks } = located;
    fact.problem = undefined;
    fact.refusal = undefined;
    if (this.#isGivenUp(located)) {
      fact.says = 'exists';
      return undefined;
    }

    try {
      const network = onlyNetwork(networks, fact.ip);
      if (!network) this.#refuse(fact, noNetworkProblem(this.#list, located));
      if (!network || this.#isBlocked(network, located)) return undefined;
      if (reservationAt(network, fact.ip)?.kind === 'hold') {
        throw new PoolError(
          'address_reserved',
          `${fact.ip} is held: wait until its agent has confirmed that it is free`,
        );
      }
      if (fact.source.kind === 'dry run') this.#refuseSecond(fact);

      // A network that is not active takes the address too, unless a renumbering has already given the NIC a new one.
      const isInUse = !this.#list.forwarding.hasNewAddress(this.#list.scope, network, entry.owner);
      return { ...requestFor(network, entry, this.#host, fact.source.at), isInUse };
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
      this.#refuse(fact, refusalProblem(error, fact));
      return undefined;
    }
  }

  /** Whether the VM is meant to be without the address. Its entry then only says that the VM exists. */
  #isGivenUp({ entry, fact }: LocatedEntry): boolean {
    const ending = fact.history?.ending;
    if (ending && !entry.isRunning) return true;

    // A replaced address never comes back. But if its guest still runs with it, a new owner is a conflict, unless the address floats.
    const network = this.#networkOf(fact);
    const owner = ownerAt(network, fact.ip);
    if (ending === 'replaced') return !owner || entry.isFloating || owner.attributes.floating === true;

    const reservation = network && !owner && reservationAt(network, fact.ip);
    if (!reservation) return false;
    if (reservation.kind === 'former_address') return isFormerAddress(network, fact);
    return ending !== undefined && allocationOfNic(network, entry) !== undefined;
  }

  /** Returns whether an allocation of the address or of the NIC is in the way, and notes that in the fact. */
  #isBlocked(network: Network, { entry, fact }: LocatedEntry): boolean {
    fact.place = recordedPlaceOf(recordFor(network, fact));
    if (fact.place !== undefined) return true;

    const isTaken = ownerAt(network, fact.ip) !== undefined;
    if (isTaken) this.#refuse(fact, TAKEN);

    const allocation = allocationOfNic(network, entry);
    if (!allocation) return isTaken;
    if (!isTaken) this.#refuse(fact, mismatchProblem(this.#list, fact, { network, allocation }));
    fact.withheldFor = factKeyOf({ network, allocation });
    return true;
  }

  /** In a real run, the first entry with an address gets it, and the second has a conflict. */
  #refuseSecond({ vrf, ip }: ListFact): void {
    const key = `${vrf} ${ip}`;
    if (this.#planned.has(key)) throw new PoolError('address_taken', `${ip} is listed for another VM too`);
    this.#planned.add(key);
  }

  async #allocate(requests: ReadonlyMap<LocatedEntry, RequestedAllocation>): Promise<void> {
    const outcomes = [];
    for await (const some of this.#bulk.allocate(this.#list.scope, requests.values())) outcomes.push(...some);

    for (const [index, located] of [...requests.keys()].entries()) {
      const outcome = outcomes[index];
      if (outcome && 'error' in outcome) this.#noteFailure(located, outcome.error);
      else this.#noteRestored(located.fact);
    }
  }

  #noteFailure(located: LocatedEntry, error: PoolError): void {
    if (error.code === 'store_unavailable' || error.code === 'storage_full') throw error;

    // Another request, or an earlier entry, may have got there first.
    const network = this.#networkOf(located.fact);
    if (network && this.#isBlocked(network, located)) return;
    this.#refuse(located.fact, refusalProblem(error, located.fact));

    // The address is cooling down, and its last owner would get it back with the next start.
    if (error.code === 'address_taken' && located.fact.source.kind === 'offer') {
      located.fact.withheldFor = FOR_COOLDOWN;
    }
    if (!network || error.code !== 'mac_taken') return;

    // The NIC of a rebuilt VM may still be recorded under the VM's former ID.
    const [allocation] = network.byMac(located.entry.details().attributes.mac ?? '');
    if (allocation) located.fact.withheldFor = factKeyOf({ network, allocation });
  }

  #noteRestored(fact: ListFact): void {
    const { vm_id, ip, source, history } = fact;
    const host = this.#host;
    this.#list.restored.push(fact);
    if (source.kind === 'dry run') return;

    fact.place = host;
    fact.since = source.number;
    fact.history = undefined;
    if (fact.withheldFor !== undefined) this.#list.memory.withhold(fact, undefined);

    const cause = history?.ending ? ', because its guest still runs after the allocation has ended' : '';
    this.#list.log?.repaired({ vm_id, ip, host }, `Brought back ${ip} for ${vm_id} on ${host}${cause}`);
  }

  #refuse(fact: ListFact, problem: NonNullable<ListFact['problem']>): void {
    // An address that a clean-up has freed may have to cool down first, and stays withheld meanwhile.
    if (problem.code === 'address_taken') fact.withheldFor ??= this.#list.previous(fact.key)?.withheldFor;

    fact.refusal = problem.code;
    // A list may have been made just before its guest was stopped and released, so only a second list raises an alarm.
    if (!fact.history?.ending || isRepeatedFact(fact) || fact.source.kind === 'dry run') fact.problem = problem;
  }

  #networkOf({ networkId = '' }: ListFact): Network | undefined {
    return this.#list.core.pool.find(networkId);
  }
}

/** If entries compete for an address, a running guest gets it, or else the latest allocation. */
function byPrecedence({ entry: a }: LocatedEntry, { entry: b }: LocatedEntry): number {
  return Number(b.isRunning) - Number(a.isRunning) || (b.allocatedAt ?? 0) - (a.allocatedAt ?? 0);
}

function allocationOfNic(network: Network, { owner }: ListEntry): Allocation | undefined {
  return network.byOwner(ownerForHook(network, owner));
}

/** After `vm set --replace`, the guest stays on its former address for a while, and a reservation keeps other VMs away. */
export function isFormerAddress(network: Network | undefined, { vm_id, ip }: ListFact): boolean {
  const reservation = network && reservationAt(network, ip);
  return reservation?.kind === 'former_address' && isSameVm(reservation.owner?.vm_id ?? '', vm_id);
}

function reservationAt(network: Network, ip: string): Reservation | undefined {
  const offset = network.offsetOf(ip);
  return offset === undefined ? undefined : network.requestable.reservedAt(offset)?.reservation;
}

function requestFor({ id }: Network, entry: ListEntry, host: string, now: number): RequestedAllocation {
  const { owner, ip, allocatedAt = now, expiresAt } = entry;
  // An entry has neither the length of its lease nor the later renewals. So the lease begins again, for the longest time that it can have
  // had, but for more than a day only if the entry says so. A running guest whose dates give no length gets that day.
  const length = expiresAt && Math.max(expiresAt - now, Math.min(expiresAt - allocatedAt, DAY_MS));
  const fallback = entry.isRunning ? DAY_MS : 1000;
  const ttl = length === undefined ? undefined : Math.ceil((length > 0 ? length : fallback) / 1000);

  // The VM has kept its address if that was excluded, or left the ranges, after the allocation.
  const terms = { isRepair: true, outsideRanges: true, inExclusion: true };
  // If two guests already run with one address, recording one of them reports the conflict.
  const isForced = entry.isRunning;
  const { attributes, ...block } = entry.details();
  const report = attributes.host === null ? undefined : { host };
  return {
    ...block,
    attributes: withLocalAttachments(attributes, host),
    network: id,
    owner,
    ip,
    ttl,
    report,
    isForced,
    ...terms,
  };
}

/** A response from a live migration also has the attachment on the other host, which has probably ended since. */
function withLocalAttachments(attributes: AttributesSpec, host: string): AttributesSpec {
  const attachments = attachmentsOn(host, attributes.meta as Labeled);
  return attachments.size === 0 ? attributes : { ...attributes, meta: { ...attributes.meta, marks: { attachments } } };
}
