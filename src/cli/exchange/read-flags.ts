import { IMPORT_FORMATS, type ReadChoices, RESERVE_CHOICES, validated } from '../../importer/columns/choices.ts';
import { DATE_ORDERS } from '../../importer/formats/date.ts';
import type { Flag } from '../parse/flag.ts';
import { flagError, type Input } from '../parse/input.ts';

// The flags that tell an import how to read an ambiguous file: its columns, dates, and VRFs.

export const MAP_FLAG: Flag = {
  name: 'map',
  kind: 'list',
  help: "Meaning of a column as 'HEADING=FIELD', '#3=FIELD', or 'HEADING=ignore'; repeat the flag for more",
};

export const RENAME_VRF_FLAG: Flag = {
  name: 'rename-vrf',
  kind: 'list',
  help: "New name of a VRF as 'OLD=NEW'; repeat the flag for more",
};

export const DATE_FLAGS: readonly Flag[] = [
  {
    name: 'date-order',
    kind: 'text',
    choices: DATE_ORDERS,
    help: `How to read a date such as 03/04/2027: ${DATE_ORDERS.join(', ')}`,
  },
  { name: 'utc-offset', kind: 'text', help: 'Offset of times that have none, such as Z or +01:00' },
];

/** @throws PoolError `usage` */
export function choicesOf(input: Input): ReadChoices {
  return validated({
    format: input.oneOf('format', IMPORT_FORMATS),
    columns: pairsOf(input, 'map', 'HEADING=FIELD').map(([column, field]) => ({
      column,
      // The key of a label keeps its case.
      field: field.replace(/^[^:]*/, (name) => name.toLowerCase()),
    })),
    sheets: [input.flags.sheet ?? []].flat().map(String), // a name may contain commas
    dates: { order: input.oneOf('date-order', DATE_ORDERS), offset: input.text('utc-offset') },
    vrfs: new Map(pairsOf(input, 'rename-vrf', 'OLD=NEW')),
    skipsUnnamed: input.on('skip-unnamed'),
    isStrict: input.switch('strict'),
    reserve: input.oneOf('reserve', RESERVE_CHOICES),
    networks: input.list('add-network'),
  });
}

/** A heading may contain commas and equals signs, so each flag has one pair, which is split at its last `=`. */
function pairsOf(input: Input, flag: string, form: string): (readonly [string, string])[] {
  return [input.flags[flag] ?? []].flat().map((value) => {
    const [, from, to] = /^(.+)=([^=]+)$/s.exec(String(value)) ?? [];
    if (from === undefined || to === undefined) throw flagError(flag, `must be ${form}, not ${String(value)}`);
    return [from.trim(), to.trim()];
  });
}
