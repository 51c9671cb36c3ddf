import { mayHaveChanged } from '../../drift/execution/attempts.ts';
import type { ProviderEvent } from '../../../observed/events.ts';
import type { ProposalEvent } from '../../drift/proposals/events.ts';
import type { StoredRealization, SubnetId } from '../../drift/realizations/events.ts';
import { hasLeftovers, isRealizationUnderWay, mayExist, subnetOf } from '../../drift/realizations/realization.ts';
import { subnetKey } from '../../drift/realizations/table.ts';
import type { DriftEvent } from '../../../observed/records/events.ts';
import { invalid, PoolError } from '../../../../base/errors.ts';
import { refuseRenumbering } from '../../../ipam/plan/decide-renumbering.ts';
import { inflect, plural } from '../../../../base/plural.ts';
import { decideRemoveNetwork, decideUpdateNetwork, type NetworkSpec } from '../../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../../core/pool/network/network-status.ts';
import { addressSpaceOf, networkAdded } from '../../../../core/pool/snapshot/snapshot.ts';
import { findLinkable, unlink } from '../drift/decide-link.ts';
import type { Intent, ProposalBatch } from './batch.ts';
import { decideCreation, findSubnet, hostAddressIn, type RealizationSpec } from './decide-creation.ts';
import { isWithheld } from './guard.ts';
import type { RealizationOptions } from './options.ts';

/** The events of one commit, in addition to the events of its {@link ProposalBatch}. */
export interface RealizationCommit {
  readonly events: readonly PoolEvent[];
  readonly also: readonly (ProposalEvent | DriftEvent | ProviderEvent)[];
}

/** Decides changes to the realization of an existing network. */
export class RealizationChange {
  readonly #options: RealizationOptions;
  readonly #network: Network;
  readonly #origin: Origin;
  readonly #known: StoredRealization | undefined;

  constructor(options: RealizationOptions, network: Network, origin: Origin) {
    this.#options = options;
    this.#network = network;
    this.#origin = origin;
    this.#known = options.table.realizations.all.get(network.id);
  }

