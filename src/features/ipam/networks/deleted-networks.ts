import { PoolError } from '../../../base/errors.ts';
import { formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { plural } from '../../../base/plural.ts';
import { type Deletion, isDeletion } from '../../../core/pool/network/deleted.ts';
import { decideRestoreDeleted } from '../../../core/pool/decide/restore-deleted.ts';
import type { IpAllocated, IpReleased, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { violation } from '../../../core/pool/rules/invariants.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { addressSpaceOf, networkAdded } from '../../../core/pool/snapshot/snapshot.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { asIncomplete } from '../../../core/engine/wording/incomplete.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import { networkNotFoundError } from '../../../core/engine/wording/network-errors.ts';
import { command } from '../../../core/engine/wording/remedy.ts';
import { coolingAgain, fitting, type ReleasedEvent, restorableOf } from '../transfer/restore-released.ts';
import { coolingAtDeletion } from './cooling-history.ts';
import { releasedBy, requireAllReleased } from './deletion-history.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/** A network or container as it was when it was deleted. */
export interface DeletedBlock {
  readonly block: Block;
  /** Milliseconds since 1970. */
  readonly deleted_at: number;
  /** The time until which the block can be restored. */
  readonly kept_until: number;
}

/** The use cases of networks and containers that are deleted and can be restored. */
export class DeletedNetworks {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Lists the networks and containers that can be restored, oldest deletion first. @param vrf undefined for all VRFs */
  list(scope: Scope, vrf?: string): DeletedBlock[] {
    this.#core.transactions.local();
    return this.#visible(scope, vrf).flatMap(({ at, kept: { since = at, until, events } }) =>
      blocksOf(addressSpaceOf(events)).map((block) => ({ block, deleted_at: since, kept_until: until })),
    );
  }

  /**
   * Restores a deleted network or container with its ID, settings, and reservations, the allocations that its deletion released, and its
   * cool-downs. If it already exists, it is returned, so the request is idempotent.
   *
   * @param text ID, name, or CIDR; if several deletions match, the latest is restored
   * @throws PoolError `network_not_found`, `history_incomplete`, `quota_exceeded`, `network_in_use`; as {@link decideRestoreDeleted}; `forbidden` as for adding a network
   */
  async restore(scope: Scope, text: string, vrf?: string): Promise<Block> {
    const { transactions, visibility } = this.#core;
    await transactions.latest();
    const deletion = this.#find(scope, text, vrf);
    const block = deletion
      ? await this.#begin(scope, deletion, () => networkNotFoundError(text, vrf))
      : visibility.resolveBlock(scope, text, vrf);
    const missing = await this.#missingIn(block.id);
    const lost = await this.#complete(scope, block.id, missing).catch((error: unknown) => {
      const progress = `Network ${block.id} is restored, but not all of its allocations are: repeat the restore to continue`;
      throw asIncomplete(error, progress);
    });
    if (lost.length > 0) throw lostError(block, lost);
    // The restore has happened even if another request has deleted the network again since.
    const current = visibility.findBlock(scope, block.id, block.vrf);
    return current?.id === block.id ? current : block;
  }

  /**
   * Forgets a deleted network or container, so that nothing can restore it.
   *
   * @param before is called before the purge, and may throw to refuse it
   * @returns false if no deleted network or container matches, or if the text is the ID of an existing one
   * @throws PoolError `ambiguous_network` if several match, deleted or not, because retries would purge them one by one
   */
  async purge(scope: Scope, text: string, vrf?: string, before?: (deletion: Deletion) => void): Promise<boolean> {
    const { transactions, visibility } = this.#core;
    await transactions.latest();
    const live = visibility.findBlock(scope, text, vrf);
    if (live?.id === text) return false;
    const deletions = this.#matching(scope, text, vrf);
    const [deletion, another] = deletions;
    if (!deletion) return false;
    if (live ?? another) throw ambiguousError(text, live, deletions);
    before?.(deletion);
    return transactions.commitExclusive(
      scope,
      () => deletion.network,
      (origin) => {
        if (this.#find(scope, deletion.network) !== deletion) return { events: [], result: false };
        const { since = deletion.at } = deletion.kept;
        const kept = { since, until: origin.at, events: [] };
        return { events: [{ ...deletion, kept, ...origin }], result: true };
      },
    );
  }

  /** Makes the first commit of a restore, and returns the block as that commit leaves it. */
  async #begin(scope: Scope, deletion: Deletion, notFound: () => PoolError): Promise<Block> {
    const { pool, transactions, visibility, quotas, batch } = this.#core;
    const { network: id, vrf = DEFAULT_VRF } = deletion;
    const released = await this.#releasedBy(deletion);
    return transactions.commitExclusive(
      scope,
      () => this.#accessFor(scope, id, vrf),
      (origin) => {
        if (pool.find(id) ?? pool.tree.find(id)) return { events: [], result: visibility.resolveBlock(scope, id) };
        if (this.#find(scope, id) !== deletion) throw notFound();
        visibility.requireVrf(scope, deletion.vrf);
        const events = decideRestoreDeleted(pool, deletion, origin);
        // Check the addresses of all commits now, so that a refusal changes nothing.
        quotas.refuseRestore(scope, { id, vrf }, restorableOf(released, origin));
        const state = addressSpaceOf(events);
        const more = [...state.networks].flatMap((each) => fitting(state, each, released.slice(0, batch), origin));
        const [block] = blocksOf(state);
        if (!block) throw notFound();
        return { events: [...events, ...more], result: block };
      },
    );
  }

  /**
   * Continues a restore that takes several commits, even after an interruption.
   *
   * @returns the allocations that no longer fit, because another request has reshaped the network or taken their addresses
   */
  async #complete(scope: Scope, id: string, missing: readonly ReleasedEvent[]): Promise<IpReleased[]> {
    const { pool, transactions, visibility, batch } = this.#core;
    const lost: IpReleased[] = [];

    for (let at = 0; at < missing.length; at += batch) {
      const some = missing.slice(at, at + batch);
      const left = await transactions.commitExclusive(
        scope,
        () => this.#accessFor(scope, id, pool.find(id)?.vrf),
        (origin) => {
          const network = pool.find(id);
          const due = [...restorableOf(some, origin)];
          // If the network has been deleted again, its allocations do not count as lost: that deletion would have released them anyway.
          if (!network) return { events: [], result: this.#find(scope, id) ? [] : due };
          visibility.requireVrf(scope, network.vrf);

          const state = addressSpaceOf([networkAdded(network)]); // a scratch copy, so that no address is restored twice
          const isMissing = (event: ReleasedEvent) =>
            event.type === 'ip_released' ||
            (network.offsetOf(event.ip) !== undefined && coolingAgain(network, event, origin) !== undefined);
          const events = [...state.networks]
            .flatMap((each) => fitting(state, each, some.filter(isMissing), origin))
            .filter((event) => violation(pool, event) === undefined);

          const restored = new Set(events.flatMap(({ type, ip }) => (type === 'ip_allocated' ? ip : [])));
          return { events, result: due.filter((event) => !restored.has(event.ip) && !isBack(network, event)) };
        },
      );
      lost.push(...left);
    }

    return lost;
  }

  /** Returns the network to close during a restore, or ALL if a quota applies, because allocations elsewhere may count against it too. */
  #accessFor(scope: Scope, id: string, vrf = DEFAULT_VRF): string {
    return this.#core.quotas.lockKeysOf(scope, [{ id, vrf }]).length > 0 ? ALL : id;
  }

  /** Returns the releases of a network's deletion that its restore has not yet undone, and the cool-downs to restore. */
  async #missingIn(network: string): Promise<ReleasedEvent[]> {
    const again = new Set<string>();
    const types = ['ip_allocated', 'network_added', 'network_removed'];
    for await (const { id, event } of this.#core.history.search({ network, types })) {
      if (!isPoolEvent(event)) return [];
      if (event.type === 'ip_allocated') {
        again.add(keyOf(event));
      } else if (event.type === 'network_removed') {
        if (!isDeletion(event)) return [];
        const released = await this.#releasedBy(event, id);
        const latest = new Set(restorableOf(released, event));
        return released.filter(
          (each) => each.type === 'ip_remembered' || (latest.has(each) && !again.has(keyOf(each))),
        );
      } else if (event.type !== 'network_added' || !event.restored) {
        return [];
      }
    }
    return [];
  }

  #visible(scope: Scope, vrf?: string): Deletion[] {
    const { transactions, visibility } = this.#core;
    return visibility.deleted(scope, transactions.now(), vrf);
  }

  #find(scope: Scope, text: string, vrf?: string): Deletion | undefined {
    return this.#matching(scope, text, vrf).at(-1);
  }

  /** Returns the deletion of the network with this ID, or else all deletions with this name or CIDR, oldest first. */
  #matching(scope: Scope, text: string, vrf?: string): Deletion[] {
    const visible = this.#visible(scope, vrf);
    const byId = visible.find(({ network }) => network === text);
    if (byId) return [byId];
    const parsed = parseCidr(text);
    const cidrText = parsed && formatCidr(parsed);
    return visible.filter(({ cidr, kept }) => cidr === cidrText || kept.events.some((event) => isNamed(event, text)));
  }

  /**
   * Returns the addresses that were already cooling or sticky when a network was deleted, followed by the deletion's releases, newest
   * first.
   *
   * @param after the ID of the deletion's record when a restore continues; undefined when the restore is about to begin
   * @throws PoolError `history_incomplete`, only before a restore begins
   */
  async #releasedBy(deletion: Deletion, after?: string): Promise<ReleasedEvent[]> {
    const { history, transactions } = this.#core;
    const released = await releasedBy(history, deletion, after);
    if (after === undefined) await requireAllReleased(history, deletion, released);
    const cooling = await coolingAtDeletion(history, deletion, transactions.now(), after);
    return [...cooling, ...released.map(({ event }) => event)];
  }
}

