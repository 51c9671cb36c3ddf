import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import type { Address } from '../../../base/net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { MetadataIndex, type MetadataMatch } from './metadata-index.ts';
import { NameIndex } from './name-index.ts';
import type { Network } from '../network/network.ts';

/** The networks of one VRF and family, in the order of their addresses. They never overlap. */
type Row = SortedIntervals<Network>;

/**
 * The networks of all VRFs, found by id, by name or CIDR, and by an address.
 *
 * Ids are unique everywhere. Names, CIDRs and addresses are unique within a VRF only, so the same text may find one
 * network in each VRF.
 */
export class NetworkIndex {
  readonly #byId = new Map<string, Network>();
  readonly #names = new NameIndex<Network>();
  readonly #metadata = new MetadataIndex<Network>();
  /** How many networks have a domain that begins with each DNS label, in lower case. */
  readonly #domains = new Map<string, number>();
  /** For each VRF, its IPv4 networks and its IPv6 networks. */
  readonly #rows = new Map<string, Readonly<Record<4 | 6, Row>>>();

  get vrfs(): Iterable<string> {
    return this.#rows.keys();
  }

  get size(): number {
    return this.#byId.size;
  }

  get all(): Iterable<Network> {
    return this.#byId.values();
  }

  inVrf(vrf: string): readonly Network[] {
    const rows = this.#rows.get(vrf);
    return rows ? rows[4].values().concat(rows[6].values()) : [];
  }

  get(id: string): Network | undefined {
    return this.#byId.get(id);
  }

  add(network: Network): void {
    this.#byId.set(network.id, network);
    this.label(network);
  }

  remove(network: Network): void {
    this.#byId.delete(network.id);
    this.unlabel(network);
  }

  /** Indexes a network by its CIDR, name, and metadata. To change any of these, call {@link unlabel} before and this method afterwards. */
  label(network: Network): void {
    let rows = this.#rows.get(network.vrf);
    if (!rows) this.#rows.set(network.vrf, (rows = { 4: newRow(), 6: newRow() }));
    rows[network.cidr.family].set(network);
    this.#names.add(network);
    this.#metadata.add(network);
    this.#countDomain(network, 1);
  }

  unlabel(network: Network): void {
    const rows = this.#rows.get(network.vrf);
    rows?.[network.cidr.family].delete(network);
    if (rows && rows[4].size + rows[6].size === 0) this.#rows.delete(network.vrf);
    this.#names.delete(network);
    this.#metadata.delete(network);
    this.#countDomain(network, -1);
  }

  #countDomain({ settings }: Network, change: number): void {
    const label = settings.meta?.domain?.toLowerCase().split('.', 1)[0];
    if (label === undefined) return;
    const count = (this.#domains.get(label) ?? 0) + change;
    if (count > 0) this.#domains.set(label, count);
    else this.#domains.delete(label);
  }

  beginsDomain(label: string): boolean {
    return this.#domains.size > 0 && this.#domains.has(label.toLowerCase());
  }

  /**
   * Returns the networks whose name or CIDR is `label`; there is at most one in each VRF. A name cannot contain `/`, so it is never a
   * CIDR.
   *
   * @param vrf undefined searches all VRFs
   */
  labelled(label: string, vrf?: string): readonly Network[] {
    const cidr = parseCidr(label);
    if (!cidr) return this.#names.get(label, vrf);
    const { family, base: value, prefixLength } = cidr;
    return this.containing({ family, value }, vrf).filter((network) => network.cidr.prefixLength === prefixLength);
  }

  /** See {@link MetadataIndex.matching}. */
  matching(filter: MetadataMatch): Network[] | undefined {
    return this.#metadata.matching(filter);
  }

  /** Returns the networks that contain an address, at most one in each VRF. @param vrf undefined searches all VRFs */
  containing({ family, value }: Address, vrf: string | undefined): Network[] {
    const found = vrf === undefined ? [...this.#rows.values()] : [this.#rows.get(vrf)];
    return found.flatMap((rows) => rows?.[family].get(value) ?? []);
  }

  /** Returns the first network of a VRF that ends at or after an address. */
  next(vrf: string, family: 4 | 6, address: bigint): Network | undefined {
    return this.#rows.get(vrf)?.[family].next(address);
  }

  /** Returns the result of {@link next} and some of the following networks, in address order and at most 512 in all. */
  batch(vrf: string, family: 4 | 6, address: bigint): Network[] {
    return this.#rows.get(vrf)?.[family].batch(address) ?? [];
  }

  /** Returns any network of a VRF that overlaps a CIDR, other than `except`. */
  overlapping(cidr: Cidr, vrf: string, except?: Network): Network | undefined {
    for (const network of this.allOverlapping(cidr, vrf)) if (network !== except) return network;
    return undefined;
  }

  /** Yields the networks of a VRF that overlap a CIDR, in address order. */
  *allOverlapping(cidr: Cidr, vrf: string): Generator<Network, void, void> {
    const end = lastAddress(cidr);
    for (const network of this.#rows.get(vrf)?.[cidr.family].from(cidr.base) ?? []) {
      if (network.cidr.base > end) return;
      yield network;
    }
  }
}

function newRow(): Row {
  return new SortedIntervals({ offset: ({ cidr }) => cidr.base, last: ({ cidr }) => lastAddress(cidr) });
}
