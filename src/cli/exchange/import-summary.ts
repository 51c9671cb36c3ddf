import { EXIT_REFUSED } from '../exit.ts';
import { type Output, plural } from '../output/output.ts';
import { oneLine } from '../output/printable.ts';
import type { Listed } from '../output/table.ts';
import { LISTS, type ListName } from './export-file.ts';
import { describePlace, type FileRows } from '../../importer/file-rows.ts';
import type { ImportStop } from '../../importer/import-run.ts';
import type { RowNote, Totals } from '../../importer/totals.ts';

export interface ImportSummary {
  readonly file: string;
  readonly totals: Totals;
  /** Has the rows that were changed or not sent; an export has none. */
  readonly rows?: FileRows;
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
  const { file, totals, rows: source, isDry } = summary;
  const { counts, unchanged } = totals;
  const refused = totals.refused.toSorted(byLine);
  const leftOut = [...(source?.leftOut ?? []), ...totals.leftOut].sort(byLine);
  const gone = new Set(leftOut.map(({ list, line }) => `${list} ${line}`));
  const changed = (source?.changed ?? []).filter(({ list, line }) => !gone.has(`${list} ${line}`)).sort(byLine);
  const placed = <T extends RowNote>(note: T) => ({ ...note, ...source?.placeOf(note.line) });
  const describe = (note: RowNote) => oneLine(`${describePlace(placed(note))}: ${note.reason}`);
  if (out.isJson) {
    const notes = { changed: changed.map(placed), left_out: leftOut.map(placed), refused: refused.map(placed) };
    await out.json({ dry_run: isDry, ...counts, unchanged, ...notes });
  } else if (isDry) await out.list(linesOf(counts, changed, leftOut, refused), ROWS);
  for (const note of refused) out.note(`${file}: ${describe(note)} (${note.code})`);
  if (!out.isJson) {
    for (const note of changed) await out.line(`Changed ${describe(note)}`);
    for (const note of leftOut) await out.line(`Left out ${describe(note)}`);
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

/** Says what an import that stopped partway has done, and how to finish it. */
export function describeStop({ totals, failed }: ImportStop, source?: FileRows): string {
  const { networks = [], ...others } = failed.lines;
  const rows = Object.values(others).flat();
  const lines = (rows.length > 0 ? rows : networks).toSorted((a, b) => a - b);
  const [first, last] = [lines[0], lines.at(-1)].map((line = 1) => describePlace(source?.placeOf(line) ?? { line }));
  return (
    `${sentenceOf(totals, 0, 'Before it stopped, this run imported')}. The request for ${first} to ${last} was not confirmed, ` +
    'and no later one was sent. Run the same command again to import the rest'
  );
}

function byLine(a: RowNote, b: RowNote): number {
  return a.line - b.line;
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
