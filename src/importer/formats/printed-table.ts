import { type OnWideRow, readCsv } from './csv.ts';
import { isMarkdown, readMarkdown } from './markdown.ts';
import type { HeadingCounter, InputRow, InputTable } from './table.ts';

/** `incus list --format csv` and `lxc list --format csv` print no header. */
const INCUS_ROW = /^[\w-]+,[A-Z]+,(?:(?:"[^"]*"|[^,"\n]*),){2}(?:CONTAINER|VIRTUAL-MACHINE)[^,\n]*,\d+(,.*)?(?:\n|$)/;
const INCUS_HEADER = 'NAME,STATE,IPV4,IPV6,TYPE,SNAPSHOTS';

/** Reads the output of `incus list`, a page in Markdown, or any table with borders of `+---+`. Returns undefined for any other text. */
export function readPrintedTables(
  text: string,
  file: string,
  count: HeadingCounter,
  onWideRow?: OnWideRow,
): InputTable[] | undefined {
  if (/^\s*\+-[-+]+\n\|/.test(text)) {
    const borders = /^\+[-+= ]+\+$/gm;
    const table = readCsv(text.replaceAll(borders, ''), file, count, { onWideRow });
    // Only a table with borders between its rows can have a row of several lines.
    const hasTallRows = (text.match(borders) ?? []).length > 3 || table.header.cells.includes('IPV4');
    return [hasTallRows ? { ...table, rows: joinLines(table.rows) } : table];
  }
  if (isMarkdown(text)) return readMarkdown(text, file, count, onWideRow);
  const incus = INCUS_ROW.exec(text);
  if (!incus) return undefined;
  const table = readCsv(`${INCUS_HEADER}${incus[1] === undefined ? '' : ',LOCATION'}\n${text}`, file, count);
  const moveUp = (row: InputRow): InputRow => ({ ...row, line: row.line - 1 });
  return [{ ...table, header: moveUp(table.header), rows: Array.from(table.rows, moveUp) }];
}

function joinLines(lines: Iterable<InputRow>): InputRow[] {
  const rows: { line: number; cells: readonly string[] }[] = [];
  let previous = 0;
  for (const { line, cells } of lines) {
    const row = rows.at(-1);
    if (row && line === previous + 1 && cells[1] === '') {
      row.cells = row.cells.map((cell, index) => (cells[index] ? `${cell}${cell && '\n'}${cells[index]}` : cell));
    } else {
      rows.push({ line, cells });
    }
    previous = line;
  }
  return rows;
}
