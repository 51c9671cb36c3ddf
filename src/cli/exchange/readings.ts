import { PoolError } from '../../base/errors.ts';
import type { TableLayout } from '../../importer/columns/layout.ts';
import { type ColumnChoice, columnTitleOf } from '../../importer/formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import type { InputTable } from '../../importer/formats/table.ts';
import { commandLine } from '../advice/command-line.ts';
import type { Output } from '../output/output.ts';
import { oneLine } from '../output/printable.ts';
import type { Input } from '../parse/input.ts';

/** Shows how the columns of a table are read, but only on a terminal. */
export function showLayout(out: Output, { sheet }: InputTable, { columns }: TableLayout): void {
  if (out.isJson || out.stdout.isTTY !== true) return;
  const read = columns.flatMap((column) =>
    column.field === undefined ? [] : `${quotedExcerpt(columnTitleOf(column))} as ${column.field}`,
  );
  out.note(oneLine(`Reading ${sheet === undefined ? '' : `sheet ${quotedExcerpt(sheet)}: `}${read.join(', ')}`));
}

/** Returns the user's import command with additional --map flags. The value of --token is masked. */
export function commandWith(input: Input, choices: readonly ColumnChoice[]): string {
  const added = choices.flatMap(({ column, field }) => ['--map', `${column}=${field}`]);
  return commandLine('import', input, added);
}

/**
 * Prints the error for a table that can be read in several ways. Unlike other errors, it needs several lines. Rethrows any other error, and
 * with --json, this one too.
 */
export function printAmbiguity(out: Output, error: unknown): void {
  if (out.isJson || !(error instanceof PoolError) || error.details.readings === undefined) throw error;
  for (const line of `ippool: ${error.message}`.split('\n')) {
    out.note(line.startsWith(' ') ? `  ${oneLine(line.trim())}` : oneLine(line));
  }
}
