import { networkWordsOf } from '../../base/remedy.ts';
import { clipSpans, joinSpans, type Span } from '../../base/collections/span.ts';
import { isObject } from '../../base/input/json.ts';
import { type Mention, mentionsIn } from '../formats/mentions.ts';
import { formatAddress } from '../../base/net/address.ts';
import { contains, formatCidr, lastAddress } from '../../base/net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { saysInUse } from '../columns/cells.ts';
import { type PossibleRange, rangesInCells, rangesInText } from '../columns/range-ends.ts';
import type { FileRows, NetworkOfImport } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import { importOutcomeOf } from '../requests/outcome.ts';
import type { Totals } from '../requests/totals.ts';
import { withoutRepeats } from './missing-networks.ts';
import { requestedRangeOf } from './overlapping-rows.ts';

/** An example in an error message, whose addresses are not those of the file. */
const EXAMPLE: Readonly<RegExp> = /such as \S+/g;
/** The end of a word that would pass for the first group of the IPv6 address after it, as in `card:fd00::5`. */
const LABEL_END: Readonly<RegExp> = /[g-z][\da-f]{0,8}:(?!:)/gi;

interface SearchOptions {
  readonly client: ImportClient;
  readonly known: readonly NetworkOfImport[];
  /** The gateways that get a warning of their own. */
  readonly gateways: readonly string[];
}

interface UnusedAddress {
  readonly line: number;
  /** Set if the service has the network. */
  readonly networkId?: string | undefined;
  remedy: string;
}

/**
 * Lists each address and range of a file that is in a known network, but is neither imported nor named in another note, and each network
 * of a title that is not added. This one search serves all formats. It only reports.
 */
export async function listUnusedAddresses(
  rows: FileRows,
  checked: Totals,
  { client, known, gateways }: SearchOptions,
): Promise<void> {
  const imported = importedSpansOf(rows);
  const seen = new Set([...gateways, ...[...rows.implied, ...known].map(({ cidr }) => formatCidr(cidr))]);
  const found = new Map<string, UnusedAddress>();
  const examine = (mention: Mention) => {
    const { family, first, last } = mention.range;
    const [taken] = clipSpans(imported[family], first, last);
    if (taken?.first === first && taken.last === last) return;

    const text = textOf(mention);
    if (seen.has(text)) return;
    seen.add(text);

    const network = known.find(({ cidr }) => cidr.family === family && cidr.base <= last && first <= lastAddress(cidr));
    if (network && !describesNetwork(mention, network)) {
      found.set(text, {
        line: mention.line,
        networkId: network.id,
        remedy: remedyOf(mention, network, taken !== undefined),
      });
    } else if (!network && rows.titledNetworks.has(text)) {
      found.set(text, { line: mention.line, remedy: `if you need this network, run ippool network add ${text}` });
    }
  };

  // A note on each end of a range would leave the addresses between them unprotected.
  for (const possible of [...rangesInText(rows.mentions), ...rangesInCells(rows.unreadSettings)]) {
    if (isInOneNetwork(possible, known)) examine(possible);
    if (!found.has(textOf(possible))) continue;
    for (const end of possible.ends) seen.add(textOf(end));
  }

  // The readers' mentions come before the whole text, because they complete abbreviations such as `.100`.
  for (const mention of rows.mentions.toSorted((a, b) => a.line - b.line)) examine(mention);

  // A refused file loses nothing, and its invalid rows would be listed twice.
  if (checked.refused.length === 0) {
    for (const mention of unaccountedIn(rows, checked)) examine(mention);
  }
  if (found.size === 0) return;

  await nameOwners(found, client);

  const kept = new Set(
    [rows.networks, rows.allocations].flatMap((list) => list.indexes().map((at) => list.lineOf(at))),
  );
  for (const { line } of checked.leftOut) kept.delete(line);
  for (const [text, { line, remedy }] of found) {
    const isInKeptRow = kept.has(line);
    const reason = `${text} is only mentioned${isInKeptRow ? ' (the row itself is kept)' : ''}: ${remedy}`;
    rows.unused.set({ list: 'allocations', line, reason }, { isInKeptRow });
  }
}

