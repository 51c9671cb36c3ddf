import { type ColumnChoice, IGNORE, isChoiceOf } from '../formats/columns.ts';
import { type OnWideRow, readCsv } from '../formats/csv.ts';
import { decode, isZip } from '../../base/input/decode.ts';
import { fileError, quotedExcerpt, reading, type Warn } from '../../base/input/file-error.ts';
import { type TextFormat, textFormatOf } from '../formats/format.ts';
import { readPrintedTables } from '../formats/printed-table.ts';
import { hasAddress } from '../formats/spelling.ts';
import type { HeadingCounter, InputTable } from '../formats/table.ts';
import { inflect } from '../../base/plural.ts';
import { choiceError } from '../columns/choices.ts';
import { ANY_LABEL, checkLabelField, labelKeyOf } from '../columns/label-columns.ts';
import { isRvTools } from './rvtools.ts';

// Helpers for all commands that read tables.

export type FileContent =
  { readonly format: 'workbook'; readonly bytes: Uint8Array } | { readonly format: TextFormat; readonly text: string };

/** Recognizes the format of a file. @throws PoolError `import_refused` */
export function contentOf(bytes: Uint8Array, file: string): FileContent {
  if (isZip(bytes)) return { format: 'workbook', bytes };
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) {
    throw fileError(file, 'is compressed with gzip: unpack it first, or pass a backup to ippool restore');
  }

  return reading(file, () => {
    const text = withoutFence(decode(bytes, file));
    return { format: textFormatOf(text), text };
  });
}

/** Removes the code fence from a text that was copied from Markdown. The lines keep their numbers. */
function withoutFence(text: string): string {
  return /^\s*```\w*\n/.test(text) ? text.replaceAll(/^ *```\w* *$/gm, '') : text;
}

/** The sheets of a workbook, or the tables of a text. @throws PoolError `import_refused` */
export async function tablesOf(
  content: FileContent,
  file: string,
  count: HeadingCounter,
  onWideRow?: OnWideRow,
): Promise<InputTable[]> {
  if (content.format !== 'workbook') {
    const { text } = content;
    return readPrintedTables(text, file, count, onWideRow) ?? [readCsv(text, file, count, { onWideRow })];
  }

  const { readWorkbook } = await import('../formats/workbook.ts');
  return readWorkbook(content.bytes, file, count);
}

/** The tables that --sheet names, in any case, or else all that are worth reading. @throws PoolError `usage` */
export function chosenSheets(tables: readonly InputTable[], names: readonly string[]): readonly InputTable[] {
  const isNamed = ({ sheet }: InputTable, name: string) => sheet?.toLowerCase() === name.toLowerCase();
  const missing = names.find((name) => !tables.some((table) => isNamed(table, name)));
  if (missing !== undefined) {
    const found = tables.map(({ sheet = '' }) => quotedExcerpt(sheet)).join(', ');
    throw choiceError(
      'sheet',
      `names ${quotedExcerpt(missing)}, which is missing or empty (found: ${found.slice(0, 1000)})`,
    );
  }
  if (names.length > 0) return tables.filter((table) => names.some((name) => isNamed(table, name)));
  return tables.some(isRvTools) ? tables.filter(isRvTools) : tables;
}

/** The name of a table in a message. */
export function tableNameOf({ sheet, header, isOneOfSeveral }: InputTable, file: string): string {
  if (isOneOfSeveral) return `${file}, table at line ${header.line}`;
  return sheet === undefined ? file : `${file}, sheet ${quotedExcerpt(sheet)}`;
}

/** @throws PoolError `usage` if --map names a field or a column that does not exist */
export function checkChoices(
  choices: readonly ColumnChoice[],
  tables: readonly InputTable[],
  fields: readonly string[],
) {
  for (const choice of choices) {
    if (fields.includes(ANY_LABEL) && labelKeyOf(choice.field) !== undefined) {
      checkLabelField(choice.field);
    } else if (choice.field !== IGNORE && !fields.includes(choice.field)) {
      throw choiceError('map', `names the unknown field ${choice.field}: use ${fields.join(', ')}, or ${IGNORE}`);
    }
    if (!tables.some(({ header }) => header.cells.some((heading, index) => isChoiceOf(choice, heading, index)))) {
      throw choiceError(
        'map',
        `names the column ${quotedExcerpt(choice.column)}, which is missing (${headingsOf(tables[0])})`,
      );
    }
  }
}

/** Lists the headings of a table, for a message about a missing column. */
export function headingsOf(table: InputTable | undefined): string {
  const headings = table?.header.cells.filter((heading) => heading !== '') ?? [];
  return `found: ${headings.join(', ').slice(0, 200) || 'nothing'}`;
}

/** Warns of the columns that were ignored, of the rows that were taken for titles, and of the text around the table that has addresses. */
export function warnOfUnused(
  { sheet, prose, titles, remarks = [] }: InputTable,
  ignored: readonly string[],
  warn: Warn,
): void {
  const where = sheet === undefined ? '' : ` in sheet ${quotedExcerpt(sheet)}`;
  const lines = titles.map(({ line }) => line).join(', ');
  if (titles.length > 0) warn(`Took ${inflect(titles.length, 'line')} ${lines}${where} for a title above the header`);
  if (prose) {
    for (const { line, cells } of [...prose.above, ...prose.below]) {
      if (cells.some(hasAddress)) warn(`Ignored line ${line}: it has an address, but is not in a table`);
    }
  }
  for (const remark of remarks) warn(sheet === undefined ? remark : `Sheet ${quotedExcerpt(sheet)}: ${remark}`);
  if (ignored.length > 0) warn(`Ignored unknown columns${where}: ${ignored.join(', ').slice(0, 1000)}`);
}
