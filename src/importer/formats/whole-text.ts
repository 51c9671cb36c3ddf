// Provides the whole text of a file for the search in checks/unused-addresses.ts, whatever its reader has understood.

import type { TextFormat } from './format.ts';
import type { InputTable } from './table.ts';

/** A line of a file, or a part of one. */
export interface Passage {
  readonly line: number;
  readonly text: string;
}

/** The comments of each configuration. The first group matches a string, in which no comment can begin. */
const COMMENTS: Readonly<Partial<Record<TextFormat, RegExp>>> = {
  ansible: /("[^"\n]*")|(?<!\S)[#;].*/,
  dhcpd: /("[^"\n]*")|#.*/,
  dnsmasq: /("[^"\n]*")|(?<!\S)#.*/,
  ethers: /("[^"\n]*")|#.*/,
  hosts: /("[^"\n]*")|#.*/,
  hostsfile: /("[^"\n]*")|(?<!\S)#.*/,
  kea: /("[^"\n]*")|(?:#|\/\/).*|\/\*[^]*?(?:\*\/|$)/,
  libvirt: /("[^"<\n]*")|<!--[^]*?(?:-->|$)/,
};

/** Matches a line whose first cell announces a range, such as `DHCP pool`. A lowercase `dhcp` alone is more likely the name of a host. */
const RANGE_LINE = /^\W*(?:(?:\w+ )?(?:DHCP|dhcp[ -]|Dynamic|[Rr]ange)|(?:Pool|Scope|(?:IP|Address) [Pp]ool)(?! \w))/;

/** Matches a row that has only two addresses, followed by such a label. */
const ENDS_FIRST = /^\W*([\da-f.:]{7,39}[ ,;|"]+[\da-f.:]{7,39})[ ,;|"]+DHCP(?: range| pool)?\W*$/i;

/** Removes the comments of a configuration. The lines keep their numbers. */
export function withoutComments(format: TextFormat, text: string): string {
  const comment = COMMENTS[format];
  if (!comment) return text;
  return text.replaceAll(
    new RegExp(comment, 'g'),
    (match, quoted?: string) => quoted ?? match.replaceAll(/[^\n]/g, ''),
  );
}

/** Yields a text without its comments. A passage also ends with each object, because a large JSON file may have only one line. */
export function* passagesOfText(format: TextFormat, content: string): Generator<Passage> {
  let line = 1;
  for (const [text] of withoutComments(format, content).matchAll(/[^\n}]*[\n}]?/g)) {
    yield { line, text: plainTextOf(format, text) };
    if (text.endsWith('\n')) line++;
  }
}

/** Resolves the escapes of Markdown and JSON, which would hide an address or the end of a range. */
function plainTextOf(format: TextFormat, text: string): string {
  // A tab separates cells, so `10.0.1.5`, `-`, and `20` are not a range.
  if (format === 'table') return withEndsJoined(text.replaceAll('\t', '|').replaceAll(/\\(?=[.-])/g, ''));
  return text.replaceAll(/\\(?:u[\da-fA-F]{4}|[nrt/\\])/g, (escape) => JSON.parse(`"${escape}"`) as string);
}

/** Removes the separators from a row such as `DHCP,FIRST,LAST`, which then reads like a sentence. */
function withEndsJoined(cells: string): string {
  const row = cells.replace(ENDS_FIRST, 'DHCP $1');
  return RANGE_LINE.test(row) ? row.replaceAll(/[,;|"]/g, ' ') : row;
}

/** Yields the rows of a workbook's sheets, whose lines are numbered continuously. */
export function* passagesOfSheets(
  sheets: readonly InputTable[],
  isExempt: (sheet: InputTable) => boolean,
): Generator<Passage> {
  let offset = 0;
  for (const sheet of sheets) {
    if (!isExempt(sheet)) {
      yield { line: offset + 1, text: sheet.sheet ?? '' };
      for (const { line, cells } of [...sheet.titles, sheet.header, ...sheet.rows]) {
        yield { line: offset + line, text: withEndsJoined(cells.join('|')) };
      }
    }
    offset += sheet.lines;
  }
}
