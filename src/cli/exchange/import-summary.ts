import { EXIT_REFUSED } from '../exit.ts';
import { type Output, plural } from '../output/output.ts';
import type { Listed } from '../output/table.ts';
import { LISTS, type ListName } from './export-file.ts';
import type { RowNote, Totals } from './totals.ts';

export interface ImportSummary {
  readonly file: string;
  readonly totals: Totals;
  /** Rows that are taken in another form than they have. */
  readonly changed: readonly RowNote[];
  /** Rows that were not sent. */
  readonly leftOut: readonly RowNote[];
  readonly isDry: boolean;
}

/** What becomes of the rows of a list. */
interface Line {
  readonly list: ListName;
  readonly take: number;
  readonly change: number;
  readonly leaveOut: number;
  readonly refuse: number;
}

const ROWS: Listed<Line> = {
  columns: [
    { name: 'list', head: 'Rows', cell: ({ list }) => list, rank: 0 },
    { name: 'take', head: 'Take', cell: ({ take }) => String(take), right: true, rank: 1 },
    { name: 'change', head: 'Change', cell: ({ change }) => String(change), right: true, rank: 2 },
    { name: 'leave_out', head: 'Leave out', cell: ({ leaveOut }) => String(leaveOut), right: true, rank: 3 },
    {
      name: 'refuse',
      head: 'Refuse',
      cell: ({ refuse }) => String(refuse),
      right: true,
      rank: 4,
      color: ({ refuse }) => (refuse > 0 ? 'red' : undefined),
    },
  ],
  nameOf: ({ list }) => list,
  none: 'Nothing to import.',
};

/** Prints what became of a file, or would. Returns the exit code. */
export async function reportImport(out: Output, summary: ImportSummary): Promise<number> {
  const { file, totals, isDry } = summary;
  const { counts, unchanged, refused } = totals;
  const leftOut = [...summary.leftOut, ...totals.leftOut].sort((a, b) => a.line - b.line);
  const isLeftOut = (row: RowNote) => leftOut.some(({ list, line }) => list === row.list && line === row.line);
  const changed = summary.changed.filter((row) => !isLeftOut(row));
  if (out.isJson) await out.json({ dry_run: isDry, ...counts, unchanged, changed, left_out: leftOut, refused });
  else if (isDry) await out.list(linesOf(counts, changed, leftOut, refused), ROWS);
  for (const { line, reason, code } of refused) out.note(`${file}: line ${line}: ${reason} (${code})`);
  if (!out.isJson) {
    for (const { line, reason } of changed) await out.line(`Changed line ${line}: ${reason}`);
    for (const { line, reason } of leftOut) await out.line(`Left out line ${line}: ${reason}`);
  }
  if (refused.length > 0) {
    const rows = `${plural(refused.length, 'row')} refused`;
    const text =
      totals.imported === 0
        ? `Nothing was imported: ${rows}`
        : `The import stopped partway: ${rows}. Correct the file and import it again; rows that are already imported are skipped`;
    out.note(`ippool: ${text}`);
    return EXIT_REFUSED;
  }
  if (!out.isJson) await out.line(sentenceOf(totals, leftOut.length, isDry ? 'Would import' : 'Imported'));
  return 0;
}

function linesOf(counts: Totals['counts'], ...notes: readonly (readonly RowNote[])[]): Line[] {
  const [changed = [], leftOut = [], refused = []] = notes;
  return LISTS.flatMap((list) => {
    const linesIn = (some: readonly RowNote[]) =>
      new Set(some.filter((row) => row.list === list).map(({ line }) => line));
    const [change, leaveOut, refuse] = [linesIn(changed).size, linesIn(leftOut).size, linesIn(refused).size];
    const take = Math.max(counts[list] - change, 0);
    return take + change + leaveOut + refuse === 0 ? [] : [{ list, take, change, leaveOut, refuse }];
  });
}

function sentenceOf({ counts, unchanged }: Totals, leftOut: number, verb: string): string {
  const { networks, reservations, allocations, released, accounts } = counts;
  const parts = [
    plural(networks, 'network'),
    ...(reservations === 0 ? [] : [plural(reservations, 'reservation')]),
    ...(accounts === 0 ? [] : [plural(accounts, 'account')]),
    plural(allocations, 'allocation'),
    ...(released === 0 ? [] : [`${released} cooling or sticky ${released === 1 ? 'address' : 'addresses'}`]),
  ];
  const apart = [
    ...(unchanged === 0 ? [] : [`${unchanged} already there`]),
    ...(leftOut === 0 ? [] : [`${leftOut} left out`]),
  ];
  const last = parts.pop() ?? '';
  const list = parts.length === 0 ? last : `${parts.join(', ')} and ${last}`;
  return `${verb} ${list}${apart.length === 0 ? '' : ` (${apart.join(', ')})`}`;
}