  /**
   * Moves the network towards having a subnet, from any state: proposes a subnet, retries a creation, or cancels a deletion.
   *
   * @param spec the request's other changes to the network
   *
   * @throws the errors of {@link decideCreation}; PoolError `network_realized` while the subnet is being deleted
   */
  realize(batch: ProposalBatch, request: RealizationSpec, spec: NetworkSpec): RealizationCommit {
    const { pool, observed } = this.#options;
    const network = this.#network;
    const known = this.#known;
    const own = decideUpdateNetwork(pool, network, spec, this.#origin);

    const exists = known !== undefined && mayExist(observed, known, network.cidrText);
    if (exists) this.#refuseElsewhere(known, request);
    const isCreating = known?.phase === 'creating';
    if (exists && (isCreating ? isRealizationUnderWay(known) : known.phase === 'realized')) {
      return { events: own, also: [] };
    }

    const withdrawn = this.#withdraw('The network is to keep its subnet');
    const changed = addressSpaceOf([networkAdded(network), ...own]).network(network.id);
    const kept = known ? exists && !isCreating && !hasLeftovers(known) && intentOf(known) : this.#adopt(changed);
    if (kept) {
      const isDrained =
        known && networkStatusOf(network.settings) === 'deprecated' && (spec.status ?? spec.drain) === undefined;
      const events = this.#update(isDrained ? { ...spec, status: 'active' } : spec);
      return { events, also: [...withdrawn, { type: 'realization_set', ...kept, phase: 'realized', ...this.#origin }] };
    }

    const more = decideCreation(this.#options, batch, changed, request);
    // A proposal must not disturb a network that is in service. The follower gives it the subnet's settings once the subnet exists.
    if (!changed.settings.drain || batch.isForDrift) return { events: this.#update(spec), also: withdrawn };

    const gateway = more.gateway ?? spec.gateway;
    const meta = { ...spec.meta, ...Object.fromEntries(Object.entries(more.meta ?? {}).filter(([, value]) => value)) };
    // `more.excluded` is a whole list, which already has the changes.
    const excludedChanges = more.excluded ? undefined : spec.excludedChanges;
    return {
      events: this.#update({ ...spec, ...more, excludedChanges, drain: undefined, gateway, meta }),
      also: withdrawn,
    };
  }

  /** Stops managing the subnet, but keeps it and its link. @throws PoolError `network_realized` while the subnet is being changed */
  letGo(spec: NetworkSpec): RealizationCommit {
    if (!this.#known) {
      return { events: decideUpdateNetwork(this.#options.pool, this.#network, spec, this.#origin), also: [] };
    }
    return {
      events: this.#update(spec),
      also: [...this.#withdraw('The network is no longer realized'), this.#removed()],
    };
  }

  /**
   * Stops the network from allocating addresses, and proposes to delete its subnet. A network without a subnet is deleted at once.
   *
   * @throws PoolError `invalid_request` if the network is not realized; `network_in_use`, `network_realized`, `renumbering_conflict`
   */
  decommission(batch: ProposalBatch): RealizationCommit {
    const { observed, table, renumberings } = this.#options;
    const { id, count, cidrText: cidr } = this.#network;
    const known = this.#known;
    if (!known) {
      throw invalid('network', `${id} is not realized; delete it like any other network (ippool network delete ${id})`);
    }
    if (known.phase === 'deleting' && isRealizationUnderWay(known)) return { events: [], also: [] };
    if (count > 0) {
      const text = `Network ${id} has ${plural(count, 'allocation')}: release ${inflect(count, 'it', 'them')} first`;
      throw new PoolError('network_in_use', text, { network: id });
    }
    refuseRenumbering(renumberings, [id]);

    const withdrawn = this.#withdraw('The network is deleted');
    const after: StoredRealization = withdrawn.length > 0 ? { ...known, outcome: { status: 'withdrawn' } } : known;
    if (!mayExist(observed, after, cidr)) {
      const { events, also } = this.remove();
      return { events, also: [...withdrawn, ...also] };
    }

    const subnet = subnetOf(known);
    if (!subnet) {
      throw this.#refusal('may have a subnet whose ID is unknown: realize it again first, or stop managing the subnet');
    }
    if (known.range_of === undefined) this.#refuseShared(subnet);

    const mark = table.realizations.findMark(subnet);
    const kind = known.range_of === undefined ? 'delete_subnet' : 'remove_range';
    const action = { kind, ...subnet, ...(mark !== undefined && { mark }), block: id, cidr } as const;
    batch.add({ ...intentOf(known), phase: 'deleting' }, action);
    return { events: this.#update({ status: 'deprecated' }), also: withdrawn };
  }

  /** Deletes a network whose subnet is gone. If an import has added allocations in the meantime, the network is kept. */
  remove(): RealizationCommit {
    const { records, keepDeletedMs } = this.#options;
    const network = this.#network;
    const known = this.#known;
    const id = known && subnetOf(known);
    const links = records.links.get(network.id)?.filter(({ observation }) => id && observation === subnetKey(id)) ?? [];
    const events = network.count > 0 ? [] : decideRemoveNetwork(network, false, this.#origin, Infinity, keepDeletedMs);
    return { events, also: [this.#removed(), ...unlink(links, this.#origin)] };
  }

  /**
   * Always returns an event, even if no setting changes. The event makes this commit conflict with a change of the network by another
   * node that does not know about the realization yet.
   */
  #update(spec: NetworkSpec): PoolEvent[] {
    const { id, vrfField, settings } = this.#network;
    const events = decideUpdateNetwork(this.#options.pool, this.#network, spec, this.#origin);
    return events.length > 0
      ? events
      : [{ type: 'network_updated', network: id, ...vrfField, ...settings, ...this.#origin }];
  }

  #removed(): ProposalEvent {
    return { type: 'realization_removed', block: this.#network.id, ...this.#origin };
  }

  /** Withdraws the network's open proposal, if any. @throws PoolError `network_realized` if the provider may already have been changed */
  #withdraw(reason: string): ProposalEvent[] {
    if (!this.#known || !isRealizationUnderWay(this.#known)) return [];
    const { proposed_in: proposal = '' } = this.#known;
    const open = this.#options.table.open.get(proposal);
    if (!open || mayHaveChanged(open)) {
      throw this.#refusal(`is being changed by the proposal ${proposal}: wait until that has ended`);
    }
    return [{ type: 'proposal_ended', proposal, status: 'withdrawn', reason, ...this.#origin }];
  }

  /**
   * Resumes managing a subnet that ippool created earlier. Returns undefined if the network has no subnet.
   *
   * @param changed the network with the request's other changes applied
   *
   * @throws PoolError if ippool did not create the subnet, or if the network would allocate addresses that the subnet does not offer
   */
  #adopt(changed: Network): Intent | undefined {
    const { id: block, cidrText } = this.#network;
    const id = findSubnet(this.#options, block);
    const resource = id && findLinkable(this.#options, subnetKey(id))?.resource;
    if (!id || (resource && (resource.kind !== 'subnet' || !resource.cidrs.includes(cidrText)))) return undefined;

    const mark = this.#options.table.realizations.findMark(id);
    if (mark === undefined) {
      throw invalid('realize', `network ${block} already has the subnet ${id.subnet}, which ippool did not create`);
    }
    if (!resource) {
      throw invalid('realize', `no sync has reported the subnet ${id.subnet} yet; sync ${id.provider} first`);
    }
    if (resource.cidrs.length > 1) {
      throw invalid('realize', `the subnet ${id.subnet} already exists with several CIDRs`);
    }
    if (changed.cidrText !== cidrText) throw this.#refusal(`has the subnet ${id.subnet}, and cannot change its CIDR`);

    const { zone } = resource;
    const reserved = [resource.gateway ?? [], resource.reserved ?? []].flat();
    const settings = { ...changed.settings, gateway: changed.gatewayText };
    const free = reserved.filter((ip) => hostAddressIn(changed, ip) && !isWithheld(ip, settings));
    if (free.length > 0) {
      throw this.#refusal(`would allocate addresses that the provider reserves: exclude ${free.join(', ')}`);
    }

    return { block, ...id, mark, phase: 'realized', reserved, ...(zone !== undefined && { zone }) };
  }

  #refuseElsewhere(known: StoredRealization, request: RealizationSpec): void {
    const field = (['provider', 'zone'] as const).find((name) => (request[name] ?? known[name]) !== known[name]);
    if (field) {
      throw invalid(
        field,
        `it is ${known[field] ?? 'none'} for the existing subnet of network ${known.block}, and cannot be changed`,
      );
    }
  }

  /** Refuses to delete a subnet that another network still uses. Secondary ranges must be removed before their subnet. */
  #refuseShared(subnet: SubnetId): void {
    const { pool, records, table } = this.#options;
    const ranges = [...table.realizations.all.values()].filter(
      (each) => each.subnet === subnet.subnet && subnetKey({ ...each, subnet: each.subnet }) === subnetKey(subnet),
    );
    const other = [...ranges, ...records.linksOf(subnetKey(subnet))].find(
      ({ block }) => block !== this.#network.id && pool.find(block),
    );
    if (other) throw this.#refusal(`shares its subnet with network ${other.block}: decommission or unlink that first`);
  }

  #refusal(text: string): PoolError {
    const { id: network } = this.#network;
    return new PoolError('network_realized', `Network ${network} ${text}`, { network });
  }
}

/** Returns the fields of a realization that carry over to the network's next realization. */
export function intentOf(realization: StoredRealization): Intent {
  const { proposed_in: _, outcome: __, ...intent } = realization;
  return hasLeftovers(realization) ? { ...intent, has_leftovers: true } : intent;
}
