import type { Client, Network } from '../../client/client.ts';
import { formatRange, normalizeRanges, parseRange, type Range } from '../../net/range.ts';
import type { Step } from './steps.ts';

/*
 * A network refuses every address outside its `ranges`, but existing VMs may have such addresses. Setup then replaces the ranges
 * with pools around them: an address in a pool can be requested, and a new VM gets one outside all pools.
 *
 *     subnet   |.........................................|
 *     pools    [ existing-1 ]               [ existing-2 ]
 *     new VMs                [-- --range --]
 */

const NAME = /^existing-\d+$/;

/** The addresses that new VMs get; empty: the whole network. */
export function rangesForNewVms({ cidr, ranges, pools = [] }: Network): string[] {
  const kept = pools.filter(({ name }) => NAME.test(name)).map(({ range }) => range);
  return ranges.length > 0 || kept.length === 0 ? ranges : gapsBetween(kept, cidr);
}

/** Lets a network record any of its addresses, while new VMs get only those in `ranges`. */
export function keptPoolsStep(client: Client, cidr: string, vrf: string, ranges: readonly string[]): Step {
  const run = async () => {
    const { id, pools = [] } = await client.networks.get(cidr, { vrf });
    const others = pools.filter(({ name }) => !NAME.test(name));
    const kept = gapsBetween([...ranges, ...others.map(({ range }) => range)], cidr).map((range, index) => {
      return { name: `existing-${index + 1}`, range, purpose: 'addresses that new VMs do not get' };
    });
    await client.networks.update(id, { ranges: [], pools: [...others, ...kept] });
  };
  return { text: `Give new VMs only ${ranges.join(', ')}, and keep the rest of ${cidr} for existing addresses`, run };
}

function gapsBetween(texts: readonly string[], cidr: string): string[] {
  const whole = parseRange(cidr);
  if (!whole) return [];
  const gaps: Range[] = [];
  let { first } = whole;
  for (const range of normalizeRanges(texts.flatMap((text) => parseRange(text) ?? []))) {
    gaps.push({ ...whole, first, last: range.first - 1n });
    first = range.last + 1n;
  }
  return [...gaps, { ...whole, first }].filter((gap) => gap.first <= gap.last).map(formatRange);
}
