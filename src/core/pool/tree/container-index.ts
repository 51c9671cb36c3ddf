import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, parseCidr } from '../../../base/net/cidr.ts';
import type { Container } from './container.ts';
import { NameIndex } from './name-index.ts';

/** The containers of one VRF and family. */
interface Row {
  /** The containers in address order, each before the containers inside it. */
  readonly order: SortedIntervals<Container>;
  /** The number of containers with each prefix length. */
  readonly lengths: number[];
}

/** The containers of all VRFs. */
export class ContainerIndex {
  readonly #byId = new Map<string, Container>();
  readonly #names = new NameIndex<Container>();
  readonly #rows = new Map<string, Readonly<Record<4 | 6, Row>>>();

  get vrfs(): Iterable<string> {
    return this.#rows.keys();
  }

  get all(): Iterable<Container> {
    return this.#byId.values();
  }

  inVrf(vrf: string): readonly Container[] {
    const rows = this.#rows.get(vrf);
    return rows ? [...rows[4].order.values(), ...rows[6].order.values()] : [];
  }

  get(id: string): Container | undefined {
    return this.#byId.get(id);
  }

  /** Returns the containers whose name or CIDR is `label`; there is at most one in each VRF. @param vrf undefined searches all VRFs */
  labelled(label: string, vrf?: string): readonly Container[] {
    const cidr = parseCidr(label);
    if (!cidr) return this.#names.get(label, vrf);
    const found = vrf === undefined ? [...this.#rows.values()] : [this.#rows.get(vrf)];
    return found.flatMap((rows) => rows?.[cidr.family].order.get(placeOf(cidr)) ?? []);
  }

  add(container: Container): void {
    const { id, vrf, cidr } = container;
    this.#byId.set(id, container);
    this.#names.add(container);
    let rows = this.#rows.get(vrf);
    if (!rows) this.#rows.set(vrf, (rows = { 4: newRow(), 6: newRow() }));
    const { order, lengths } = rows[cidr.family];
    order.set(container);
    lengths[cidr.prefixLength] = (lengths[cidr.prefixLength] ?? 0) + 1;
  }

  remove(container: Container): void {
    const { id, vrf, cidr } = container;
    this.#byId.delete(id);
    this.#names.delete(container);
    const rows = this.#rows.get(vrf);
    if (!rows) return;
    const { order, lengths } = rows[cidr.family];
    order.delete(container);
    lengths[cidr.prefixLength] = (lengths[cidr.prefixLength] ?? 1) - 1;
    if (rows[4].order.size + rows[6].order.size === 0) this.#rows.delete(vrf);
  }

  /** Runs `change`, which may change the container's name, and updates the name index. */
  rename(container: Container, change: () => void): void {
    this.#names.delete(container);
    change();
    this.#names.add(container);
  }

  /** Returns the smallest container that contains or equals a CIDR. @param longest the longest prefix length to consider */
  around({ family, base, prefixLength }: Cidr, vrf: string, longest = prefixLength): Container | undefined {
    const row = this.#rows.get(vrf)?.[family];
    for (let length = longest; row && length >= 0; length--) {
      if (!row.lengths[length]) continue;
      const size = 1n << BigInt(BITS[family] - length);
      const found = row.order.get(placeOf({ base: base - (base % size), prefixLength: length }));
      if (found) return found;
    }
    return undefined;
  }

  /**
   * Returns the first container of a VRF that begins at or after an address, and the largest if several begin at the same address.
   *
   * @param shortest the shortest prefix length to consider at `address` itself
   */
  next(vrf: string, family: 4 | 6, address: bigint, shortest = 0): Container | undefined {
    return this.#rows.get(vrf)?.[family].order.next(placeOf({ base: address, prefixLength: shortest }));
  }
}

/** Returns a sort key that orders containers by address, and then from the largest to the smallest. */
function placeOf({ base, prefixLength }: Pick<Cidr, 'base' | 'prefixLength'>): bigint {
  return (base << 8n) | BigInt(prefixLength);
}

function newRow(): Row {
  const place = ({ cidr }: Container) => placeOf(cidr);
  return { order: new SortedIntervals({ offset: place, last: place }), lengths: [] };
}
