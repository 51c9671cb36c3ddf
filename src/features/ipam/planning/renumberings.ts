import { PoolError } from '../../../base/errors.ts';
import { findTwin, type Stage, stageOf } from '../../../core/renumbering/addresses.ts';
import {
  decideChange,
  decideMoved,
  decideStart,
  NO_STEP,
  requireRunningOrPaused,
  refusePast,
  refuseRenumbering,
  type RenumberingCommit,
  undoneIn,
} from '../plan/decide-renumbering.ts';
import { isRenumberingUnderWay, type RenumberingSet } from '../../../core/renumbering/events.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { spellingsOf } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import { notFoundError } from '../../../core/allocations/address-errors.ts';
import type { NetworkReference } from '../../../core/allocations/request-types.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import { refuseLimitedHosts, refuseUnreadyHost } from './renumbering-agents.ts';
import { allocationSlicesOf, requireTarget } from './renumbering-job.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Carved } from '../networks/carving.ts';
import type { PlanningOptions } from './options.ts';

/** The number of reservations that one commit removes. It must fit into one record of a cluster's log. */
const FREED = 1000;

interface Found {
  readonly renumbering: RenumberingSet;
  readonly source: Network;
  /** Undefined if the new network has been deleted. */
  readonly target: Network | undefined;
}

/** A renumbering, and how many old addresses are in each stage. */
export interface RenumberingProgress extends Found {
  readonly stages: Readonly<Record<Stage, number>>;
}

interface AddressPair {
  readonly old: Allocation;
  readonly stage: Stage;
  readonly oldIp: string;
  readonly newIp: string | undefined;
}

/** Unset fields stay unchanged. */
interface Change {
  readonly status?: 'running' | 'paused' | undefined;
  /** When to release the old addresses, in milliseconds since 1970; null removes the date. */
  readonly release_at?: number | null | undefined;
}

/**
 * Starts, shows, and controls renumberings; {@link ./renumbering-job.ts} carries them out. A renumbering is identified by its old
 * network, and is visible to callers that can see both networks. Methods throw `network_not_found`, `ambiguous_vrf`, and
 * `renumbering_not_found`.
 */
export class Renumberings {
  readonly #options: PlanningOptions;

  constructor(options: PlanningOptions) {
    this.#options = options;
  }

  /** Lists the renumberings, oldest first. */
  async list(scope: Scope): Promise<RenumberingProgress[]> {
    const all: RenumberingProgress[] = [];
    for (const id of [...this.#options.renumberings.all.keys()]) {
      const found = this.#find(scope, id);
      if (found) all.push(await progressOf(found));
    }
    return all;
  }

  /** Returns the renumbering of a network, with its progress. */
  async get(scope: Scope, where: NetworkReference): Promise<RenumberingProgress> {
    await this.#options.transactions.latest(scope);
    return progressOf(this.#resolve(scope, where));
  }

  /** Returns the remaining old addresses, each with its new address, in slices. */
  async addresses(scope: Scope, where: NetworkReference): Promise<AsyncGenerator<AddressPair[]>> {
    await this.#options.transactions.latest(scope);
    return pairsOf(this.#resolve(scope, where));
  }

  /**
   * Starts to move the VMs of a network into another network of the same VRF.
   *
   * @param release_at milliseconds since 1970
   * @throws PoolError as {@link decideStart}, {@link requireTarget}, and {@link refuseLimitedHosts}
   */
  async start(scope: Scope, where: NetworkReference, to: string, release_at?: number): Promise<RenumberingProgress> {
    const { visibility } = this.#options;
    await this.#commit(scope, (origin) => {
      const source = visibility.resolveNetwork(scope, where.network, where.vrf);
      return this.#decideStart(source, visibility.resolveNetwork(scope, to, source.vrf), release_at, origin);
    });
    return progressOf(this.#resolve(scope, where));
  }

  /** Carves a network, and starts a renumbering into it in the same commit. @throws PoolError as `carve` and {@link start} */
  async startIntoNew(scope: Scope, network: string, carve: (origin: Origin) => Decision<Carved>): Promise<Carved> {
    const { transactions, visibility } = this.#options;
    await transactions.latest();

    const decide = (origin: Origin): Decision<Carved> => {
      const { events, result } = carve(origin);
      const [target] = result.blocks;
      if (target?.kind !== 'network') throw new PoolError('internal', 'No network was carved');

      const source = visibility.resolveNetwork(scope, network, target.vrf);
      const start = this.#decideStart(source, target, undefined, origin);
      return { events: [...events, ...start.events], also: start.also, result };
    };
    return transactions.commitExclusive(scope, () => ALL, decide);
  }

  #decideStart(source: Network, target: Network, release_at: number | undefined, origin: Origin): RenumberingCommit {
    const { pool, renumberings, hosts, tokens } = this.#options;
    requireTarget(this.#options, source, target);
    const step = decideStart(pool, renumberings, { source, target, release_at }, origin);
    refuseLimitedHosts(hosts, tokens, source, target);
    return step;
  }

  /**
   * Pauses or resumes a renumbering, or sets the date on which the old addresses are released.
   *
   * @throws PoolError as {@link requireRunningOrPaused} and {@link refusePast}
   */
  update(scope: Scope, where: NetworkReference, { status, release_at }: Change): Promise<RenumberingProgress> {
    return this.#change(scope, where, ({ renumbering }, origin) => {
      requireRunningOrPaused(renumbering);
      refusePast(release_at ?? undefined, origin);
      const date = release_at === undefined ? {} : { release_at: release_at ?? undefined };
      return decideChange(renumbering, { ...(status && { status }), ...date }, origin);
    });
  }

