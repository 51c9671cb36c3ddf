import { inflect, plural } from '../../base/plural.ts';
import { LISTS, type ListName } from '../rows/export-records.ts';
import { describePlace, type FileRows } from '../rows/file-rows.ts';
import type { ImportStop } from './import-run.ts';
import type { RefusedRow, RowNote, Totals } from './totals.ts';

/** More similar notes than this are shown as one. */
const MAX_SIMILAR_NOTES = 3;

/** The rows of a list by their outcome. Those that are stored already and stay as they are do not count. */
export interface ListOutcome {
  readonly list: ListName;
  /** Added as they are. */
  readonly take: number;
  /** Added with a note, or changing something that is stored. */
  readonly change: number;
  readonly leaveOut: number;
  readonly refuse: number;
}

/** The outcome of importing a file. The rows are in the order of their lines. */
export interface ImportOutcome {
  readonly lists: readonly ListOutcome[];
  readonly changed: readonly RowNote[];
  readonly leftOut: readonly RowNote[];
  /** The addresses that are in use but not imported, and that are therefore reserved. */
  readonly reserved: readonly RowNote[];
  /** For programs: `leftOut`, and the rows without data, such as totals. */
  readonly allLeftOut: readonly RowNote[];
  readonly refused: readonly RefusedRow[];
}

/** @param source provides the rows that were changed or not sent; undefined for an export */
export function importOutcomeOf(totals: Totals, source: FileRows | undefined): ImportOutcome {
  const refused = totals.refused.toSorted(byLine);
  const skipped = [...(source?.leftOut ?? []), ...totals.leftOut];
  const gone = new Set([...skipped, ...(source?.unsafe ?? [])].map(({ list, line }) => `${list} ${line}`));
  const changed = (source?.changed ?? []).filter(({ list, line }) => !gone.has(`${list} ${line}`)).sort(byLine);
  const added = changed.filter(({ list, line }) => list !== 'allocations' || !source?.existing.has(line));

  const allLeftOut = [...skipped, ...(source?.unused.keys() ?? [])].sort(byLine);
  // A note on a total or a repeated header would tell the user nothing.
  const leftOut = allLeftOut.filter((note) => source?.skipped.get(note.line) !== 'layout' || source.unused.has(note));
  const wholeLines = leftOut.filter((note) => !source?.unused.get(note)?.isInKeptRow);
  const reserved = source?.reserved.toSorted(byLine) ?? [];
  return { lists: linesOf(totals, added, wholeLines, refused), changed, leftOut, reserved, allLeftOut, refused };
}

/** Whether leaving out invalid rows would help. A reservation is refused only because it needs a decision. */
export function hasInvalid(refused: readonly RefusedRow[]): boolean {
  return refused.some(({ list }) => list !== 'reservations');
}

/** Keeps only the first of many notes that are equal, apart from a NIC's name. `more` counts the others. */
export function condenseNotes(notes: readonly RowNote[]): (RowNote & { readonly more?: number })[] {
  const kindOf = ({ reason }: RowNote) => reason.replace(/the NIC "[^"]*"/, 'the NIC');
  const counts = new Map<string, number>();
  for (const kind of notes.map(kindOf)) counts.set(kind, (counts.get(kind) ?? 0) + 1);

  return notes.flatMap((note) => {
    const count = counts.get(kindOf(note));
    if (count === undefined) return [];
    if (count <= MAX_SIMILAR_NOTES) return note;

    counts.delete(kindOf(note));
    return { ...note, more: count - 1 };
  });
}

/** Says what an import that stopped partway has done, and how to finish it. */
export function describeStop({ totals, failed }: ImportStop, source?: FileRows): string {
  const { networks = [], ...others } = failed.lines;
  const rows = Object.values(others).flat();
  const lines = (rows.length > 0 ? rows : networks).toSorted((a, b) => a - b);
  const [first, last] = [lines[0], lines.at(-1)].map((line = 1) => describePlace(source?.placeOf(line) ?? { line }));
  return (
    `${importSentenceOf(totals, 0, 'Before it stopped, this run imported')}. The request for ${first} to ${last} was not confirmed, ` +
    'and no later one was sent. Run the same command again to import the rest'
  );
}

/** The warning for a file of which nothing is imported, refused, or already there; undefined for any other file. */
export function describeNothing(totals: Totals, source: FileRows | undefined): string | undefined {
  const { counts, unchanged, refused } = totals;
  // Do not warn for an export, which may be empty. Do not warn if the file implies a network either: an implied network that already exists
  // is not sent, so the service has not counted it.
  if (!source || source.implied.length > 0 || unchanged + refused.length > 0) return undefined;
  if (Object.values(counts).some((count) => count > 0)) return undefined;

  const { leftOut } = importOutcomeOf(totals, source);
  const remedy = leftOut.length > 0 ? 'See why each row is left out' : 'Check that this is the right file';
  return `Nothing is imported: no row was understood as a network, or as an address in use in a known network. ${remedy}`;
}

function byLine(a: RowNote, b: RowNote): number {
  return a.line - b.line;
}

function linesOf({ counts, blocked, updated }: Totals, ...notes: readonly (readonly RowNote[])[]): ListOutcome[] {
  const [added = [], leftOut = [], refused = []] = notes;
  return LISTS.flatMap((list) => {
    const linesIn = (some: readonly RowNote[]) =>
      new Set(some.filter((row) => row.list === list).map(({ line }) => line));
    const noted = linesIn(added).size;
    const leaveOut = linesIn(leftOut).size;
    const refuse = linesIn(refused).size;
    // The service has the last word, because a network with a note may exist already.
    const good = counts[list] + (blocked[list] ?? 0);
    const change = Math.min(noted + (updated[list] ?? 0), good);
    const take = Math.max(good - change, 0);
    return take + change + leaveOut + refuse === 0 ? [] : [{ list, take, change, leaveOut, refuse }];
  });
}

/** Returns a summary such as `Imported 1 network and 2 allocations (1 left out)`. */
export function importSentenceOf({ counts, unchanged }: Totals, leftOut: number, verb: string): string {
  const { networks, reservations, allocations, released, accounts } = counts;
  const parts = [
    plural(networks, 'network'),
    ...(reservations === 0 ? [] : [plural(reservations, 'reservation')]),
    ...(accounts === 0 ? [] : [plural(accounts, 'account')]),
    plural(allocations, 'allocation'),
    ...(released === 0 ? [] : [`${released} cooling or sticky ${inflect(released, 'address', 'addresses')}`]),
  ];
  const apart = [
    ...(unchanged === 0 ? [] : [`${unchanged} already there`]),
    ...(leftOut === 0 ? [] : [`${leftOut} left out`]),
  ];
  const last = parts.pop() ?? '';
  const list = parts.length === 0 ? last : `${parts.join(', ')} and ${last}`;
  return `${verb} ${list}${apart.length === 0 ? '' : ` (${apart.join(', ')})`}`;
}
