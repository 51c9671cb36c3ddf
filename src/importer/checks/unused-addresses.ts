import { networkWordsOf } from '../../base/remedy.ts';
import { clipSpans, joinSpans, type Span } from '../../base/collections/span.ts';
import { isObject } from '../../base/input/json.ts';
import type { Mention } from '../formats/mentions.ts';
import { formatAddress } from '../../base/net/address.ts';
import { formatCidr, lastAddress } from '../../base/net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { saysInUse } from '../columns/cells.ts';
import type { FileRows, NetworkOfImport } from '../rows/file-rows.ts';
import { requestedRangeOf } from './overlapping-rows.ts';

/**
 * Lists what a file mentions outside of its rows: each address and range that is in a known network, and so could go to a VM, and each
 * network of a title that is not added. This one check serves all formats: their readers only collect `rows.mentions`.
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
  const remedyOf = (mention: Mention, text: string): string | undefined => {
    const { family, first, last } = mention.range;
    const network = known.find(({ cidr }) => cidr.family === family && cidr.base <= last && first <= lastAddress(cidr));
    if (!network) {
      return rows.titledNetworks.has(text) ? `if you need this network, run ippool network add ${text}` : undefined;
    }
    const [taken] = clipSpans(imported[family], first, last);
    if (describesNetwork(mention, network) || (taken?.first === first && taken.last === last)) return undefined;
    const where = networkWordsOf(
      formatCidr(network.cidr),
      network.vrf === DEFAULT_VRF ? undefined : String(network.vrf),
    );
    if (mention.gateway && !network.gateway) {
      return `if it is the gateway, set it with ippool network update ${where} --gateway ${text}`;
    }
    const condition = taken ? 'if VMs must not get its other addresses' : 'if it is in use and not yet recorded';
    return `${condition}, run ippool reservation add ${text} --network ${where}`;
  };
  for (const mention of rows.mentions.toSorted((a, b) => a.line - b.line)) {
    const { line, range, cidr } = mention;
    const text = cidr && range.first !== range.last ? formatCidr(cidr) : formatRange(range);
    const remedy = seen.has(text) ? undefined : remedyOf(mention, text);
    seen.add(text);
    if (remedy !== undefined) rows.add('allocations', line, { skipped: `${text} is only mentioned: ${remedy}` });
  }
}

/** Whether a mention is the network itself, its usable range, or an address that it never allocates. */
function describesNetwork({ range, cidr: prefix, text }: Mention, { cidr, gateway }: NetworkOfImport): boolean {
  const { family, first, last } = range;
  const base = cidr.base;
  const end = lastAddress(cidr);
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
