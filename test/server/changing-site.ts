import * as fc from 'fast-check';
import { BITS } from '../../src/base/net/address.ts';
import { type Cidr, contains, formatCidr, lastAddress } from '../../src/base/net/cidr.ts';
import type { Allocation } from '../../src/core/pool/allocation/allocation.ts';
import type { Attributes } from '../../src/core/pool/events/events.ts';
import type { Network } from '../../src/core/pool/network/network.ts';
import type { AddressSpace } from '../../src/core/pool/address-space.ts';
import { NOW } from '../support/app.ts';

const ORIGIN = { at: NOW, actor: 'anna', request_id: 'r' };
const SETTINGS = { excluded: [], strategy: 'round-robin' } as const;
/** Changes are among so many addresses at the beginning of a network. */
const PLACES = 700;
const OF_ALLOCATIONS = ['allocate', 'edit', 'release', 'fill'] as const;
const OF_NETWORKS = ['domain', 'grow', 'shrink', 'split', 'move', 'restore'] as const;

const anyAllocation = fc.record(
  {
    vm_id: fc.constantFrom('a', 'b', '', ''),
    hostname: fc.constantFrom('db', 'DB', 'db.example.org', 'bär', 'BÄR', 'host-0-9', 'host-1-300.example.org'),
    expires_at: fc.constant(NOW + 60_000),
  },
  { requiredKeys: ['vm_id'] },
);
type Contents = Attributes & { readonly vm_id: string };

/** What happens to a network. Each kind uses the members that it needs. */
export interface Change {
  readonly kind: (typeof OF_ALLOCATIONS | typeof OF_NETWORKS)[number];
  readonly network: number;
  readonly place: number;
  readonly size: number;
  readonly contents: Contents;
}

export const anyChange = fc.record<Change>({
  kind: fc.oneof({ weight: 4, arbitrary: fc.constantFrom(...OF_ALLOCATIONS) }, fc.constantFrom(...OF_NETWORKS)),
  network: fc.nat(11),
  place: fc.nat(PLACES),
  size: fc.constantFrom(1, 1, 1, 5, 200),
  contents: anyAllocation,
});

