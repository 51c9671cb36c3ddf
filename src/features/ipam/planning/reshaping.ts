import { PoolError } from '../../../base/errors.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, contains } from '../../../base/net/cidr.ts';
import { refuseForwardedTo, refuseRenumbering } from '../plan/decide-renumbering.ts';
import { decideMerge, draftMerge, type MergeSpec } from '../../../core/pool/decide/merge.ts';
import { decideMove } from '../../../core/pool/decide/move.ts';
import { decideUpdateNetwork, type Gateway } from '../../../core/pool/decide/network.ts';
import { decideSplit, type SplitSpec } from '../../../core/pool/decide/split.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import { decideIf, type Precondition } from '../../../core/engine/commit/precondition.ts';
import { growthOf } from './growth-steps.ts';
import { type ReshapedNetworks, reshapedBy } from './reshaped-networks.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { PlanningOptions } from './options.ts';

export type { NetworkPart } from '../../../core/pool/events/events.ts';

export type { ReshapedNetworks };

export interface ResizeSpec {
  readonly cidr: Cidr;
  /** If undefined, the gateway stays unchanged. */
  readonly gateway?: Gateway | null | undefined;
}

export interface ReshapeOptions {
  readonly vrf?: string | undefined;
  /** If true, the change is decided but not committed. */
  readonly isDryRun: boolean;
  readonly precondition?: Precondition<Network> | undefined;
}

/** Splits, merges, moves, and resizes networks while they are in use. For a repeated request, the result's `before` is empty. */
export class Reshaping {
  readonly #options: PlanningOptions;

  constructor(options: PlanningOptions) {
    this.#options = options;
  }

