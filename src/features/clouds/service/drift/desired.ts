import type { DesiredAllocation, DesiredBlock, DesiredState } from '../../../observed/desired.ts';
import { type Address, BITS } from '../../../../base/net/address.ts';
import type { Cidr } from '../../../../base/net/cidr.ts';
import { parseRange } from '../../../../base/net/range.ts';
import type { Allocation } from '../../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../../core/pool/address-space.ts';
import type { Block } from '../../../../core/pool/tree/tree.ts';

/** Presents the pool as the desired state of a diff. It copies nothing, and does not filter by scope. */
export class DesiredPool implements DesiredState {
  readonly #pool: AddressSpace;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  find(id: string): Block | undefined {
    return this.#pool.find(id) ?? this.#pool.tree.find(id);
  }

  networks(): Iterable<Network> {
    return this.#pool.networks;
  }

  findExact(kind: Block['kind'], cidr: Cidr, vrf: string): Block | undefined {
    if (kind === 'container') return this.#pool.tree.at(cidr, vrf);
    const network = this.#pool.overlapping(cidr, vrf);
    return network?.cidr.prefixLength === cidr.prefixLength ? network : undefined;
  }

  findConflict(kind: Block['kind'], cidr: Cidr, vrf: string): Block | undefined {
    const network = this.#pool.overlapping(cidr, vrf);
    if (kind === 'network') return network ?? this.#pool.tree.within(cidr, vrf);
    return network && network.cidr.prefixLength < cidr.prefixLength ? network : undefined;
  }

  findNetworkAt({ family, value }: Address, vrf: string): Network | undefined {
    return this.#pool.overlapping({ family, base: value, prefixLength: BITS[family] }, vrf);
  }

  findAllocation({ id }: DesiredBlock, { value }: Address): DesiredAllocation | undefined {
    const network = this.#pool.find(id);
    const allocation = network?.byOffset(value - network.origin);
    return network && allocation && toDesired(network, allocation);
  }

  *allocations({ id }: DesiredBlock): Iterable<DesiredAllocation> {
    const network = this.#pool.find(id);
    if (network) for (const allocation of network.allocations()) yield toDesired(network, allocation);
  }

  isFree({ id }: DesiredBlock, { value }: Address): boolean {
    const network = this.#pool.find(id);
    return network?.free.has(value - network.origin) ?? false;
  }

  isExcluded({ id }: DesiredBlock, { value }: Address): boolean {
    const ranges = this.#pool.find(id)?.settings.excluded.flatMap((text) => parseRange(text) ?? []) ?? [];
    return ranges.some(({ first, last }) => first <= value && value <= last);
  }
}

function toDesired(network: Network, { offset, last, vm_id, allocated_at, attributes }: Allocation): DesiredAllocation {
  const { hostname, mac, host, floating = false } = attributes;
  return { ip: network.ipAt(offset), vm_id, hostname, mac, host, isShared: floating || last !== offset, allocated_at };
}
