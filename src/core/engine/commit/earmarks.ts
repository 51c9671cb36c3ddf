import type { Steps } from '../../../base/collections/steps.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { lastOffsetOf } from '../../pool/events/event-records.ts';
import type { PoolEvent } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';

/** The cost of clearing an earmark; see {@link Steps}. */
const CLEAR = 20;

/** An address or a MAC in a network. */
type Earmarked = readonly [network: Network, offsetOrMac: bigint | string];

/** The addresses and MACs that one decision has chosen. Later decisions skip them until the commit has ended. */
export class Earmarks {
  readonly #pool: AddressSpace;
  readonly #all: Earmarked[] = [];

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  get size(): number {
    return this.#all.length;
  }

  /** Earmarks the addresses that some events allocate, and the MACs that they set where MACs must be unique. */
  add(events: readonly PoolEvent[]): void {
    for (const event of events) {
      if (event.type !== 'ip_allocated' && event.type !== 'ip_updated' && event.type !== 'ip_adopted') continue;
      const network = this.#pool.find(event.network);
      if (!network) continue;

      if (network.settings.unique_mac && event.mac !== undefined && event.vm_id !== '') {
        network.pendingMacs.add(event.mac, event.vm_id);
        this.#all.push([network, event.mac]);
      }

      const offset = event.type === 'ip_allocated' ? network.offsetOf(event.ip) : undefined;
      if (offset === undefined) continue;
      network.freeSpace.earmark(offset, lastOffsetOf(network, event, offset));
      this.#all.push([network, offset]);
    }
  }

  clear(): void {
    for (let last = this.#all.pop(); last; last = this.#all.pop()) clearOne(last);
  }

  *clearStepwise(): Steps {
    for (const each of this.#all.splice(0)) {
      clearOne(each);
      yield CLEAR;
    }
  }
}

function clearOne([network, offsetOrMac]: Earmarked): void {
  if (typeof offsetOrMac === 'bigint') network.freeSpace.clearEarmark(offsetOrMac);
  else network.pendingMacs.remove(offsetOrMac);
}
