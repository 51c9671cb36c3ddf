import type { ProviderEvent } from '../../../observed/events.ts';
import { observationKey } from '../../../observed/key.ts';
import { FORGET_MS } from '../../../observed/reading.ts';
import type { MarkForgotten, StoredRealization, SubnetId } from '../../drift/realizations/events.ts';
import { subnetOf } from '../../drift/realizations/realization.ts';
import { subnetKey } from '../../drift/realizations/table.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import { decideUpdateNetwork, type NetworkSpec } from '../../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../../core/pool/network/network-status.ts';
import { PoolError } from '../../../../base/errors.ts';
import { DAY_MS } from '../../../../base/time-units.ts';
import { findLinkable, unlink } from '../drift/decide-link.ts';
import { intentOf, RealizationChange, type RealizationCommit } from './decide-change.ts';
import { subnetSettingsOf } from './decide-creation.ts';
import { type RealizationOptions, SELF } from './options.ts';

/** How often the stored marks of deleted subnets are cleaned up, in milliseconds. A mark identifies a subnet that ippool created. */
const FORGET_EVERY_MS = DAY_MS;
/** The maximum number of marks that one commit removes. */
const MAX_FORGOTTEN = 500;

/**
 * Updates networks whose proposals are done: a network is either activated and linked to its new subnet, or deleted. The pending work
 * is part of the stored state, and the commit that updates a network also clears it, so it happens once even after a crash. It
 * also removes the record of a creation that was never begun, if the network does not depend on it.
 */
export class RealizationFollower {
  readonly #options: RealizationOptions;
  #running: Promise<void> | undefined;
  #forgotAt = -Infinity;
  #isClosed = false;

  constructor(options: RealizationOptions) {
    this.#options = options;
  }

  /** Call it every second. @throws PoolError when the store refuses; the next call tries again */
  run(): Promise<void> {
    return (this.#running ??= this.#run().finally(() => (this.#running = undefined)));
  }

  /** Stops the follower, and resolves when the current commit has finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running?.catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { table, transactions, changes } = this.#options;
    const { due, abandoned, marks } = table.realizations;
    for (const block of [...due, ...[...abandoned].filter((each) => this.#isObsolete(each))]) {
      if (this.#isClosed) return;
      const gateway = await this.#gatewayOf(block);
      await transactions.commitExclusive(
        SELF,
        () => block,
        (origin) => ({ ...this.#decide(block, gateway, origin), result: undefined }),
      );
    }
    if (marks.size === 0 || this.#isClosed || transactions.now() < this.#forgotAt + FORGET_EVERY_MS) return;
    await changes.run(SELF, (origin) => this.#decideForget(origin));
    this.#forgotAt = transactions.now();
  }

  /**
   * Whether the record of a creation that was never begun must go. A proposal from drift leaves nothing behind, and a network with VMs must
   * be free to become active again. Any other network keeps the record, which tells the user why the requested subnet is missing.
   */
  #isObsolete(block: string): boolean {
    const { pool, table } = this.#options;
    const network = pool.find(block);
    if (!network || !table.realizations.abandoned.has(block)) return false;
    return this.#proposalOf(block)?.drift !== undefined || (network.settings.drain === true && network.count > 0);
  }

