// An export's network replaces a network that has never been used, although its exclusions and tokens may have been set up already.
import { joinSpans, type Span, subtractSpans } from '../../base/collections/span.ts';
import { lastAddress } from '../../base/net/cidr.ts';
import { parseRange } from '../../base/net/range.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { ReplacedNetwork } from '../../features/ipam/transfer/restore-networks.ts';
import { excludedRangesOf, type Loss, lostSpans } from './losses.ts';

export function lostByImport({ former, successor, wasGranted }: ReplacedNetwork): Loss[] {
  const cause = `The import replaces the unused network ${former.cidrText}`;
  const freed = subtractSpans(withheldIn(former), withheldIn(successor));
  const losses = lostSpans(successor, freed, (addresses) => `${cause}, so any VM can get ${addresses}`);

  if (wasGranted && successor.id !== former.id) {
    const remedy = 'create the tokens again, or repeat ippool tenant set';
    losses.push({ warning: `${cause}, so the tokens or tenants that are limited to it lose it: ${remedy}`, undo: [] });
  }
  return losses;
}

/** Returns the addresses that are excluded, or outside the network's ranges. */
function withheldIn({ cidr, settings }: Network): Span[] {
  const ranges = joinSpans((settings.ranges ?? []).flatMap((text) => parseRange(text) ?? []));
  const outside = ranges.length === 0 ? [] : subtractSpans([{ first: cidr.base, last: lastAddress(cidr) }], ranges);
  return joinSpans([...outside, ...excludedRangesOf(settings)]);
}
