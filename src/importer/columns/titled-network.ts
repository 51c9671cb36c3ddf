// Finds the networks that the text around a table describes, and the other addresses that it mentions.

import { isRange, type Mention, mentionsIn } from '../formats/mentions.ts';
import { addressIn, networkIn, prefixLengthIn } from '../formats/spelling.ts';
import { filledCellsOf, type InputRow, type InputTable } from '../formats/table.ts';
import { formatAddress } from '../../base/net/address.ts';
import { type Cidr, formatCidr, overlaps } from '../../base/net/cidr.ts';
import { endsBelowDynamic, saysDynamic } from './bands.ts';
import type { ImpliedNetwork } from '../rows/file-rows.ts';
import { routerInside } from '../formats/hosts/static-hosts.ts';

/** A network of a title. It is added only if it contains the address of a row. */
export type TitledNetwork = Pick<ImpliedNetwork, 'cidr' | 'gateway' | 'isTentative'>;

const CIDR = /(?<![\w.:])(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f]{1,4}:[\da-f:]{1,38}) ?\/ ?[\d.]{0,14}\d/i;
/** Matches a CIDR in the name of a sheet, such as `10.0.1.0_24`. Such a name cannot contain a slash. */
const SHEET_CIDR = /(\d+\.\d+\.\d+\.0*\d+)[ _-]+(\d\d?)$/;
/** Matches a heading in Markdown, or a line such as `Subnet: 10.0.1.0/24`. */
const HEADING = /^#|^[-* ]*(?:ipv[46] )?(?:subnet|network|cidr)\b/i;
/** A shorter prefix in passing is more likely a site's whole address space, or the source in a firewall rule. */
const SHORTEST_PREFIX = { 4: 20, 6: 64 } as const;
/** Only this many networks are compared, the nearest first. */
const MAX_NETWORKS = 200;
/** Matches the words that introduce several clauses, as in `DHCP pools: laptops …, VMs …`. */
const LEAD_IN = /^\D*?: \p{L}+ /u;
/** Matches the end of a clause about a range, as in `VMs 10.0.1.50-99, DHCP …` and `10.0.1.50-99 (VMs), …`. */
const CLAUSE_END = /(?<=\d[^,;]{0,40})[,;.](?= \W*\p{L})|(?<=\)),/u;

/**
 * Returns the networks that the rows above a header or the name of a sheet describe: `Office (10.0.1.0/24)`, or rows such as
 * `Network, 10.0.1.0`, `Netmask, 255.255.255.0`, and `Gateway, 10.0.1.1`. They do not overlap, and the nearest heading has precedence.
 *
 * @param earlier the networks of the text above earlier tables
 */
export function titledNetworksOf(
  titles: readonly InputRow[],
  sheet = '',
  earlier: readonly TitledNetwork[] = [],
): TitledNetwork[] {
  const lines = titles.map(textOf);
  const text = lines.join('\n');
  const after = (label: string) =>
    Array.from(
      text.matchAll(new RegExp(String.raw`(?:${label})(?: address)?[ :=]{1,5}([\da-f.:/]*[\da-f:])`, 'gi')),
      ([, value = '']) => value,
    );
  const listed = distinct(lines.flatMap(cidrsIn));
  const unlisted = [
    `${after('network|subnet')[0]}/${prefixLengthIn(after('mask')[0] ?? '')}`,
    SHEET_CIDR.exec(sheet)?.slice(1).join('/') ?? '',
  ].flatMap((each) => networkIn(each) ?? []);
  const all = listed.length > 0 ? listed : unlisted.slice(0, 1);
  const gateways = after('gateway|router|\\bgw').flatMap((each) => addressIn(each) ?? []);
  const own = (all.length > 1 ? chosenAmong(lines) : all).map((cidr) => ({
    cidr,
    gateway: routerInside(cidr, gateways),
    isTentative: all.length > 1,
  }));
  const inherited = earlier.filter(({ cidr }) => isNarrow(cidr) && !own.some((each) => overlaps(each.cidr, cidr)));
  return [...own, ...inherited.map((each) => ({ ...each, isTentative: true }))].slice(0, MAX_NETWORKS);
}

