import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { PoolError } from '../../errors.ts';
import { readText } from '../file.ts';
import { linesOfItems, readJson } from './json.ts';

// Reads what `ippool export` writes. See service/transfer/export-text.ts for the format.

export const LISTS = ['networks', 'reservations', 'allocations', 'released', 'accounts'] as const;
export type ListName = (typeof LISTS)[number];

export interface ExportRecord {
  readonly list: ListName;
  /** Where it begins, counted from 1. */
  readonly line: number;
  readonly value: unknown;
}

const HEAD = /^\uFEFF?\{\s*"format"\s*:\s*"ippool"\s*,\s*"version"\s*:\s*(\d+)/;
const LIST = /(?:^\]|^\{.*),"(\w+)":\[$/;

/** Whether a text begins like an export, in whatever lines it is written. */
export function isExport(text: string): boolean {
  return HEAD.test(text);
}

/** The records of an export, a line at a time, so that a file of any size needs little RAM. @throws PoolError `usage` */
export async function* recordsOf(file: string): AsyncGenerator<ExportRecord> {
  let line = 0;
  let list: ListName | undefined;
  for await (const text of createInterface({ input: createReadStream(file), crlfDelay: Infinity })) {
    line++;
    if (line === 1 && !LIST.test(text)) {
      yield* recordsOfText(readText(file, 'FILE'), file); // another program has laid out its lines
      return;
    }
    const name = LIST.exec(text)?.[1];
    if (name !== undefined && (line === 1 || text.startsWith(']'))) list = listNamed(name, file);
    else if (text === ']}') return;
    else if (list !== undefined) yield { list, line, value: readJson(text.replace(/,$/, ''), `${file}: line ${line}`) };
  }
  throw new PoolError('usage', `${file} is truncated: export it again`, { field: 'FILE' });
}

/** The same from a text, in whatever lines it is written. @throws PoolError `usage` */
export function* recordsOfText(text: string, file: string): Generator<ExportRecord> {
  const { format: _, version: __, ...lists } = readJson(text, file) as Record<string, unknown>;
  const lines = linesOfItems(text);
  for (const [name, items] of Object.entries(lists)) {
    const list = listNamed(name, file);
    if (!Array.isArray(items)) throw new PoolError('usage', `${file}: ${name} must be a list`, { field: 'FILE' });
    for (const [index, value] of items.entries()) yield { list, line: lines.get(name)?.[index] ?? 1, value };
  }
}

function listNamed(name: string, file: string): ListName {
  const list = LISTS.find((known) => known === name);
  if (list !== undefined) return list;
  throw new PoolError('usage', `${file} contains the unknown list ${name}: import it with a newer version of ippool`, {
    field: 'FILE',
  });
}
