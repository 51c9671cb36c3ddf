import { findGuest, guestId, type SightedAddress } from '../../../drift/observed/agents.ts';
import type { AgentSighting } from '../../../drift/observed/observed.ts';
import { isSame, SEEN_MS } from '../../../drift/observed/reading.ts';
import type { Network } from '../../../pool/network.ts';
import { isLeftToRouter } from '../../holds/idle-addresses.ts';
import { placedOn } from '../../holds/serving-hosts.ts';
import { type Edit, forget } from './edits.ts';
import type { SightingOptions } from './options.ts';
import { Room } from './room.ts';
import { awaitsReturn, findSpot, isExpected, type Spot } from './spot.ts';

/** How many expected MACs, and how many others, are stored for one address. */
const MAX_MACS = 4;
/** How often the sighting of a conflict is renewed, so that `ippool why` can tell whether it is past; milliseconds. */
const CONFLICT_MS = 25_000;
/** Covers the rounding of an age, and the way of a report to the service; milliseconds. */
const TRANSIT_MS = 5000;

export interface Guest {
  readonly vrf: string;
  readonly mac: string;
}

export interface Device extends Guest {
  readonly ip: string;
}

export interface Seen extends Device {
  readonly source: 'neighbor' | 'lease' | 'interface';
  /** Seconds before the report. */
  readonly age: number;
}

/** The host that sends a report. */
export interface Witness {
  readonly host: string;
  /** Those that it serves. Its sightings in other networks are ignored. */
  readonly networks: ReadonlySet<Network>;
  /** When the report arrived; milliseconds since 1970. */
  readonly at: number;
}

/** Decides what a part of a report changes. Most sightings change nothing. */
export class Intake {
  readonly edits: Edit[] = [];
  /** The sightings that may show a previous owner. They count only when the device answers again. */
  readonly unsure: Device[] = [];
  readonly #options: SightingOptions;
  readonly #witness: Witness;
  /** How many new MACs each address has had in this part, by VRF and address. */
  readonly #added = new Map<string, number>();
  /** The results of `#isPlacedHere`, by VRF and MAC. */
  readonly #placed = new Map<string, boolean>();
  #room: Room | undefined;

  constructor(options: SightingOptions, witness: Witness) {
    this.#options = options;
    this.#witness = witness;
  }

  seen(seen: Seen): void {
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
    const repeatMs =
      spot.allocation && expected === 'no' && !isLeftToRouter(this.#options.hosts, spot.network, spot.allocation)
        ? CONFLICT_MS
        : SEEN_MS;
    if (known && at - known.seen_at < repeatMs && !isBack) return;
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
    // A stranger from an earlier tenure stays until its host has looked for it again.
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

  /** Only the host that has seen a device can tell that it is gone. Another one may be on a segment of its own. */
  gone({ vrf, ip, mac }: Device): void {
    const known = this.#options.observed.sightedAt(vrf, ip).find(({ resource }) => resource.mac === mac);
    const tags = known?.resource.tags;
    if (!known || tags?.host !== this.#witness.host || tags.expected !== 'no') return;
    const spot = findSpot(this.#options.pool, vrf, ip);
    if (!spot || !awaitsReturn(spot)) this.edits.push(forget(known));
  }

  /** @param network one that the host serves */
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
    if (isNews)
      this.edits.push({
        type: 'resources_observed',
        vrf,
        resource: { kind: 'vm', id: guestId(network, mac), tags: { host } },
      });
  }

  /** Whether ippool already has a MAC on this host. */
  #isPlacedHere({ vrf, mac }: Guest): boolean {
    const { host, networks } = this.#witness;
    const key = `${vrf} ${mac}`;
    const hasIt = (network: Network) =>
      network.vrf === vrf && network.byMac(mac).some(({ attributes }) => placedOn(attributes).includes(host));
    const isPlaced = this.#placed.get(key) ?? [...networks].some(hasIt);
    this.#placed.set(key, isPlaced);
    return isPlaced;
  }

  /** @param rivals the other unexpected MACs of the address; undefined for an expected MAC, which displaces the oldest one */
  #admit(seen: Seen, rivals: readonly AgentSighting[] | undefined): boolean {
    const key = `${seen.vrf} ${seen.ip}`;
    const added = this.#added.get(key) ?? 0;
    this.#added.set(key, added + 1);
    return added + (rivals?.length ?? 0) < MAX_MACS && (!rivals || this.#roomLeft.takeAddress(seen));
  }

  get #roomLeft(): Room {
    return (this.#room ??= new Room(this.#options.observed, this.#witness.host));
  }

  /** Just after a start, this node does not know the recent changes. It then withholds a free address, but raises no conflict. */
  #mayBeOutdated({ vrf, ip, mac, age }: Seen, { allocation }: Spot): boolean {
    if (allocation?.attributes.mac === mac) return false;
    const { ownerChanges } = this.#options;
    const since = allocation ? Math.max(allocation.allocated_at, ownerChanges.since) : 0;
    return this.#witness.at - age * 1000 - TRANSIT_MS < Math.max(since, ownerChanges.lastAt(vrf, ip));
  }
}
