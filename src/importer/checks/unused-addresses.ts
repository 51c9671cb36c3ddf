// Finds the addresses that a file shows, but that no imported row has. reservations.ts keeps them from VMs.

import { SetMap } from '../../base/collections/set-map.ts';
import { clipSpans, joinSpans, type Span, spanAt } from '../../base/collections/span.ts';
import { isObject } from '../../base/input/json.ts';
import { isRange, type Mention, mentionsIn } from '../formats/mentions.ts';
import { formatAddress } from '../../base/net/address.ts';
import { contains, formatCidr, lastAddress } from '../../base/net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { isForVms, saysDynamic } from '../columns/bands.ts';
import { saysInUse } from '../columns/cells.ts';
import { type PossibleRange, rangesInCells, rangesInText } from '../columns/range-ends.ts';
import { type FileRows, type NetworkOfImport, vrfAndCidrOf } from '../rows/file-rows.ts';
import { requestedRangeOf } from './overlapping-rows.ts';

/** The end of a word that would pass for the first group of the IPv6 address after it, as in `card:fd00::5`. */
const LABEL_END: Readonly<RegExp> = /[g-z][\da-f]{0,8}:(?!:)/gi;

export interface UnusedAddress {
  readonly mention: Mention;
  /** The address, range, or prefix. */
  readonly text: string;
  /** It is undefined for the network of a title, which is not added. */
  readonly network: NetworkOfImport | undefined;
}

type SpansByFamily = Readonly<Record<Range['family'], readonly Span[]>>;

/** The addresses that the rows allocate in one VRF, and the lines of those rows. */
interface VrfImport {
  readonly vrf: unknown;
  readonly spans: SpansByFamily;
  readonly lines: readonly Span[];
}

/**
 * Finds each address and range of a file that is in a known network but is not imported, and each network of a title that is not added.
 * This one search serves all formats.
 */
export function findUnusedAddresses(rows: FileRows, known: readonly NetworkOfImport[]): UnusedAddress[] {
  const { imported, imports, vrfs } = surveyOf(rows, known);
  const seen = new Set([...rows.implied, ...known].map(({ cidr }) => formatCidr(cidr)));
  const ofVms = new Set<string>();
  const found: UnusedAddress[] = [];
  const unimportedIn = vrfs.size > 1 ? vrfSearchOf(rows, known, imports, vrfs) : () => [];

  /** Returns whether the mention is listed. @param isCertain whether its addresses are in use even if they are the whole network */
  const examine = (mention: Mention, isCertain = false) => {
    const text = textOf(mention);
    // A range is found again if one line leaves it to VMs, and another gives it to DHCP.
    if (seen.has(text) && !(saysDynamic(mention.text) && ofVms.delete(text))) return false;
    if (isForVms(mention)) ofVms.add(text);

    const isImported = isCovered(mention.range, imported);
    if (!isImported) seen.add(text);
    const around = isImported ? unimportedIn(mention) : networksAround(mention.range, known, vrfs);
    const networks = around.filter((network) => (isCertain && isRange(mention)) || !describesNetwork(mention, network));
    const listed = !isImported && around.length === 0 && rows.titledNetworks.has(text) ? [undefined] : networks;
    for (const network of listed) found.push({ mention, text, network });
    return listed.length > 0;
  };

  for (const mention of rows.inUse) {
    if (examine(mention, true)) for (const end of spellingsOf(mention)) seen.add(end);
  }

  // A reservation of each end of a range would leave the addresses between them unprotected.
  for (const possible of [...rangesInText(rows.mentions), ...rangesInCells(rows.unreadSettings)]) {
    if (!isInOneNetwork(possible, known) || !examine(possible)) continue;
    for (const end of possible.ends) seen.add(textOf(end));
  }

  // The readers' mentions come before the whole text, because they complete abbreviations such as `.100`.
  for (const mention of rows.mentions.toSorted((a, b) => a.line - b.line)) examine(mention);
  for (const mention of unappliedSettingsOf(rows, known)) examine(mention);
  for (const mention of unaccountedIn(rows)) examine(mention);
  return found;
}

