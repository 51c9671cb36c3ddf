// An export's network replaces a network that has never been used, although its exclusions and tokens may have been set up already.
import { abbreviateNames } from '../../base/abbreviate.ts';
import { clipSpans, joinSpans, type Span, subtractSpans } from '../../base/collections/span.ts';
import { lastAddress } from '../../base/net/cidr.ts';
import { formatRange, parseRange } from '../../base/net/range.ts';
import { command } from '../../core/engine/wording/remedy.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { ReplacedNetwork } from '../../features/ipam/transfer/restore-networks.ts';
import { excludedRangesOf, type Loss } from './losses.ts';

export function lostByImport({ former, successor, wasGranted }: ReplacedNetwork): Loss[] {
  const { id, cidr } = successor;
  const cause = `The import replaces the unused network ${former.cidrText}`;
  const losses: Loss[] = [];

  const withheld = [...clipSpans(withheldIn(former), cidr.base, lastAddress(cidr))];
  const freed = subtractSpans(withheld, withheldIn(successor));
  if (freed.length > 0) {
    const textsOf = (spans: readonly Span[]) => spans.map((span) => formatRange({ ...span, family: cidr.family }));
    const excluded = joinSpans([...freed, ...excludedRangesOf(successor.settings)]);
    losses.push({
      warning: `${cause}, so any VM can get ${abbreviateNames(textsOf(freed))}`,
      undo: [command('network update', id, '--exclude', textsOf(excluded).join())],
    });
  }

  if (wasGranted && id !== former.id) {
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
