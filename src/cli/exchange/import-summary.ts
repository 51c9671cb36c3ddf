import { statSync } from 'node:fs';
import { plural } from '../../base/plural.ts';
import { confirm } from '../input/confirm.ts';
import { EXIT_REFUSED } from '../exit.ts';
import type { Output } from '../output/output.ts';
import { oneLine } from '../output/printable.ts';
import type { ListLayout } from '../output/table.ts';
import { describePlace, type FileRows } from '../../importer/rows/file-rows.ts';
import { NO_STRICT_REMEDY } from '../../importer/columns/choices.ts';
import { describeMissing, withoutRepeats } from '../../importer/checks/missing-networks.ts';
import {
  condenseNotes,
  describeNothing,
  hasInvalid,
  importOutcomeOf,
  importSentenceOf,
  type ListOutcome,
} from '../../importer/requests/outcome.ts';
import type { RowNote, Totals } from '../../importer/requests/totals.ts';

export interface PrintedImport {
  readonly file: string;
  readonly totals: Totals;
  /** The parsed rows, with notes on those that were changed or not sent. Absent if the file is an export of ippool. */
  readonly rows?: FileRows;
  readonly isDry: boolean;
}

const ROWS: ListLayout<ListOutcome> = {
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

/** Offers to add the missing networks. The file must then be read again, which is impossible for a pipe. */
export async function acceptsNetworks(out: Output, file: string, rows: FileRows): Promise<boolean> {
  const missing = describeMissing(rows);
  if (missing === undefined || statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return false;
  return confirm(out, `${missing}. Add ${rows.suggestedNetworks.join(', ')}?`);
}

/** Prints the result of an import or of its dry run. Returns the exit code. */
export async function reportImport(out: Output, summary: PrintedImport): Promise<number> {
  const { file, totals, rows: source, isDry } = summary;
  const { counts, updated, unchanged } = totals;
  const { refused, leftOut, allLeftOut, changed, reserved, lists } = importOutcomeOf(totals, source);
  const placed = <T extends RowNote>(note: T) => ({ ...note, ...source?.placeOf(note.line) });
  const describe = (note: RowNote) => oneLine(`${describePlace(placed(note))}: ${note.reason}`);

  if (out.isJson) {
    const notes = {
      changed: changed.map(placed),
      reserved: reserved.map(placed),
      left_out: allLeftOut.map(placed),
      refused: refused.map(placed),
    };
    await out.json({
      dry_run: isDry,
      ...counts,
      updated: updated.allocations ?? updated.networks ?? 0,
      unchanged,
      ...notes,
    });
  } else if (isDry) {
    await out.list(lists, ROWS);
  }

  for (const note of withoutRepeats(refused, source)) out.note(`${file}: ${describe(note)} (${note.code})`);
  if (!out.isJson) {
    const shown = (notes: readonly RowNote[]) => (out.isForPeople ? condenseNotes(notes) : notes);
    for (const note of shown(changed)) await out.line(`Changed ${describe(note)}`);
    for (const note of shown(withoutRepeats(leftOut, source))) await out.line(`Left out ${describe(note)}`);
    for (const note of reserved) await out.line(`Reserved ${describe(note)}`);
  }
  const missing = source && describeMissing(source);
  if (missing !== undefined) {
    const flag = `--add-network ${source?.suggestedNetworks.join()}`;
    out.warn(`${missing}. Check the prefix lengths, and repeat the import with ${flag}`);
  }

  if (refused.length > 0) {
    const rows = `${plural(refused.length, 'row')} refused`;
    const text =
      totals.imported === 0
        ? `Nothing was imported: ${rows}${source && hasInvalid(refused) ? `. ${NO_STRICT_REMEDY}` : ''}`
        : `The import stopped partway: ${rows}. Correct the file and import it again; rows that are already imported are skipped`;
    out.note(`ippool: ${text}`);
    return EXIT_REFUSED;
  }

  if (!out.isJson) await out.line(importSentenceOf(totals, leftOut.length, isDry ? 'Would import' : 'Imported'));
  const nothing = describeNothing(totals, source);
  if (nothing !== undefined) out.warn(`${file}: ${nothing}`);
  return 0;
}