  /**
   * Splits a network into smaller networks.
   *
   * @param text the network's ID, name, or CIDR, as in all methods below
   *
   * @throws the errors of {@link decideSplit} and of the precondition; PoolError `network_not_found`, `ambiguous_vrf`; `forbidden` if
   * the scope may not add networks; `network_in_use` if a token or a tenant is limited to the network
   */
  split(scope: Scope, text: string, spec: SplitSpec, options: ReshapeOptions): Promise<ReshapedNetworks> {
    return this.#reshape(scope, text, options, (network, origin) => {
      this.#options.visibility.requireVrf(scope, network.vrf);
      // A network of one or two addresses is a single host or a link between routers, and needs no gateway.
      const isLink = spec.prefixLength >= BITS[network.cidr.family] - 1;
      const isShared = network.gateway !== undefined && network.settings.meta?.gateway_on_link;
      const needsGateway = !isLink && !isShared && !network.subnets;
      const gateway = spec.gateway === undefined && needsGateway ? this.#options.defaultGateway : spec.gateway;
      return decideSplit(network, { ...spec, gateway }, this.#idsOf(network), origin);
    });
  }

  /** Merges a network with its neighbors. @throws PoolError as {@link decideMerge}; otherwise as {@link split} */
  merge(scope: Scope, text: string, spec: MergeSpec, options: ReshapeOptions): Promise<ReshapedNetworks> {
    const { pool, visibility } = this.#options;
    const by = (decide: typeof decideMerge) => (network: Network, origin: Origin) => {
      visibility.requireVrf(scope, network.vrf);
      return decide(pool, network, spec, origin);
    };
    return this.#reshape(scope, text, options, by(decideMerge), ALL, by(draftMerge));
  }

  /**
   * Moves a network to another VRF.
   *
   * @throws PoolError as {@link decideMove}; `forbidden` between the VRFs of two tenants, which would learn of each other;
   *   `quota_exceeded`; otherwise as {@link split}
   */
  move(scope: Scope, text: string, to: string, options: ReshapeOptions): Promise<ReshapedNetworks> {
    const { pool, quotas, tokens, visibility } = this.#options;
    const decide = (network: Network, origin: Origin) => {
      for (const vrf of [network.vrf, to]) visibility.requireVrf(scope, vrf);
      const [owner, next] = [network.vrf, to].map((vrf) => tokens.tenants.ownerOf(vrf));
      if (owner !== undefined && next !== undefined && owner !== next) {
        const error = `vrf ${to} and ${network.vrf} belong to different tenants: move the network to a VRF without a tenant first`;
        throw new PoolError('forbidden', error, { field: 'vrf' });
      }
      const events = decideMove(pool, network, to, origin);
      if (owner !== next) quotas.refuseMove(scope, network, to);
      return events;
    };
    return this.#reshape(scope, text, options, decide, ALL);
  }

  /** Lets a network grow or shrink. @throws PoolError as {@link decideUpdateNetwork}; otherwise as {@link split} */
  resize(scope: Scope, text: string, spec: ResizeSpec, options: ReshapeOptions): Promise<ReshapedNetworks> {
    return this.#reshape(scope, text, options, (network, origin) => {
      if (!contains(network.cidr, spec.cidr)) this.#options.visibility.requireVrf(scope, network.vrf);
      return decideUpdateNetwork(this.#options.pool, network, spec, origin);
    });
  }

  /**
   * @param alone `ALL` locks all networks; by default, only this network is locked
   *
   * @param draft returns the same event as `decide`, but is fast even before the change has been prepared
   */
  #reshape(
    scope: Scope,
    text: string,
    { vrf, isDryRun, precondition }: ReshapeOptions,
    decide: (network: Network, origin: Origin) => PoolEvent[],
    alone?: typeof ALL,
    draft = decide,
  ): Promise<ReshapedNetworks> {
    const { transactions, visibility, renumberings, checks, growth } = this.#options;
    const find = () => visibility.resolveNetwork(scope, text, vrf);

    const permitted = (by: typeof decide, origin: Origin) => {
      const network = find();
      const events = decideIf(precondition?.(network), () => by(network, origin));
      if (events[0]?.type === 'networks_reshaped') {
        const ids = [network.id, ...(events[0].merged ?? [])];
        this.#refuseLimited(ids);
        refuseRenumbering(renumberings, ids);
        refuseForwardedTo(renumberings, ids);
      }
      return events;
    };

    return transactions.commitExclusive(
      scope,
      () => alone ?? find().id,
      (origin) => {
        const events = permitted(decide, origin);
        return { events, isDryRun, result: this.#outcomeOf(scope, find(), growth.protect(events, origin)) };
      },
      (origin) => {
        const events = permitted(draft, origin);
        // Run the checks first. Preparing the change (`pool.prepare`) blocks allocations, so a change that will be refused must not get
        // that far.
        checks.run(scope, { events, isDryRun: true, result: undefined }, origin);
        const [event] = growth.protect(events, origin);
        // `commitExclusive` prepares the event that is returned here. A dry run needs that only for a merge, whose preparation compares the
        // owners of the networks.
        return event?.type === 'networks_reshaped' && (!isDryRun || event.merged) ? event : undefined;
      },
    );
  }

  #outcomeOf(scope: Scope, before: Network, events: readonly PoolEvent[]): ReshapedNetworks {
    const reshaped = reshapedBy(this.#options.pool, before, events);
    const after = reshaped.after[0]?.network;
    if (!after || events[0]?.type === 'networks_reshaped') return reshaped;
    return { ...reshaped, growth: growthOf(this.#options, scope, { before, after, events }) };
  }

  /** Returns a generator of IDs for the parts of a network. It is deterministic, so a dry run shows the IDs that the real request uses. */
  #idsOf({ id, updated_at }: Network): () => string {
    const { pool, transactions } = this.#options;
    let count = 0;
    return () => {
      for (;;) {
        const made = newId('net', numbersFrom(`${id} ${updated_at} ${count++}`));
        // Skip IDs that are taken, even by a deleted network. An import restores `updated_at`, so an earlier split may have made the same
        // ID.
        if (!(pool.find(made) ?? pool.tree.find(made) ?? pool.deleted.find(made, transactions.now()))) return made;
      }
    };
  }

  /** Refuses the change if a token or tenant is limited to one of the networks, because it would lose addresses or gain those of others. */
  #refuseLimited(ids: readonly string[]): void {
    const limits = this.#options.tokens.namedNetworks();
    const limited = ids.find((id) => limits.includes(id));
    if (limited === undefined) return;
    const text = `A token or tenant is limited to network ${limited}, and this change would alter which addresses it can use`;
    const remedy = 'first give it the whole VRF, or remove the network from it (ippool token list, ippool tenant list)';
    throw new PoolError('network_in_use', `${text}: ${remedy}`, { network: limited });
  }
}