function isInOneNetwork({ ends }: PossibleRange, known: readonly NetworkOfImport[]): boolean {
  return known.some(({ cidr }) =>
    ends.every(({ range }) => contains(cidr, { family: range.family, value: range.first })),
  );
}

/** An allocated address cannot be reserved. It is still listed, with its owner, because the file may mean another device. */
async function nameOwners(found: ReadonlyMap<string, UnusedAddress>, client: ImportClient): Promise<void> {
  if (![...found.values()].some(({ networkId }) => networkId !== undefined)) return;

  for await (const { ip, network_id, vm_id, hostname } of client.allocations.list({})) {
    const unused = found.get(ip);
    if (unused?.networkId !== network_id) continue;
    const owner = vm_id ?? hostname;
    unused.remedy = `it is already allocated${owner && ` to ${owner}`}, so check that the file means the same device`;
  }
}

/** Searches the whole text, apart from free rows, the networks' own ranges, and the addresses that a printed note names. */
function* unaccountedIn(rows: FileRows, checked: Totals): Generator<Mention> {
  const { changed, leftOut } = importOutcomeOf(checked, rows);
  const notes = [...changed, ...withoutRepeats(leftOut, rows)];
  const named = new Set(
    notes.flatMap(({ line, reason }) => mentionsIn(line, reason.replaceAll(EXAMPLE, '')).flatMap(spellingsOf)),
  );

  const settings = rows.networks.indexes().flatMap((index) => {
    const row = rows.networks.at(index);
    const text = isObject(row) ? JSON.stringify([row.gateway, row.ranges, row.excluded, row.pools]) : '';
    return mentionsIn(rows.networks.lineOf(index), text);
  });
  for (const setting of settings) named.add(textOf(setting));

  // A range may have its ends in two cells. In any other line, the same address may be that of a device.
  const ends = new Set(
    [...rows.mentions, ...settings].flatMap((each) => spellingsOf(each).map((text) => `${each.line} ${text}`)),
  );

  for (const { line, text } of rows.wholeText ?? []) {
    if (rows.skipped.get(line) === 'free') continue;
    for (const mention of mentionsIn(line, text.replaceAll(LABEL_END, '$& '))) {
      const spelling = textOf(mention);
      if (!named.has(spelling) && !ends.has(`${line} ${spelling}`)) yield mention;
    }
  }
}

/** Returns the text of a mention, and the ends of a range that is not a prefix. */
function spellingsOf(mention: Mention): string[] {
  const text = textOf(mention);
  return [text, ...text.split('-')];
}

function textOf({ range, cidr }: Mention): string {
  return cidr && range.first !== range.last ? formatCidr(cidr) : formatRange(range);
}

function remedyOf(mention: Mention, { cidr, vrf, gateway }: NetworkOfImport, isPartlyImported: boolean): string {
  const text = textOf(mention);
  const where = networkWordsOf(formatCidr(cidr), vrf === DEFAULT_VRF ? undefined : String(vrf));
  if (mention.gateway && !gateway) {
    return `if it is the gateway, set it with ippool network update ${where} --gateway ${text}`;
  }

  const reserve = `run ippool reservation add ${text} --network ${where}`;
  if ('ends' in mention) return `if only its ends are in use, reserve those; if the whole range is, ${reserve}`;
  return `${isPartlyImported ? 'if VMs must not get its other addresses' : 'if it is in use and not yet recorded'}, ${reserve}`;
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
  const spans: Record<Range['family'], { first: bigint; last: bigint }[]> = { 4: [], 6: [] };
  for (const index of allocations.indexes()) {
    const row = allocations.at(index);
    const range = requestedRangeOf(row) ?? (isObject(row) ? parseRange(String(row.ip ?? row.ip_address)) : undefined);
    if (!range) continue;

    // Join neighbors at once, so that a large file in the order of its addresses takes little memory.
    const previous = spans[range.family].at(-1);
    if (previous?.last === range.first - 1n) previous.last = range.last;
    else spans[range.family].push({ first: range.first, last: range.last });
  }
  return { 4: joinSpans(spans[4]), 6: joinSpans(spans[6]) };
}