/** Chooses among several CIDRs: those of the nearest heading, and the others unless they overlap. */
function chosenAmong(lines: readonly string[]): Cidr[] {
  // A CIDR after a word such as `DHCP` is a part of a network.
  const networksIn = (line: string) => cidrsIn(line.replace(/\b(?:dhcp|pool|reserved)\b.*/i, ''));
  const headed = ([4, 6] as const).flatMap((family) => {
    const ofFamily = (line = '') => distinct(networksIn(line).filter((cidr) => cidr.family === family));
    const last = lines.findLastIndex((line) => ofFamily(line).length > 0);
    const cidrs = ofFamily(lines.slice(0, last + 1).findLast((line) => HEADING.test(line)));
    return cidrs.length === 1 ? cidrs : [];
  });
  const others = distinct(lines.toReversed().flatMap(networksIn))
    .filter((cidr) => isNarrow(cidr) && !headed.some((each) => overlaps(each, cidr)))
    .slice(0, MAX_NETWORKS);
  return [...headed, ...others.filter((cidr) => !others.some((each) => each !== cidr && overlaps(each, cidr)))];
}

/**
 * Returns the addresses and ranges in rows of text. An abbreviation such as `.100` belongs to the last network above it.
 *
 * @param earlier the networks of the text above these rows
 * @param isDynamic whether the heading above these rows is about DHCP
 */
export function mentionsOf(rows: readonly InputRow[], earlier: readonly TitledNetwork[], isDynamic = false): Mention[] {
  let networks = earlier.slice(0, 1).map(({ cidr }) => cidr);
  return rows.flatMap((row) => {
    // The tabs tell isForVms where a cell ends.
    let text = filledCellsOf(row).join('\t');
    const named = cidrsIn(text).filter(({ family }) => family === 4);
    if (named.length > 0) networks = named;
    const [only, other] = networks;
    if (only?.family === 4 && only.prefixLength >= 24 && !other) {
      const octets = formatAddress(4, only.base).replace(/\.\d+$/, '');
      text = text.replaceAll(/(?<![\w.]|\d\s?\W\s?)(?=\.\d{1,3}\b)|(?<=, )(?=\.\d{1,3}\b)/g, octets);
    }

    isDynamic = endsBelowDynamic([row], isDynamic);
    return withLabels(mentionsIn(row.line, text), text, isDynamic || saysDynamic(LEAD_IN.exec(text)?.[0] ?? ''));
  });
}

/** Labels each mention with its line, or with its clause if the line has several ranges. */
function withLabels(mentions: readonly Mention[], text: string, isDynamic: boolean): Mention[] {
  const clauses = mentions.filter(isRange).length > 1 ? text.split(CLAUSE_END) : [];
  const labels = clauses.flatMap((clause) => mentionsIn(0, clause).map(() => clause));
  return mentions.map((mention, at) => ({ ...mention, label: isDynamic ? 'DHCP' : (labels[at] ?? text) }));
}

/** Returns all rows of a table that is skipped. A cell under a heading such as `Gateway` or `DHCP` gets that heading, as in a sentence. */
export function withCellsLabeled({ header, rows }: InputTable): InputRow[] {
  const listsRoutes = header.cells.some((heading) => /^(?:destination|target|(?:static )?route)\b/i.test(heading));
  const labels = header.cells.map((heading) =>
    !listsRoutes && /gateway|^(?:gw|router)\b|dhcp|dynamic|vms? range/i.test(heading) ? `; ${heading}: ` : '',
  );
  const labeled = (cell: string, at: number) => cell && `${labels[at] ?? ''}${cell}`;
  return [header, ...Array.from(rows, (row) => ({ ...row, cells: row.cells.map(labeled) }))];
}

/** Says why a title between rows is left out. */
export function whyTitle(network: TitledNetwork | undefined): string {
  return network ? `it is the heading of the network ${formatCidr(network.cidr)}` : 'it is a heading';
}

function textOf(row: InputRow): string {
  return filledCellsOf(row).join(' ');
}

function cidrsIn(text: string): Cidr[] {
  return (text.match(new RegExp(CIDR, 'gi')) ?? []).flatMap((each) => networkIn(each) ?? []);
}

function distinct(cidrs: readonly Cidr[]): Cidr[] {
  return [...new Map(cidrs.map((cidr) => [formatCidr(cidr), cidr])).values()];
}

function isNarrow({ family, prefixLength }: Cidr): boolean {
  return prefixLength >= SHORTEST_PREFIX[family];
}
