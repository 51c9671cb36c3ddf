import type { ClaimedState } from '../../claim.ts';
import { findById } from '../allocation/allocation-id.ts';
import { findSameMac } from '../decide/mac.ts';
import type { Owner } from '../events/events.ts';
import type { AddressSpace } from '../address-space.ts';
import { storedOwner } from '../owner/normalize.ts';

/** The namespaces of `own` claims: a network's owners, a network's MACs, stored allocation IDs, and network IDs. */
export const OWNERS = 'owner/';
export const MACS = 'mac/';
export const IDS = 'id';
export const NETWORKS_KEY = 'network';

/** Answers the queries that are needed to test claims against the address space. */
export class ClaimedPool implements ClaimedState {
  readonly #pool: AddressSpace;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  allocatedIn(id: string, first: bigint, last: bigint) {
    const network = this.#pool.find(id);
    if (!network) return null;
    const { origin } = network;
    const found = network.within({ first: first - origin, last: last - origin });
    return found && { first: origin + found.offset, last: origin + found.last };
  }

  isOwned(space: string, key: string): boolean {
    if (space === NETWORKS_KEY) return this.#pool.find(key) !== undefined;
    if (space === IDS) return findById(this.#pool, key) !== undefined;
    if (space.startsWith(MACS)) {
      const [mac, vm_id = ''] = key.split('\0');
      const network = this.#pool.find(space.slice(MACS.length));
      return !network || findSameMac(network, { mac, vm_id }) !== undefined;
    }
    const network = space.startsWith(OWNERS) ? this.#pool.find(space.slice(OWNERS.length)) : undefined;
    return !network || network.byOwner(storedOwner(network, ownerOfKey(key))) !== undefined;
  }

  leftOf(): undefined {
    return undefined;
  }
}

/** Parses an owner key; this reverses `ownerKey` in {@link ../allocation/allocation.ts}. */
function ownerOfKey(text: string): Owner {
  const [vm_id = '', second = ''] = text.split('\0');
  return vm_id === '' ? { vm_id, nic: '', key: second } : { vm_id, nic: second };
}