/** Networks of both families with several parts of a survey each, and all the events that change what a survey has. */
export class ChangingSite {
  readonly #pool: AddressSpace;
  #serial = 0;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
    for (const [index, cidr] of ['10.1.4.0/22', '10.2.0.0/22', '2001:db8:0:1::/64'].entries()) {
      const network = this.#add(`n${index}`, cidr, {});
      for (let n = 0; n < 600; n += 1 + (n % 3)) {
        const lease = index > 0 && { expires_at: NOW + 60_000 };
        this.#allocate(network, BigInt(n), 1, { vm_id: `vm-${index}-${n}`, hostname: `host-${index}-${n}`, ...lease });
      }
    }
  }

  get networks(): Network[] {
    return [...this.#pool.networks].filter(({ id }) => id !== 'default');
  }

  apply({ kind, network: index, place, size, contents }: Change): void {
    const network = this.networks[index % this.networks.length] as Network;
    const { cidr, assignable } = network;
    const first = assignable.space.first + BigInt(place);
    const [lower, upper] = halvesOf(cidr);
    const actions: Record<Change['kind'], () => void> = {
      allocate: () => this.#allocate(network, first, size, contents),
      fill: () => {
        for (let n = 0; n < size; n++) this.#allocate(network, first + BigInt(n), 1, { vm_id: `vm-${this.#serial}` });
      },
      release: () => this.#release(network, first, first + BigInt(size - 1)),
      edit: () => {
        const found = network.within({ first, last: assignable.space.last });
        if (found) {
          this.#pool.apply({ type: 'ip_updated', ...placeOf(network, found), ...contents, vm_id: found.vm_id });
        }
      },
      domain: () => this.#update(network, cidr, place % 2 === 0 ? 'Example.org' : undefined),
      grow: () => this.#grow(network),
      shrink: () => {
        const [kept, lost] = place % 2 === 0 ? [lower, upper] : [upper, lower];
        this.#release(network, lost.base - network.origin, lastAddress(lost) - network.origin);
        this.#update(network, kept, network.settings.meta?.domain);
      },
      split: () => {
        this.#release(network, upper.base - network.origin, upper.base - network.origin);
        this.#reshape([network], [lower, upper], network.vrf);
      },
      move: () => {
        const vrf = network.vrf === 'default' ? 'blue' : 'default';
        if (!this.#pool.overlapping(cidr, vrf)) this.#reshape([network], [cidr], vrf);
      },
      restore: () => {
        const some = [...network.allocations(first)];
        this.#release(network, assignable.space.first, assignable.space.last);
        this.#pool.apply({ type: 'network_removed', network: network.id, cidr: network.cidrText, ...ORIGIN });
        const again = this.#add(network.id, network.cidrText, { ...network.vrfField });
        for (const { offset, vm_id, attributes } of some) {
          this.#allocate(again, offset + network.origin - again.origin, 1, { vm_id, ...attributes });
        }
      },
    };
    if (cidr.prefixLength < BITS[cidr.family] - 3 || (kind !== 'shrink' && kind !== 'split')) actions[kind]();
  }

  #add(network: string, cidr: string, more: { readonly vrf?: string }): Network {
    this.#pool.apply({ type: 'network_added', network, cidr, ...more, ...SETTINGS, ...ORIGIN });
    return this.#pool.network(network);
  }

  /** Replaces whatever is in the way. */
  #allocate(network: Network, offset: bigint, size: number, contents: Contents): void {
    const last = offset + BigInt(size - 1);
    if (last > network.assignable.space.last) return;
    this.#release(network, offset, last);
    const place = placeOf(network, { offset, last, nic: `eth${this.#serial++}` });
    this.#pool.apply({ type: 'ip_allocated', ...place, ...contents });
  }

  #release(network: Network, first: bigint, last: bigint): void {
    for (let old = network.within({ first, last }); old; old = network.within({ first, last })) {
      this.#pool.apply({ type: 'ip_released', ...placeOf(network, old), vm_id: old.vm_id });
    }
  }

  #update({ id }: Network, cidr: Cidr, domain: string | undefined): void {
    const meta = domain !== undefined && { meta: { domain } };
    this.#pool.apply({ type: 'network_updated', network: id, cidr: formatCidr(cidr), ...meta, ...SETTINGS, ...ORIGIN });
  }

  /** Doubles a network, and merges it with those that are in the way. */
  #grow(network: Network): void {
    const { family, base, prefixLength } = network.cidr;
    const bit = 1n << BigInt(BITS[family] - prefixLength);
    const cidr = { family, base: base & ~bit, prefixLength: prefixLength - 1 };
    const all = [...this.#pool.allOverlapping(cidr, network.vrf)];
    if (all.some((each) => each.id === 'default' || !contains(cidr, each.cidr))) return;
    if (all.length === 1) this.#update(network, cidr, network.settings.meta?.domain);
    else this.#reshape([network, ...all.filter((each) => each !== network)], [cidr], network.vrf);
  }

  #reshape(
    [{ id, cidrText }, ...others]: readonly [Network, ...Network[]],
    cidrs: readonly Cidr[],
    to_vrf: string,
  ): void {
    const parts = cidrs.map((cidr, index) => ({
      network: index === 0 ? id : `part-${this.#serial++}`,
      cidr: formatCidr(cidr),
      ...SETTINGS,
    }));
    const merged = others.map((each) => each.id);
    this.#pool.apply({ type: 'networks_reshaped', network: id, cidr: cidrText, merged, parts, to_vrf, ...ORIGIN });
  }
}

function placeOf(network: Network, { offset, last, nic }: Pick<Allocation, 'offset' | 'last' | 'nic'>) {
  const range = last > offset && { end_ip: network.ipAt(last) };
  return { network: network.id, ...network.vrfField, ip: network.ipAt(offset), ...range, nic, ...ORIGIN };
}

function halvesOf({ family, base, prefixLength }: Cidr): [Cidr, Cidr] {
  const lower = { family, base, prefixLength: prefixLength + 1 };
  return [lower, { ...lower, base: lastAddress(lower) + 1n }];
}