/**
 * An address that a row imports into one VRF may be another device's in a second VRF. Returns a function that finds the networks of such a
 * mention, each only once. A mention belongs to the VRF of the row in its line. In a title or in a row that is left out, it may be of any.
 */
function vrfSearchOf(
  rows: FileRows,
  known: readonly NetworkOfImport[],
  imports: readonly VrfImport[],
  vrfs: ReadonlySet<unknown>,
) {
  const otherLines = new Set(
    [...rows.leftOut, ...rows.invalid, ...rows.mentions, ...rows.inUse].map(({ line }) => line),
  );
  const seen = new Set<string>();

  return (mention: Mention): NetworkOfImport[] => {
    const { line, range } = mention;
    const isImportedBy = ({ spans }: VrfImport) => isCovered(range, spans);
    const ofLine = imports.filter(({ lines }) => spanAt(lines, BigInt(line)));
    // A line of neither kind may be the continuation of the row that imports the address.
    if (ofLine.length > 0 ? ofLine.some(isImportedBy) : !otherLines.has(line)) return [];

    const around = networksAround(range, known, vrfs);
    const isIn = (some: readonly VrfImport[], network: NetworkOfImport) => some.some(({ vrf }) => vrf === network.vrf);
    const importing = imports.filter(isImportedBy);
    if (!around.some((network) => isIn(importing, network))) return [];

    const keyOf = (network: NetworkOfImport) => `${vrfAndCidrOf(network)} ${textOf(mention)}`;
    const networks = around
      .filter((network) => (ofLine.length > 0 ? isIn(ofLine, network) : !isIn(importing, network)))
      .filter((network) => !seen.has(keyOf(network)));
    for (const network of networks) seen.add(keyOf(network));
    return networks;
  };
}

/** Returns the networks that a range overlaps. If they are in several VRFs, those that the file uses are meant. */
function networksAround(
  { family, first, last }: Range,
  known: readonly NetworkOfImport[],
  vrfs: ReadonlySet<unknown>,
): NetworkOfImport[] {
  const overlapping = known.filter(({ cidr, ranges = [] }) => {
    const spans = ranges.length > 0 ? ranges : [{ first: cidr.base, last: lastAddress(cidr) }];
    return cidr.family === family && spans.some((span) => span.first <= last && first <= span.last);
  });
  // A network that both the service and the file have is known twice, and the stored one comes first.
  const keys = overlapping.map(vrfAndCidrOf);
  const distinct = overlapping.filter((network, index) => keys.indexOf(vrfAndCidrOf(network)) === index);
  const meant = distinct.filter(({ vrf }) => vrfs.has(vrf));
  return meant.length > 0 ? meant : distinct;
}

function isInOneNetwork({ ends }: PossibleRange, known: readonly NetworkOfImport[]): boolean {
  return known.some(({ cidr }) =>
    ends.every(({ range }) => contains(cidr, { family: range.family, value: range.first })),
  );
}

/** An import does not change an existing network, so a gateway or an exclusion that the file gives it would protect nothing. */
function* unappliedSettingsOf(
  { networks, wholeText }: FileRows,
  known: readonly NetworkOfImport[],
): Generator<Mention> {
  if (!wholeText) return;
  const stored = new Set(known.filter(({ id }) => id !== undefined).map(vrfAndCidrOf));

  for (const network of known) {
    const { index } = network;
    const row = index !== undefined && stored.has(vrfAndCidrOf(network)) ? networks.at(index) : undefined;
    if (isObject(row)) yield* mentionsIn(networks.lineOf(index ?? 0), JSON.stringify([row.gateway, row.excluded]));
  }
}

