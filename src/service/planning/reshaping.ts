import type { TokenTable } from '../../access/token-table.ts';
import { PoolError } from '../../errors.ts';
import { BITS } from '../../net/address.ts';
import { type Cidr, contains } from '../../net/cidr.ts';
import { refuseForwardedTo, refuseRenumbering } from '../../plan/renumbering/decide.ts';
import type { RenumberingTable } from '../../plan/renumbering/table.ts';
import { decideMerge, draftMerge, type MergeSpec } from '../../pool/decide/merge.ts';
import { decideMove } from '../../pool/decide/move.ts';
import { decideUpdateNetwork, type Gateway } from '../../pool/decide/network.ts';
import { decideSplit, type SplitSpec } from '../../pool/decide/split.ts';
import type { Origin, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { DecisionChecks } from '../core/checks.ts';
import type { DhcpServersOptions } from '../holds/dhcp-servers.ts';
import type { GrowthGuard } from '../holds/growth-guard.ts';
import { newId, numbersFrom } from '../core/id.ts';
import { ALL } from '../core/inflight.ts';
import { decideIf, type Precondition } from '../core/precondition.ts';
import type { Quotas } from '../core/quotas.ts';
import { growthOf } from './growth-steps.ts';
import { type ReshapedNetworks, reshapedBy } from './reshaped-networks.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import type { Visibility } from '../core/visibility.ts';

export type { NetworkPart } from '../../pool/events.ts';

export type { ReshapedNetworks };

export interface ResizeSpec {
  readonly cidr: Cidr;
  /** Undefined: as it is. */
  readonly gateway?: Gateway | null | undefined;
}

export interface ReshapeOptions {
  readonly vrf?: string | undefined;
  /** Decides, and commits nothing. */
  readonly isDryRun: boolean;
  readonly precondition?: Precondition<Network> | undefined;
}

export interface ReshapingOptions extends DhcpServersOptions {
  readonly pool: AddressSpace;
  readonly tokens: TokenTable;
  readonly quotas: Quotas;
  readonly checks: DecisionChecks;
  readonly growth: GrowthGuard;
  readonly renumberings: RenumberingTable;
  readonly transactions: Transactions;
  readonly visibility: Visibility;
  /** Of parts without a gateway; undefined: none. */
  readonly defaultGateway?: 'first' | 'last' | undefined;
}

/** The use cases that change which addresses networks have, while these are in use. Of a repeated request, `before` is empty. */
export class Reshaping {
  readonly #options: ReshapingOptions;

  constructor(options: ReshapingOptions) {
    this.#options = options;
  }

  /**
   * Splits a network into smaller ones.
   *
   * @param text id, name, or CIDR; the same for all methods below
   * @throws PoolError as {@link decideSplit}, and as the precondition; `network_not_found`, `ambiguous_vrf`; `forbidden` as for
   *   networks that are added; `network_in_use` when a token or a tenant is limited to the network
   */
  split(scope: Scope, text: string, spec: SplitSpec, options: ReshapeOptions): Promise<ReshapedNetworks> {
    return this.#reshape(scope, text, options, (network, origin) => {
      this.#options.visibility.requireVrf(scope, network.vrf);
      // One or two addresses are a host or a link between routers.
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
   * @param alone what must be idle; undefined: the network
   * @param draft returns the same event as `decide`, and is quick even before that has been prepared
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
        // The preparation makes allocations wait, so a change that will be refused must not get that far.
        checks.run(scope, { events, isDryRun: true, result: undefined }, origin);
        const [event] = growth.protect(events, origin);
        // Of the dry runs, only that of a merge has work to do: it compares the owners.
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

  /** Ids of networks that take the place of one: the same ones in a dry run as in the request that follows it. */
  #idsOf({ id, updated_at }: Network): () => string {
    const { pool, transactions } = this.#options;
    let count = 0;
    return () => {
      for (;;) {
        const made = newId('net', numbersFrom(`${id} ${updated_at} ${count++}`));
        // An import restores `updated_at`, so an earlier split may have given this ID to a network that is deleted.
        if (!(pool.find(made) ?? pool.tree.find(made) ?? pool.deleted.find(made, transactions.now()))) return made;
      }
    };
  }

  /** Whoever may use only certain networks would lose addresses, or get those of others. */
  #refuseLimited(ids: readonly string[]): void {
    const limits = this.#options.tokens.namedNetworks();
    const limited = ids.find((id) => limits.includes(id));
    if (limited === undefined) return;
    const text = `A token or tenant is limited to network ${limited}, and this change would alter which addresses it can use`;
    const remedy = 'first give it the whole VRF, or remove the network from it (ippool token list, ippool tenant list)';
    throw new PoolError('network_in_use', `${text}: ${remedy}`, { network: limited });
  }
}
