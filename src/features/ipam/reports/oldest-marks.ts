import type { Steps } from '../../../base/collections/steps.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { factMaskOf } from '../../../core/pool/table/record-cursor.ts';

const MARKED = factMaskOf('missing_since');
/** The cost of decoding an allocation, in the units of a scan. */
const DECODE = 50;

/** Finds the oldest mark of a leak in a network. New marks are younger, so the network is read again only when that mark has gone. */
export class OldestMarks {
  readonly #known = new WeakMap<Network, { readonly offset: bigint; readonly since: number }>();

  /** Returns the time of the mark in milliseconds since 1970, or Infinity if there is none. */
  *of(network: Network): Steps<number> {
    const known = this.#known.get(network);
    if (known && network.byOffset(known.offset)?.attributes.missing_since === known.since) return known.since;
    let oldest = { offset: 0n, since: Infinity };
    for (const step of network.scan(({ facts }) => (facts & MARKED) !== 0)) {
      yield typeof step === 'number' ? step : DECODE;
      if (typeof step === 'number') continue;
      const { missing_since: since = Infinity } = step.attributes;
      if (since < oldest.since) oldest = { offset: step.offset, since };
    }
    this.#known.set(network, oldest);
    return oldest.since;
  }
}