/** Searches the whole text, apart from free rows, and from what only describes a network. */
function* unaccountedIn(rows: FileRows): Generator<Mention> {
  const settings = rows.networks.flatMap(({ line, row }) =>
    mentionsIn(line, JSON.stringify([row.cidr, row.gateway, row.ranges, row.excluded, row.pools])),
  );
  const named = new Set(settings.map(({ range }) => formatRange(range)));

  // A range may have its ends in two cells. In any other line, the same address may be that of a device.
  const wholeNetworks = rows.leftOut
    .filter(({ line }) => rows.bareRanges.has(line))
    .flatMap(({ line, reason }) => mentionsIn(line, reason));
  const ends = new Set(
    [...rows.mentions, ...settings, ...wholeNetworks].flatMap((each) =>
      spellingsOf(each).map((text) => `${each.line} ${text}`),
    ),
  );
  const refusedNetworks = new Set(rows.leftOut.filter(({ list }) => list === 'networks').map(({ line }) => line));

  for (const { line, text } of rows.wholeText ?? []) {
    if (rows.skipped.get(line) === 'free') continue;
    for (const mention of mentionsIn(line, text.replaceAll(LABEL_END, '$& '))) {
      const spelling = textOf(mention);
      if (mention.cidr && refusedNetworks.has(line)) continue;
      if (!named.has(formatRange(mention.range)) && !ends.has(`${line} ${spelling}`)) yield mention;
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

/** Whether a mention is the network itself, its usable range, or an address that it never allocates. */
function describesNetwork(
  { range, cidr: prefix, text, label = '' }: Mention,
  { cidr, gateway }: NetworkOfImport,
): boolean {
  const { family, first, last } = range;
  const base = cidr.base;
  const end = lastAddress(cidr);
  if (first === last) {
    const isEnd = end - base > 1n && (first === base || (family === 4 && first === end));
    return isEnd || formatAddress(family, first) === gateway;
  }
  if (prefix) return prefix.prefixLength <= cidr.prefixLength;
  // A usable range omits the network address and the broadcast address, and may omit the gateway.
  return first <= base + 2n && last >= end - 2n && !saysInUse([text, label]);
}

function isCovered({ family, first, last }: Range, spans: SpansByFamily): boolean {
  const [taken] = clipSpans(spans[family], first, last);
  return taken?.first === first && taken.last === last;
}

/** Returns the addresses that the rows allocate, in all and by VRF, and the VRFs of the rows and of the file's networks. */
function surveyOf({ allocations, networks }: FileRows, known: readonly NetworkOfImport[]) {
  const vrfs = new Set<unknown>(networks.flatMap(({ row }) => [row.vrf ?? DEFAULT_VRF]));

  const byName = new SetMap<unknown, NetworkOfImport>();
  for (const network of known) {
    for (const text of [network.id, network.name, formatCidr(network.cidr)]) byName.add(text, network);
  }

  const all: Record<Range['family'], Span[]> = { 4: [], 6: [] };
  const byVrf = new Map<unknown, typeof all & { lines: Span[] }>();
  for (const { line: number, row } of allocations.objects()) {
    const range = requestedRangeOf(row) ?? parseRange(String(row.ip ?? row.ip_address));
    if (range) append(all[range.family], range);

    // A row without a VRF is in that of the network that it names.
    const network = row.network ?? row.network_id ?? row.cidr;
    const ofRow = row.vrf === undefined && network ? byName.get(network) : [{ vrf: row.vrf ?? DEFAULT_VRF }];
    const line = BigInt(number);
    for (const { vrf } of ofRow) {
      vrfs.add(vrf);
      const own = byVrf.get(vrf) ?? { 4: [], 6: [], lines: [] };
      byVrf.set(vrf, own);
      append(own.lines, { first: line, last: line });
      if (range) append(own[range.family], range);
    }
  }

  const joined = (spans: SpansByFamily): SpansByFamily => ({ 4: joinSpans(spans[4]), 6: joinSpans(spans[6]) });
  const imports = [...byVrf].map(([vrf, own]): VrfImport => ({ vrf, spans: joined(own), lines: joinSpans(own.lines) }));
  return { imported: joined(all), imports, vrfs: vrfs.size > 0 ? vrfs : new Set([DEFAULT_VRF]) };
}

/** Joins neighbors at once, so that a large file in the order of its addresses takes little memory. */
function append(spans: Span[], { first, last }: Span): void {
  const previous = spans.at(-1);
  if (previous?.last === first - 1n) spans[spans.length - 1] = { first: previous.first, last };
  else spans.push({ first, last });
}
