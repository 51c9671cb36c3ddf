import { countLines, type OnWideRow, readCsv } from './csv.ts';
import { addressIn, hasAddress } from './spelling.ts';
import {
  HEADER_WITHIN,
  type HeadingCounter,
  type InputRow,
  inputRowOf,
  type InputTable,
  isSettingRow,
} from './table.ts';

/** The rule below the header of a table, such as `|:--|--:|`. */
const RULE = /^(?=.*\|)(?=.*-)[ \t|:+-]+$/;
const BORDERED_ROW = /^\s*\|.*\|\s*$/;
/** Stands for an escaped `|` while the cells are split. It is a character for private use. */
const BAR = '\uE000';

/** The indexes of a table's first line, and of the line after its last row. */
interface Extent {
  readonly start: number;
  end: number;
}

export function isMarkdown(text: string): boolean {
  const lines = text.slice(0, 10_000).split('\n');
  return lines.some((line, at) => BORDERED_ROW.test(line) || isAboveRule(lines, at));
}

/** Reads each table of a page. The text above a table may name its network, so a table of settings counts as text. */
export function readMarkdown(text: string, file: string, count: HeadingCounter, onWideRow?: OnWideRow): InputTable[] {
  countLines(text, file);
  const lines = text.replaceAll('\\|', BAR).split('\n');
  const textRows = (start: number, end?: number): InputRow[] =>
    lines
      .slice(start, end)
      .flatMap((line, at) => inputRowOf(start + at + 1, line.replaceAll(/[`*]/g, '').split('|')) ?? []);

  const hasSettings = ({ start, end }: Extent): boolean => {
    const rows = textRows(start, Math.min(end, start + HEADER_WITHIN));
    // The label of a setting, such as `Network`, may be a known heading by chance.
    const isHeader = (row: InputRow, at: number) => count(row.cells) > (at > 0 && isSettingRow(row) ? 1 : 0);
    const addressed = rows.filter(({ cells }) => cells.some(hasAddress));
    const settings = addressed.filter(isSettingRow);
    if (rows.some(isHeader) || settings.length === 0) return false;
    // A list of devices may have a row `Router` too, but no row with a subnet.
    return settings.length === addressed.length || settings.some(({ cells }) => !cells.some(hasHostAddress));
  };

  const extents = extentsOf(lines);
  const tables = extents.filter((extent) => !hasSettings(extent));
  return (tables.length > 0 ? tables : extents).map(({ start, end }, index, all) => {
    const body = lines.slice(start, end).map((line) => (RULE.test(line) ? '' : line));
    const found = readCsv(body.join('\n'), file, count, { firstLine: start + 1, onWideRow });
    // The header is the row above the rule. A converted spreadsheet has its title there, though, and its header among the rows.
    const isMistaken = isAboveRule(lines, start) && found.header.line > start + 1 && !isHeaderOfRows(found, count);
    const table = isMistaken
      ? readCsv(['sep=|', ...body].join('\n'), file, () => 0, { firstLine: start, onWideRow })
      : found;

    function* rows(): Generator<InputRow> {
      for (const row of table.rows) yield plainRow(row);
    }
    return {
      ...table,
      isOneOfSeveral: all.length > 1,
      prose: { above: textRows(all[index - 1]?.end ?? 0, start), below: all[index + 1] ? [] : textRows(end) },
      header: plainRow(table.header),
      rows: { [Symbol.iterator]: rows },
    };
  });
}

/** Whether a header has only known headings, or an address below the heading of an address or a network. */
function isHeaderOfRows({ header: { cells: headings }, rows }: InputTable, count: HeadingCounter): boolean {
  const filled = headings.filter((heading) => heading !== '').length;
  if (count(headings) === filled) return true;
  const isPlace = headings.map(
    (_, column) => count(headings.map((heading, at) => (at === column ? heading : '?'))) > 0,
  );
  for (const { cells } of rows) if (cells.some((cell, at) => isPlace[at] && hasAddress(cell))) return true;
  return false;
}

function extentsOf(lines: readonly string[]): Extent[] {
  // Without a rule, the text may be a CSV file whose separator is `|`.
  if (!lines.some((_, at) => isAboveRule(lines, at))) return [{ start: 0, end: lines.length }];
  const extents: Extent[] = [];
  for (const [at, line] of lines.entries()) {
    if (!line.includes('|')) continue;
    const last = extents.at(-1);
    if (!last) {
      if (BORDERED_ROW.test(line) || isAboveRule(lines, at)) extents.push({ start: at, end: at + 1 });
    } else if (last.end < at && isAboveRule(lines, at) && !hasHostAddress(line)) {
      extents.push({ start: at, end: at + 1 });
    }
    // After a gap, a line continues the table only if it looks like a row, unlike a command with a pipe.
    else if (last.end === at || BORDERED_ROW.test(line) || line.split('|').some((cell) => addressIn(cell.trim()))) {
      last.end = at + 1;
    }
  }
  return extents;
}

/** Whether a text has an address other than in a CIDR, with which a title or a header may name its network. */
function hasHostAddress(text: string): boolean {
  return hasAddress(text.slice(0, 1000).replaceAll(/[\da-f.:]+\/\d+/gi, ''));
}

function isAboveRule(lines: readonly string[], at: number): boolean {
  return lines[at]?.includes('|') === true && RULE.test(lines[at + 1] ?? '');
}

function plainRow(row: InputRow): InputRow {
  return { ...row, cells: row.cells.map(withoutMarks) };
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
