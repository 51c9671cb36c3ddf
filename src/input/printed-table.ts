import { readCsv } from './csv.ts';
import type { HeadingCounter, InputRow, InputTable } from './table.ts';

/** `incus list --format csv` and `lxc list --format csv` print no header. */
const INCUS_ROW = /^[\w-]+,[A-Z]+,(?:(?:"[^"]*"|[^,"\n]*),){2}(?:CONTAINER|VIRTUAL-MACHINE)[^,\n]*,\d+(,.*)?(?:\n|$)/;
const INCUS_HEADER = 'NAME,STATE,IPV4,IPV6,TYPE,SNAPSHOTS';

/** The rule below the header of a table in Markdown, such as `|:--|--:|`. */
const MARKDOWN_RULE = /^(?=.*\|)(?=.*-)[ \t|:+-]+$/m;
/** Stands for an escaped `|` while the cells are split. It is a character for private use. */
const BAR = '\uE000';

/** Reads the output of `incus list`, a table in Markdown, or any table with borders of `+---+`. Returns undefined for any other text. */
export function readPrintedTable(text: string, file: string, count: HeadingCounter): InputTable | undefined {
  if (/^\s*\+-[-+]+\n\|/.test(text)) {
    const borders = /^\+[-+= ]+\+$/gm;
    const table = readCsv(text.replaceAll(borders, ''), file, count);
    // Only a table with borders between its rows can have a row of several lines.
    const hasTallRows = (text.match(borders) ?? []).length > 3 || table.header.cells.includes('IPV4');
    return hasTallRows ? { ...table, rows: joinLines(table.rows) } : table;
  }
  if (isMarkdown(text)) return readMarkdown(text, file, count);
  const incus = INCUS_ROW.exec(text);
  if (!incus) return undefined;
  const table = readCsv(`${INCUS_HEADER}${incus[1] === undefined ? '' : ',LOCATION'}\n${text}`, file, count);
  const moveUp = (row: InputRow): InputRow => ({ ...row, line: row.line - 1 });
  return { ...table, header: moveUp(table.header), rows: Array.from(table.rows, moveUp) };
}

function isMarkdown(text: string): boolean {
  const lines = text.slice(0, 10_000).split('\n');
  return lines.some(
    (line, at) => /^\s*\|.*\|\s*$/.test(line) || (line.includes('|') && lines[at + 1]?.search(MARKDOWN_RULE) === 0),
  );
}

function readMarkdown(text: string, file: string, count: HeadingCounter): InputTable {
  const table = readCsv(text.replaceAll(new RegExp(MARKDOWN_RULE, 'gm'), '').replaceAll('\\|', BAR), file, count);
  const plain = (row: InputRow): InputRow => ({ ...row, cells: row.cells.map(withoutMarks) });
  function* rows() {
    for (const row of table.rows) yield plain(row);
  }
  return { ...table, header: plain(table.header), rows: { [Symbol.iterator]: rows } };
}

/** Removes the Markdown syntax for code, emphasis, and links from a cell. */
function withoutMarks(cell: string): string {
  return cell
    .replaceAll(/\[([^[\]]*)\]\([^()]*\)/g, '$1')
    .replaceAll(/`|\*\*|~~/g, '')
    .replace(/^(\*|__?)(.+)\1$/, '$2')
    .replaceAll(/<br ?\/?>/gi, '\n')
    .replaceAll(/\\(?=[_*])/g, '')
    .replaceAll(BAR, '|')
    .trim();
}

function joinLines(lines: Iterable<InputRow>): InputRow[] {
  const rows: { line: number; cells: readonly string[] }[] = [];
  let previous = 0;
  for (const { line, cells } of lines) {
    const row = rows.at(-1);
    if (row && line === previous + 1 && cells[1] === '')
      row.cells = row.cells.map((cell, index) => (cells[index] ? `${cell}${cell && '\n'}${cells[index]}` : cell));
    else rows.push({ line, cells });
    previous = line;
  }
  return rows;
}
