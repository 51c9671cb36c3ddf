import { finish } from '../../../base/collections/steps.ts';
import type { DesiredBlock } from '../../observed/desired.ts';
import { driftIdOf } from '../../observed/drift-id.ts';
import type { WireFinding, WireState } from '../../observed/wire.ts';
import { hostOfGuest, LAPSE_MS } from '../../observed/agents.ts';
import type { AgentSighting } from '../../observed/observed.ts';
import type { DriftIgnored } from '../../observed/records/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { describeVm, vmWithMac } from '../../../core/engine/wording/vm-words.ts';
import { isLeftToRouter } from '../holds/idle-addresses.ts';
import { type Contradiction, findDoubted } from './doubt.ts';
import type { SightingOptions } from './options.ts';
import { ReportedAddresses } from './reported-addresses.ts';
import { findSpot, isManaged, spotAt } from './spot.ts';

export interface SeenConflict {
  readonly mac: string;
  readonly isAccepted: boolean;
}

/**
 * Reads the devices that agents have seen on their segments (agent/wire/). These sightings are stored as the resources of one provider.
 * They steer the choice of an address through core/pool/network/obstacles.ts, but are not part of the pool's state.
 *
 * A stranger is an unexpected device at a free address, and a conflict is one at an allocated address. `SightingReports` receives the
 * agents' reports, and `Intake` decides which sightings to store. `ObservedObstacles` answers the allocator's questions, and doubt.ts
 * discounts implausible sightings.
 *
 * This class takes no scope: a caller that may see an address may also see its sightings.
 */
export class Sightings implements WireState {
  readonly #options: SightingOptions;
  readonly #unexpected: ReportedAddresses<AgentSighting>;

  constructor(options: SightingOptions) {
    this.#options = options;
    this.#unexpected = new ReportedAddresses(options, () => options.observed.unexpected);
  }

  /** The last sighting of an address since it changed its owner. */
  last(network: Network, offset: bigint): AgentSighting | undefined {
    if (!this.#options.observed.hasAddresses) return undefined;
    return this.#sinceChange(network, offset).at(-1);
  }

  /** The conflict with another device that uses an allocated address, even if its owner was seen more recently. */
  conflictAt(network: Network, offset: bigint): SeenConflict | undefined {
    const rival = this.rivalAt(network, offset);
    return rival && { mac: rival.resource.mac, isAccepted: this.acceptanceAt(network, offset) !== undefined };
  }

  /** The record by which an operator has accepted conflicts at an address, with `ippool drift ignore`. */
  acceptanceAt(network: Network, offset: bigint): DriftIgnored | undefined {
    const { records, now } = this.#options;
    return records.findIgnored(
      driftIdOf({ kind: 'mac_mismatch', block: network, subject: network.ipAt(offset) }),
      now(),
    );
  }

  /** The last sighting of a device other than the owner at an allocated address. */
  rivalAt(network: Network, offset: bigint): AgentSighting | undefined {
    const rival = this.#rivalsAt(network, offset).at(-1);
    return rival && network.byOffset(offset) ? rival : undefined;
  }

  /** Whether a MAC uses an address that ippool could allocate, and no operator has ignored that drift. */
  isStranger(network: Network, ip: string, mac: string): boolean {
    const { records, now } = this.#options;
    const offset = network.offsetOf(ip);
    if (offset === undefined || network.byOffset(offset) || !isManaged(spotAt(network, offset))) return false;
    if (records.findIgnored(driftIdOf({ kind: 'in_use_but_free', block: network, subject: ip }), now())) return false;
    return this.#rivalsAt(network, offset).some(({ resource }) => resource.mac === mac);
  }

  /** See {@link findDoubted}. */
  isDoubted(network: Network, { key }: AgentSighting): boolean {
    return findDoubted(this.contradictions(network)).has(key);
  }

  /** Returns the sightings of a MAC at addresses that are free or belong to other owners, newest first. */
  straysOf(network: Network, mac: string): AgentSighting[] {
    const all = [...this.#options.observed.unexpected].flatMap(({ region, resource }) => {
      const offset = resource.mac === mac && region === network.vrf ? network.offsetOf(resource.ip) : undefined;
      return offset === undefined ? [] : this.#rivalsAt(network, offset).filter((each) => each.resource.mac === mac);
    });
    return all.sort((a, b) => b.seen_at - a.seen_at);
  }

  /** See {@link hostOfGuest}. */
  readonly lastHostOf = (network: Network, mac: string): string | undefined =>
    hostOfGuest(this.#options.observed, network, mac, this.#options.now());

  lastSeen({ id }: DesiredBlock, ip: string): number {
    const network = this.#options.pool.find(id);
    const offset = network?.offsetOf(ip);
    return network && offset !== undefined ? (this.last(network, offset)?.seen_at ?? 0) : 0;
  }

  /** Returns the current strangers and conflicts in one network, or in all networks if `network` is undefined. */
  contradictions(network?: Network): Contradiction[] {
    const { pool, hosts, observed, now } = this.#options;
    const lapsed = now() - LAPSE_MS;
    const unexpected = network
      ? finish(this.#unexpected.lookup())(network).map(({ observation }) => observation)
      : [...observed.unexpected];

    return unexpected.flatMap((observation) => {
      const { region, resource, seen_at } = observation;
      const spot = seen_at > lapsed ? findSpot(pool, region, resource.ip) : undefined;
      if (spot?.tenure !== resource.tags.tenure || spot.network !== (network ?? spot.network)) return [];
      if (spot.allocation && isLeftToRouter(hosts, spot.network, spot.allocation)) return [];
      return isManaged(spot) ? [{ observation, spot }] : [];
    });
  }

  *findings(): Iterable<WireFinding> {
    const all = this.contradictions();
    const doubted = findDoubted(all);
    const lapsed = this.#options.now() - LAPSE_MS;
    for (const { observation, spot } of all) {
      const isOwnerSeen = this.#sinceChange(spot.network, spot.offset).some(
        ({ resource, seen_at }) => resource.tags.expected === 'yes' && seen_at > lapsed,
      );
      const user = vmWithMac(spot.network, observation.resource.mac ?? '');
      const vms = user === undefined ? undefined : { user, owner: spot.allocation && describeVm(spot.allocation) };
      yield { observation, vms, block: spot.network, isDoubted: doubted.has(observation.key), isOwnerSeen };
    }
  }

  /** Returns the recent sightings of unexpected devices at an address, oldest first. */
  #rivalsAt(network: Network, offset: bigint): AgentSighting[] {
    const { now } = this.#options;
    return this.#sinceChange(network, offset).filter(
      ({ resource, seen_at }) => resource.tags.expected === 'no' && seen_at > now() - LAPSE_MS,
    );
  }

  /** Returns the sightings of an address since it last changed its owner, oldest first. */
  #sinceChange(network: Network, offset: bigint): AgentSighting[] {
    const all = this.#options.observed.sightedAt(network.vrf, network.ipAt(offset));
    if (all.length === 0) return all;
    const { tenure } = spotAt(network, offset);
    return all.filter(({ resource }) => resource.tags.tenure === tenure);
  }
}
