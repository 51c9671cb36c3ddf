import { type ColumnChoice, IGNORE, isChoiceOf } from '../input/columns.ts';
import { readCsv } from '../input/csv.ts';
import { isZip, textOf, type Warn } from '../input/decode.ts';
import { fileError, quoted, reading } from '../input/file-error.ts';
import { formatOf, type TextFormat } from '../input/format.ts';
import { textProblemOf } from '../input/other-kinds.ts';
import { readPrintedTable } from '../input/printed-table.ts';
import type { HeadingCounter, Table } from '../input/table.ts';
import { inflect } from '../plural.ts';
import { choiceError } from './choices.ts';
import { ANY_LABEL, checkLabelField, labelKeyOf } from './label-columns.ts';
import { isRvTools } from './rvtools.ts';

// Helpers for all commands that read tables.

export type Content =
  { readonly format: 'workbook'; readonly bytes: Uint8Array } | { readonly format: TextFormat; readonly text: string };

/** Recognizes the format of a file. @throws PoolError `import_refused` */
export function contentOf(bytes: Uint8Array, file: string, warn: Warn): Content {
  if (isZip(bytes)) return { format: 'workbook', bytes };
  return reading(file, () => {
    const text = withoutFence(textOf(bytes, file, warn));
    return { format: formatOf(text), text };
  });
}

/** Removes the code fence from a text that was copied from Markdown. The lines keep their numbers. */
function withoutFence(text: string): string {
  return /^\s*```\w*\n/.test(text) ? text.replaceAll(/^ *```\w* *$/gm, '') : text;
}

/** The sheets of a workbook, or a text as one table. @throws PoolError `import_refused` */
export async function tablesOf(content: Content, file: string, count: HeadingCounter): Promise<Table[]> {
  if (content.format !== 'workbook') return [textTableOf(content.text, file, count)];
  const { readWorkbook } = await import('../input/workbook.ts');
  return readWorkbook(content.bytes, file, count);
}

/** @throws PoolError `import_refused` that names the kind of a text that is not a table */
function textTableOf(text: string, file: string, count: HeadingCounter): Table {
  const table = readPrintedTable(text, file, count) ?? readCsv(text, file, count);
  const { cells } = table.header;
  // A line such as `network:` or `[Network]` is not a header: it belongs to another kind of text, and matches a known heading by chance.
  const hasHeader = count(cells) > 1 || (count(cells) === 1 && !cells.some((cell) => /^[[-]|[:{=]$/.test(cell)));
  const problem = hasHeader ? undefined : textProblemOf(text);
  if (problem !== undefined) throw fileError(file, problem);
  return table;
}

/** The tables that --sheet names, in any case, or else all that are worth reading. @throws PoolError `usage` */
export function chosenSheets(tables: readonly Table[], names: readonly string[]): readonly Table[] {
  const isNamed = ({ sheet }: Table, name: string) => sheet?.toLowerCase() === name.toLowerCase();
  const missing = names.find((name) => !tables.some((table) => isNamed(table, name)));
  if (missing !== undefined) {
    const found = tables.map(({ sheet = '' }) => quoted(sheet)).join(', ');
    throw choiceError('sheet', `names ${quoted(missing)}, which is missing or empty (found: ${found.slice(0, 1000)})`);
  }
  if (names.length > 0) return tables.filter((table) => names.some((name) => isNamed(table, name)));
  return tables.some(isRvTools) ? tables.filter(isRvTools) : tables;
}

/** The name of a table in a message. */
export function nameOf({ sheet }: Table, file: string): string {
  return sheet === undefined ? file : `${file}, sheet ${quoted(sheet)}`;
}

/** @throws PoolError `usage` if --map names a field or a column that does not exist */
export function checkChoices(choices: readonly ColumnChoice[], tables: readonly Table[], fields: readonly string[]) {
  for (const choice of choices) {
    if (fields.includes(ANY_LABEL) && labelKeyOf(choice.field) !== undefined) checkLabelField(choice.field);
    else if (choice.field !== IGNORE && !fields.includes(choice.field))
      throw choiceError('map', `names the unknown field ${choice.field}: use ${fields.join(', ')}, or ${IGNORE}`);
    if (!tables.some(({ header }) => header.cells.some((heading, index) => isChoiceOf(choice, heading, index))))
      throw choiceError(
        'map',
        `names the column ${quoted(choice.column)}, which is missing (${headingsOf(tables[0])})`,
      );
  }
}

/** Lists the headings of a table, for a message about a missing column. */
export function headingsOf(table: Table | undefined): string {
  const headings = table?.header.cells.filter((heading) => heading !== '') ?? [];
  return `found: ${headings.join(', ').slice(0, 200) || 'nothing'}`;
}

/** Warns of the columns that were ignored, and of the rows above the header that were taken for titles. */
export function warnOfUnused({ sheet, titles, remarks = [] }: Table, ignored: readonly string[], warn: Warn): void {
  const where = sheet === undefined ? '' : ` in sheet ${quoted(sheet)}`;
  const lines = titles.map(({ line }) => line).join(', ');
  if (titles.length > 0) warn(`Took ${inflect(titles.length, 'line')} ${lines}${where} for a title above the header`);
  for (const remark of remarks) warn(`Sheet ${quoted(sheet ?? '')}: ${remark}`);
  if (ignored.length > 0) warn(`Ignored unknown columns${where}: ${ignored.join(', ').slice(0, 1000)}`);
}