  /**
   * Atomically releases the old addresses of VMs that now use their new addresses. Safe to repeat.
   *
   * @throws PoolError `allocation_not_found`; `renumbering_conflict` if a VM has no new address, if its host does not serve the new
   * network, or if the renumbering was aborted
   */
  confirm(scope: Scope, where: NetworkReference, vmIds: readonly string[]): Promise<RenumberingProgress> {
    return this.#change(scope, where, (found, origin) => {
      const old = [...new Map(vmIds.map((id) => [foldVm(id), id])).values()].flatMap((id) => confirmable(found, id));
      if (old.length === 0) return NO_STEP;
      requireRunningOrPaused(found.renumbering);
      const { source, target } = found;
      if (target) for (const each of old) refuseUnreadyHost(this.#options.hosts, source, target, each);
      return decideMoved(this.#options.pool, found.renumbering, old, origin);
    });
  }

  /**
   * Aborts a renumbering. The job then releases the new addresses of the VMs that still have their old addresses.
   *
   * @throws the errors of {@link requireRunningOrPaused}
   */
  abort(scope: Scope, where: NetworkReference): Promise<RenumberingProgress> {
    return this.#change(scope, where, ({ renumbering }, origin) => {
      if (renumbering.status === 'aborting' || renumbering.status === 'aborted') return NO_STEP;
      requireRunningOrPaused(renumbering);
      return decideChange(renumbering, { status: 'aborting' }, origin);
    });
  }

  /**
   * Removes a renumbering, so that requests for the old network are no longer forwarded to the new network. It also frees the
   * addresses that an abort has reserved. That can take several commits; if one fails, the call can be repeated.
   *
   * @throws PoolError `renumbering_conflict` while the renumbering is in progress
   */
  async remove(scope: Scope, where: NetworkReference): Promise<void> {
    let left = Infinity;
    const decide = (origin: Origin): RenumberingCommit => {
      const { renumbering, source, target } = this.#resolve(scope, where);
      if (isRenumberingUnderWay(renumbering)) refuseRenumbering(this.#options.renumberings, [source.id]);

      const undone = target ? undoneIn(target, renumbering) : [];
      const events = undone
        .splice(0, FREED)
        .flatMap((id) => (target ? decideUnreserve(target, id, 'removed', origin) : []));
      left = undone.length;
      return { events, also: left > 0 ? [] : [{ type: 'renumbering_removed', source: source.id, ...origin }] };
    };
    while (left > 0) await this.#commit(scope, decide);
  }

  async #change(scope: Scope, where: NetworkReference, decide: (found: Found, origin: Origin) => RenumberingCommit) {
    await this.#commit(scope, (origin) => {
      const found = this.#resolve(scope, where);
      const networks = [found.source.id, found.renumbering.target];
      return { ...decide(found, origin), concerns: networks };
    });
    return progressOf(this.#resolve(scope, where));
  }

  async #commit(
    scope: Scope,
    decide: (origin: Origin) => RenumberingCommit & Pick<Decision<void>, 'concerns'>,
  ): Promise<void> {
    const { transactions } = this.#options;
    await transactions.latest();
    await transactions.commitExclusive(
      scope,
      () => ALL,
      (origin) => ({ ...decide(origin), result: undefined }),
    );
  }

  #find(scope: Scope, id: string): Found | undefined {
    const { pool, renumberings, visibility } = this.#options;
    const renumbering = renumberings.all.get(id);
    const source = visibility.find(scope, id);
    if (!renumbering || !source) return undefined;
    const target = pool.find(renumbering.target);
    const isVisible = visibility.canSee(scope, target ?? { id: renumbering.target, vrf: renumbering.vrf });
    return isVisible ? { renumbering, source, target } : undefined;
  }

  #resolve(scope: Scope, { network, vrf }: NetworkReference): Found {
    const { id } = this.#options.visibility.resolveNetwork(scope, network, vrf);
    const found = this.#find(scope, id);
    if (found) return found;
    const text = `Network ${id} has no renumbering: specify the old network of a renumbering (ippool renumber list)`;
    throw new PoolError('renumbering_not_found', text, { network: id });
  }
}

/** Returns the old addresses to release when a VM is confirmed. The list is empty if the VM has already moved. */
function confirmable({ source, target }: Found, vm_id: string): Allocation[] {
  const ofVm = (network: Network | undefined) => spellingsOf(vm_id).flatMap((each) => network?.ofVm(each) ?? []);
  const old = ofVm(source);
  const hasNew = ofVm(target).length > 0;
  if (old.length === 0 && !hasNew) throw notFoundError({ network: source.id, vm_id });
  if (hasNew && !old.some((allocation) => stageOf(target, { network: source, allocation }) === 'waiting')) return old;
  const text = `Nothing was released: ${vm_id} has no new address yet (ippool renumber addresses ${source.id})`;
  throw new PoolError('renumbering_conflict', text, { field: 'vm_ids', vm_id });
}

async function progressOf(found: Found): Promise<RenumberingProgress> {
  const stages = { waiting: 0, both: 0, manual: 0 };
  if (!isRenumberingUnderWay(found.renumbering)) return { ...found, stages };

  for await (const slice of allocationSlicesOf(found.source)) {
    for (const allocation of slice) stages[stageOf(found.target, { network: found.source, allocation })]++;
  }
  return { ...found, stages };
}

async function* pairsOf({ renumbering, source, target }: Found): AsyncGenerator<AddressPair[]> {
  if (!isRenumberingUnderWay(renumbering)) return;

  for await (const slice of allocationSlicesOf(source)) {
    yield slice.map((old) => {
      const located = { network: source, allocation: old };
      const twin = findTwin(target, located);
      return {
        old,
        stage: stageOf(target, located),
        oldIp: source.ipAt(old.offset),
        newIp: twin && target?.ipAt(twin.offset),
      };
    });
  }
}
