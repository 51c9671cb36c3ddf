import { PoolError } from '../../base/errors.ts';
import { linesOfItems } from '../../base/input/json.ts';

// Reads the output of `ippool export`. See features/ipam/transfer/export-text.ts for the format.

export const LISTS = ['networks', 'reservations', 'allocations', 'released', 'accounts'] as const;
export type ListName = (typeof LISTS)[number];

export interface ExportRecord {
  readonly list: ListName;
  /** The line on which the record begins, counted from 1. */
  readonly line: number;
  readonly value: unknown;
}

/**
 * The records of a parsed export, whatever its layout and the order of its members.
 *
 * @param text the JSON text that the export was parsed from
 * @throws PoolError `usage`
 */
export function* recordsOfDocument(
  { format, version, ...lists }: Readonly<Record<string, unknown>>,
  text: string,
  file: string,
): Generator<ExportRecord> {
  if (version !== 1) {
    throw new PoolError(
      'usage',
      `${file} is not an export of version 1: import it with the version of ippool that wrote it`,
      { field: 'FILE' },
    );
  }
  const lines = linesOfItems(text);
  for (const [name, items] of Object.entries(lists)) {
    const list = listNamed(name, file);
    if (!Array.isArray(items)) throw new PoolError('usage', `${file}: ${name} must be a list`, { field: 'FILE' });
    for (const [index, value] of items.entries()) yield { list, line: lines.get(name)?.[index] ?? 1, value };
  }
}

/** @throws PoolError `usage` */
export function listNamed(name: string, file: string): ListName {
  const list = LISTS.find((known) => known === name);
  if (list !== undefined) return list;
  throw new PoolError('usage', `${file} contains the unknown list ${name}: import it with a newer version of ippool`, {
    field: 'FILE',
  });
}