  #proposalOf(block: string) {
    const { table } = this.#options;
    return table.all.get(table.realizations.all.get(block)?.proposed_in ?? '')?.made;
  }

  /** Returns the gateway that the provider has given to a network's new subnet, or undefined if that is unknown. */
  async #gatewayOf(block: string): Promise<string | undefined> {
    const { observed, connections, table } = this.#options;
    const action = table.realizations.due.has(block) ? this.#proposalOf(block)?.action : undefined;
    if (action?.kind !== 'create_subnet') return undefined;

    // Without the provider, the gateway's address is still excluded, because it is among the reserved addresses.
    const source = observed.sources.get(action.provider);
    const provider = source && (await connections.of(source.spec).catch(() => undefined));
    return provider?.writer?.reservedIn(action).gateway;
  }

  #decide(block: string, gateway: string | undefined, origin: Origin): RealizationCommit {
    const { pool, table } = this.#options;
    if (this.#isObsolete(block)) return { events: [], also: [{ type: 'realization_removed', block, ...origin }] };

    const realization = table.realizations.due.has(block) ? table.realizations.all.get(block) : undefined;
    if (!realization) return { events: [], also: [] }; // another node has already handled it
    const network = pool.find(block);
    const id = subnetOf(realization);
    if (!network || !id) return { events: [], also: [{ type: 'realization_removed', block, ...origin }] };
    if (realization.phase === 'creating') return this.#activate(network, realization, id, gateway, origin);
    const { events, also } = new RealizationChange(this.#options, network, origin).remove();
    return { events, also: [...also, ...this.#unobserve(network, realization, id, origin)] };
  }

  /** Links a network to its new subnet and activates it. A status that an operator has set in the meantime is kept. */
  #activate(
    network: Network,
    realization: StoredRealization,
    id: SubnetId,
    gateway: string | undefined,
    origin: Origin,
  ): RealizationCommit {
    const { records, renumberings } = this.#options;
    const { has_leftovers: _, ...intent } = intentOf(realization);
    const { block, range_of, tag_names } = realization;
    const { subnet: resource_id, ...place } = id;

    const link: ResourceLink = {
      type: 'link_set',
      block,
      observation: subnetKey(id),
      ...place,
      resource_kind: 'subnet',
      resource_id,
      is_new: true,
      ...(range_of !== undefined && { is_range: true }),
      ...(tag_names && { tag_names }),
      ...origin,
    };

    const replaced = (records.links.get(block) ?? []).filter(
      (each) => each.observation !== link.observation && !findLinkable(this.#options, each.observation),
    );
    const isWaiting = networkStatusOf(network.settings) === 'reserved' && !renumberings.partners.has(block);
    return {
      events: this.#match(network, realization, gateway, isWaiting ? { status: 'active' } : {}, origin),
      also: [{ type: 'realization_set', ...intent, phase: 'realized', ...origin }, ...unlink(replaced, origin), link],
    };
  }

  /** Gives a network the settings of its subnet, which a network that was in service during the creation does not have yet. */
  #match(
    network: Network,
    realization: StoredRealization,
    gateway: string | undefined,
    spec: NetworkSpec,
    origin: Origin,
  ): PoolEvent[] {
    const updateWith = (router: string | undefined) =>
      decideUpdateNetwork(
        this.#options.pool,
        network,
        { ...subnetSettingsOf(network, realization, router), ...spec },
        origin,
      );
    try {
      return updateWith(gateway);
    } catch (error) {
      // The gateway's address has been allocated during the creation. It is excluded instead, and the next sync reports the conflict.
      if (!(error instanceof PoolError)) throw error;
      return updateWith(undefined);
    }
  }

  /**
   * Records the deletion, which the executor has verified, in the observed state. Otherwise, it would show as drift until the next
   * sync.
   */
  #unobserve(
    { cidrText }: Network,
    { range_of, parent }: StoredRealization,
    id: SubnetId,
    { at }: Origin,
  ): ProviderEvent[] {
    const { provider, account, region } = id;
    const resource = findLinkable(this.#options, subnetKey(id))?.resource;
    if (resource?.kind !== 'subnet') return [];
    const subject = { provider, account, region, at };
    if (range_of !== undefined) {
      const rest = { ...resource, cidrs: resource.cidrs.filter((cidr) => cidr !== cidrText) };
      return [{ type: 'resources_observed', ...subject, kind: 'subnet', resources: [rest] }];
    }
    const gone: ProviderEvent = { type: 'resources_missed', ...subject, kind: 'subnet', ids: [id.subnet] };
    const own = findLinkable(this.#options, observationKey(provider, id, 'network', resource.network))?.resource;
    const isOwn = parent === undefined && own?.cidrs.length === 1 && own.cidrs[0] === cidrText;
    return isOwn ? [gone, { ...gone, kind: 'network', ids: [resource.network] }] : [gone];
  }

  /** Removes the marks of subnets that were deleted outside ippool, once discovery has forgotten those subnets too. */
  #decideForget(origin: Origin): MarkForgotten[] {
    const { table, observed } = this.#options;
    const gone = [...table.realizations.marks].filter(([key, marked]) => {
      const listedAt = observed.listedAt(marked.provider, marked, 'subnet') ?? 0;
      // Keep the mark while its proposal is stored, because loading a snapshot would restore the mark from the proposal.
      return listedAt > marked.at + FORGET_MS && !observed.find(key) && !table.all.has(marked.created_by);
    });
    return gone.slice(0, MAX_FORGOTTEN).map(([, { provider, account, region, subnet }]) => {
      return { type: 'mark_forgotten', provider, account, region, subnet, ...origin };
    });
  }
}
