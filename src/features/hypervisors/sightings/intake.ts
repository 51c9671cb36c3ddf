import { conflictRenewalMs, findGuest, guestId, type SightedAddress } from '../../observed/agents.ts';
import type { AgentSighting } from '../../observed/observed.ts';
import { isSame, SEEN_MS } from '../../observed/reading.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isLeftToRouter } from '../holds/idle-addresses.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import { type Edit, forget } from './edits.ts';
import type { SightingOptions } from './options.ts';
import { SightingRoom } from './room.ts';
import { awaitsReturn, findSpot, isExpected, type Spot } from './spot.ts';

/** The maximum number of MACs stored for one address. Expected and unexpected MACs are counted separately. */
const MAX_MACS = 4;
/** Allows for the rounding of a sighting's age and for the time that a report takes to reach the service; milliseconds. */
const TRANSIT_MS = 5000;

export interface SightedGuest {
  readonly vrf: string;
  readonly mac: string;
}

export interface SightedDevice extends SightedGuest {
  readonly ip: string;
}

export interface SeenDevice extends SightedDevice {
  readonly source: 'neighbor' | 'lease' | 'interface';
  /** The age of the sighting when it was reported, in seconds. */
  readonly age: number;
}

/** The host that sends a report. */
export interface Witness {
  readonly host: string;
  /** The networks that the host serves. Its sightings in other networks are ignored. */
  readonly networks: ReadonlySet<Network>;
  /** When the report arrived; milliseconds since 1970. */
  readonly at: number;
}

/** Decides how one batch of a report changes the stored sightings. Most sightings change nothing. */
export class Intake {
  readonly edits: Edit[] = [];
  /** The devices whose sightings may predate the address's last change of owner. A sighting counts only if the device answers again. */
  readonly unsure: SightedDevice[] = [];
  readonly #options: SightingOptions;
  readonly #witness: Witness;
  /** The number of new MACs seen in this batch, by VRF and address. */
  readonly #added = new Map<string, number>();
  /** The results of `#isPlacedHere`, by VRF and MAC. */
  readonly #placed = new Map<string, boolean>();
  #room: SightingRoom | undefined;

  constructor(options: SightingOptions, witness: Witness) {
    this.#options = options;
    this.#witness = witness;
  }

  seen(seen: SeenDevice): void {
    const { pool, observed } = this.#options;
    const { host, networks, at } = this.#witness;
    const { vrf, ip, mac, source } = seen;
    const spot = findSpot(pool, vrf, ip);
    // The owner of a range or prefix may use any number of addresses in it.
    if (!spot || !networks.has(spot.network) || (spot.allocation && spot.allocation.offset !== spot.offset)) return;

    const { tenure } = spot;
    const expected = isExpected(pool, spot, mac) ? 'yes' : 'no';
    const stored = observed.sightedAt(vrf, ip);
    const peers = stored.filter(({ resource: { tags } }) => tags.tenure === tenure && tags.expected === expected);
    const known = peers.find(({ resource }) => resource.mac === mac);

    const isBack = spot.allocation?.attributes.floating && known !== peers.at(-1);
    const isConflict =
      spot.allocation && expected === 'no' && !isLeftToRouter(this.#options.hosts, spot.network, spot.allocation);
    if (known && at - known.seen_at < (isConflict ? conflictRenewalMs(known) : SEEN_MS) && !isBack) return;
    if (!known && this.#mayBeOutdated(seen, spot)) {
      this.unsure.push({ vrf, ip, mac });
      return;
    }
    if (!known && !this.#admit(seen, expected === 'no' ? peers : undefined)) return;

    const resource: SightedAddress = {
      kind: 'address',
      id: `${ip}/${mac}`,
      ip,
      source,
      mac,
      tags: { host, tenure, expected },
    };

    // Drop only the expected sightings of an earlier owner. An unexpected device that was seen before the address changed its owner is kept
    // until the reporting host has checked for it again.
    const isObsolete = ({ resource: { id, tags } }: AgentSighting) =>
      id !== resource.id && tags.tenure !== tenure && tags.expected === 'yes';
    const displaced = known ? [] : peers.slice(0, 1 - MAX_MACS);
    this.edits.push(...[...stored.filter(isObsolete), ...displaced].map(forget));
    this.edits.push({
      type: isSame(known?.resource, resource) ? 'resources_seen' : 'resources_observed',
      vrf,
      resource,
    });
  }

  /** Only the host that saw a device can report that it is gone, because another host may be on a different segment. */
  gone({ vrf, ip, mac }: SightedDevice): void {
    const known = this.#options.observed.sightedAt(vrf, ip).find(({ resource }) => resource.mac === mac);
    const tags = known?.resource.tags;
    if (!known || tags?.host !== this.#witness.host || tags.expected !== 'no') return;
    const spot = findSpot(this.#options.pool, vrf, ip);
    if (!spot || !awaitsReturn(spot)) this.edits.push(forget(known));
  }

  /** Records that a guest with this MAC runs on the reporting host. @param network a network that the host serves */
  guest(network: Network, mac: string): void {
    const { observed } = this.#options;
    const { host, at } = this.#witness;
    const { vrf } = network;
    const known = findGuest(observed, network, mac);
    if (this.#isPlacedHere({ vrf, mac })) {
      if (known) this.edits.push(forget(known));
      return;
    }
    const isNews =
      known?.resource.tags?.host === host ? at - observed.lastSeen(known) >= SEEN_MS : this.#roomLeft.takeGuest();
    if (isNews) {
      this.edits.push({
        type: 'resources_observed',
        vrf,
        resource: { kind: 'vm', id: guestId(network, mac), tags: { host } },
      });
    }
  }

  /** Whether an allocation with this MAC is already placed on the reporting host. */
  #isPlacedHere({ vrf, mac }: SightedGuest): boolean {
    const { host, networks } = this.#witness;
    const key = `${vrf} ${mac}`;
    const hasIt = (network: Network) =>
      network.vrf === vrf && network.byMac(mac).some(({ attributes }) => placedOn(attributes).includes(host));
    return this.#placed.getOrInsertComputed(key, () => [...networks].some(hasIt));
  }

  /**
   * Whether there is room to store a new MAC for an address.
   *
   * @param rivals the address's other unexpected MACs; undefined for an expected MAC, which displaces the oldest expected MAC if the
   *   address already has `MAX_MACS` of them
   */
  #admit(seen: SeenDevice, rivals: readonly AgentSighting[] | undefined): boolean {
    const key = `${seen.vrf} ${seen.ip}`;
    const added = this.#added.get(key) ?? 0;
    this.#added.set(key, added + 1);
    return added + (rivals?.length ?? 0) < MAX_MACS && (!rivals || this.#roomLeft.takeAddress(seen));
  }

  get #roomLeft(): SightingRoom {
    return (this.#room ??= new SightingRoom(this.#options.observed, this.#witness.host));
  }

  /**
   * Whether a sighting may predate the address's last change of owner. A node that has just started does not know the recent changes. It
   * then accepts a sighting at a free address, which keeps that address from being allocated, but not a sighting that would be a conflict
   * at an allocated address.
   */
  #mayBeOutdated({ vrf, ip, mac, age }: SeenDevice, { allocation }: Spot): boolean {
    if (allocation?.attributes.mac === mac) return false;
    const { ownerChanges } = this.#options;
    const since = allocation ? Math.max(allocation.allocated_at, ownerChanges.since) : 0;
    return this.#witness.at - age * 1000 - TRANSIT_MS < Math.max(since, ownerChanges.lastAt(vrf, ip));
  }
}
