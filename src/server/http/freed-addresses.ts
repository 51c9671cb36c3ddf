// Warns of the addresses that any VM can get after a request has replaced a network's list, or a whole network.
import type { Context } from 'koa';
import { limitWarnings, WARNING_LIMITS } from '../../api/values/warning-limits.ts';
import { abbreviateNames } from '../../base/abbreviate.ts';
import { clipSpans } from '../../base/collections/span.ts';
import { lastAddress } from '../../base/net/cidr.ts';
import { formatRange, type Range } from '../../base/net/range.ts';
import { command } from '../../core/engine/wording/remedy.ts';
import { parseStoredRanges, subtractRanges } from '../../core/pool/decide/exclusions.ts';
import type { NetworkSpec } from '../../core/pool/decide/network.ts';
import { announcedBy } from '../../core/pool/network/metadata.ts';
import type { NetworkSettings } from '../../core/pool/network/network-settings.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { ReplacedNetwork } from '../../features/ipam/transfer/restore-networks.ts';
import { addWarnings } from './warning.ts';

/** The headers of a response may take only a few KiB. */
const MAX_ADVISED_RANGES = 6;

const REPLACES = 'because the new list replaces the old one';

/** The lists, besides `excluded`, that keep an address from other VMs. */
const PROTECTING_LISTS = ['dns_servers', 'ntp_servers', 'routes', 'fixed_macs'] as const;

/**
 * An empty list, like the removal of a single item, is deliberate, and causes no warning.
 *
 * @param after may be the preview of a dry run, which has no allocations
 * @param stored the network with its allocations
 */
export function warnOfFreed(
  ctx: Context,
  change: NetworkSpec,
  before: NetworkSettings,
  after: Network,
  stored: Network,
): void {
  if (change.excluded?.length) {
    const freed = freedIn(after, parseStoredRanges(before.excluded), parseStoredRanges(after.settings.excluded));
    if (freed.length > 0) {
      addWarnings(ctx, `${after.cidrText} no longer excludes ${abbreviateNames(freed)}, ${REPLACES}`);
    }
  }

  const isFree = (ip: string) => {
    const offset = after.offsetOf(ip);
    const inStored = stored.offsetOf(ip);
    if (offset === undefined || after.assignable.unassignableAt(offset) !== undefined) return false;
    return (
      after.settings.meta?.fixed_macs?.[ip] === undefined && (inStored === undefined || !stored.byOffset(inStored))
    );
  };
  const replaced = PROTECTING_LISTS.filter((field) => change.meta?.[field] && after.settings.meta?.[field]);
  const former = Object.fromEntries(replaced.map((field) => [field, before.meta?.[field]]));
  const freed = [...new Set([...announcedBy(former), ...Object.keys(former.fixed_macs ?? {})])].filter(isFree);
  if (freed.length > 0) addWarnings(ctx, `${after.cidrText}: Any VM can get ${abbreviateNames(freed)}, ${REPLACES}`);
}

/** An export's network replaces a network that has never been used, although its exclusions and tokens may have been set up already. */
export function warnOfReplacedNetworks(ctx: Context, replaced: readonly ReplacedNetwork[]): void {
  const texts = replaced.flatMap(({ former, successor, wasGranted }) => {
    const cause = `The import replaces the unused network ${former.cidrText}`;
    const freed = freedIn(successor, withheldIn(former), withheldIn(successor));
    const remedy = 'create the tokens again, or repeat ippool tenant set with --network';
    return [
      ...(freed.length > 0
        ? [`${cause}, so any VM can get ${abbreviateNames(freed)}. ${exclusionRemedy(successor, freed)}`]
        : []),
      ...(wasGranted && successor.id !== former.id
        ? [`${cause}, so the tokens or tenants that are limited to it lose it: ${remedy}`]
        : []),
    ];
  });
  const describeRest = (rest: number) => `Further warnings about replaced networks: ${rest}`;
  addWarnings(ctx, ...limitWarnings(texts, WARNING_LIMITS.losses, describeRest));
}

function exclusionRemedy({ id }: Network, ranges: readonly string[]): string {
  const list = ranges.length <= MAX_ADVISED_RANGES ? ranges.join() : 'RANGES';
  return `To keep them from VMs after the import, run: ${command('network update', id, '--exclude', list)}`;
}

/** Returns the addresses that are excluded, or outside the network's ranges. */
function withheldIn({ cidr, settings }: Network): Range[] {
  const whole = { family: cidr.family, first: cidr.base, last: lastAddress(cidr) };
  const outside = settings.ranges ? subtractRanges([whole], parseStoredRanges(settings.ranges)) : [];
  return [...outside, ...parseStoredRanges(settings.excluded)];
}

/** Returns the ranges of a network that are in `before` but not in `after`. */
function freedIn({ cidr }: Network, before: readonly Range[], after: readonly Range[]): string[] {
  const freed = [...clipSpans(subtractRanges(before, after), cidr.base, lastAddress(cidr))];
  return freed.map((span) => formatRange({ ...span, family: cidr.family }));
}