/** Whether a released allocation's owner has an address again, or another request has restored the allocation. */
function isBack(network: Network, release: IpReleased): boolean {
  const offset = network.offsetOf(release.ip);
  const holder = offset === undefined ? undefined : network.byOffset(offset);
  return (
    network.byOwner(release) !== undefined || (holder?.vm_id === '' && holder.allocated_at === release.allocated_at)
  );
}

function lostError({ id, cidrText, vrf }: Block, lost: readonly IpReleased[]): unknown {
  const list = command('list', '--all', '--cidr', cidrText, '--vrf', vrf);
  const text = `Find the released addresses with ${list}, and allocate them again before new VMs start`;
  const progress = `Network ${id} changed while it was being restored, so ${plural(lost.length, 'allocation is', 'allocations are')} missing, such as ${lost[0]?.ip}`;
  return asIncomplete(new PoolError('network_in_use', text), progress, { network: id, lost: lost.length });
}

/** How many networks an error lists at most. */
const MAX_CANDIDATES = 100;

function ambiguousError(text: string, live: Block | undefined, deletions: readonly Deletion[]): PoolError {
  const candidates = [
    ...(live ? [{ network: live.id, vrf: live.vrf, cidr: live.cidrText, deleted: false }] : []),
    ...deletions.map(({ network, vrf = DEFAULT_VRF, cidr }) => ({ network, vrf, cidr, deleted: true })),
  ].slice(0, MAX_CANDIDATES);
  const ids = candidates.slice(0, 10).map(({ network, deleted }) => (deleted ? `${network} (deleted)` : network));
  const message = `${text.slice(0, 64)} matches several networks, so nothing was purged: use one of the IDs ${ids.join(', ')}`;
  return new PoolError('ambiguous_network', message, { field: 'network', candidates });
}

/** Returns a key that identifies an allocation across its release and its restore. */
function keyOf({ ip, at, allocated_at = at }: IpAllocated | IpReleased): string {
  return `${ip} ${allocated_at}`;
}

function isNamed(event: PoolEvent, text: string): boolean {
  return 'name' in event && event.name === text;
}

function blocksOf({ networks, tree }: AddressSpace): Block[] {
  return [...networks, ...tree.containers];
}
