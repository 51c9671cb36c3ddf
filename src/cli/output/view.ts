import type { Flag } from '../parse/flag.ts';
import { type Input } from '../parse/input.ts';
import type { ListLayout, OutputColumn } from './table.ts';

const FORMATS = ['table', 'wide', 'json', 'csv', 'name'] as const;
export type OutputFormat = (typeof FORMATS)[number];

/** How the user wants to see a list. */
export interface ListView {
  readonly format: OutputFormat;
  /** The name of the column to sort by. */
  readonly sort?: string | undefined;
  readonly isReverse?: boolean;
  /** The maximum number of rows, or `Infinity` for all. */
  readonly limit?: number;
}

/** Returns the columns that a list can be sorted by, in any format. */
export function sortColumnsOf<T>({ columns, terminal }: ListLayout<T>): OutputColumn<T>[] {
  const added = terminal?.usual.filter(({ name }) => !columns.some((column) => column.name === name)) ?? [];
  return [...columns, ...added];
}

/** The flags of a command that prints a list with these columns. */
export function viewFlags(columns: readonly Pick<OutputColumn<never>, 'name'>[]): Flag[] {
  return [
    { name: 'output', short: 'o', kind: 'text', choices: FORMATS, help: `Format: ${FORMATS.join(', ')}` },
    {
      name: 'sort',
      kind: 'text',
      choices: columns.map(({ name }) => name),
      help: 'Sort by this column, such as vm_id',
    },
    { name: 'reverse', short: 'r', kind: 'switch', help: 'Reverse the order' },
    { name: 'limit', short: 'l', kind: 'text', help: 'Maximum number of rows' },
    { name: 'watch', short: 'w', kind: 'switch', help: 'Refresh every 2 s; in a pipe, print only changed rows' },
  ];
}

/** Reads the flags of {@link viewFlags}. @param flags the command's flags, which list the columns to sort by @throws PoolError `usage` */
export function viewOf(input: Input, flags: readonly Flag[]): ListView {
  const columns = flags.find(({ name }) => name === 'sort')?.choices ?? [];
  return {
    format: input.on('json') ? 'json' : (input.oneOf('output', FORMATS) ?? 'table'),
    sort: input.oneOf('sort', columns),
    isReverse: input.on('reverse'),
    limit: input.whole('limit', 1, 1_000_000_000) ?? Infinity,
  };
}
