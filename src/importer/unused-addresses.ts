import { networkWordsOf } from '../base/remedy.ts';
import { clipSpans, joinSpans, type Span } from '../collections/span.ts';
import { isObject } from '../input/json.ts';
import type { Mention } from '../input/mentions.ts';
import { formatAddress } from '../net/address.ts';
import { contains, formatCidr, lastAddress } from '../net/cidr.ts';
import { formatRange, parseRange, type Range } from '../net/range.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import { saysInUse } from './cells.ts';
import type { FileRows, NetworkOfImport } from './file-rows.ts';
import { requestedRangeOf } from './overlapping-rows.ts';

/**
 * Lists each address and range that a file mentions outside of its rows, if it is in a known network and so could go to a VM. This one
 * check serves all formats: their readers only collect `rows.mentions`.
 *
 * @param gateways the gateways that get a warning of their own
 */
export function listUnusedAddresses(
  rows: FileRows,
  known: readonly NetworkOfImport[],
  gateways: readonly string[],
): void {
  const imported = importedSpansOf(rows);
  const seen = new Set([...gateways, ...rows.implied.map(({ cidr }) => formatCidr(cidr))]);
  for (const mention of rows.mentions.toSorted((a, b) => a.line - b.line)) {
    const { family, first, last } = mention.range;
    const text = mention.cidr && first !== last ? formatCidr(mention.cidr) : formatRange(mention.range);
    if (seen.has(text)) continue;
    seen.add(text);
    const network = known.find(({ cidr }) => [first, last].some((value) => contains(cidr, { family, value })));
    if (!network || describesNetwork(mention, network)) continue;
    const [taken] = clipSpans(imported[family], first, last);
    if (taken?.first === first && taken.last === last) continue;
    const vrf = network.vrf === DEFAULT_VRF ? undefined : String(network.vrf);
    const where = networkWordsOf(formatCidr(network.cidr), vrf);
    // A reservation cannot include an allocation, but an exclusion can.
    const remedy = taken
      ? `if VMs must not get its other addresses, add it to the list in ippool network update ${where} --exclude LIST`
      : `if it is in use and not yet recorded, run ippool reservation add ${text} --network ${where}`;
    rows.add('allocations', mention.line, { skipped: `${text} is only mentioned: ${remedy}` });
  }
}

/** Whether a mention is the network itself, its usable range, or an address that it never allocates. */
function describesNetwork({ range, cidr: prefix, text }: Mention, { cidr, gateway }: NetworkOfImport): boolean {
  const { family, first, last } = range;
  const [base, end] = [cidr.base, lastAddress(cidr)];
  if (first === last) return first === base || first === end || formatAddress(family, first) === gateway;
  if (prefix) return prefix.prefixLength <= cidr.prefixLength;
  // A usable range omits the network address and the broadcast address, and may omit the gateway.
  return first <= base + 2n && last >= end - 2n && !saysInUse([text]);
}

function importedSpansOf({ allocations }: FileRows): Record<Range['family'], Span[]> {
  const ranges = allocations.indexes().flatMap((index) => {
    const row = allocations.at(index);
    return requestedRangeOf(row) ?? (isObject(row) ? parseRange(String(row.ip)) : undefined) ?? [];
  });
  const spansOf = (wanted: Range['family']) => joinSpans(ranges.filter(({ family }) => family === wanted));
  return { 4: spansOf(4), 6: spansOf(6) };
}
