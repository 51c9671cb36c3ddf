import { hex32 } from '../../../../base/net/hex.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { FolderContents, Numbered } from '../folder.ts';
import { type JournalHeader, missingRecords, unseal } from '../codec/format.ts';
import { readFileLines } from '../codec/lines.ts';
import { scanJournal } from '../scan.ts';

/** Reports the place and the kind of damage in a history segment. */
type Note = (file: string, offset: number, rule: string, what: string) => void;

/**
 * Checks that each segment of the history is complete and continues the previous segment, and returns the number of records. The server
 * does not need the segments to start, so their damage is reported only as a note.
 */
export async function verifyHistory({ segments, journals }: FolderContents, note: Note): Promise<number> {
  let records = 0;
  let before: { seq: number; crc: number } | undefined;
  const continues = (file: string, { base, prev }: JournalHeader) => {
    // Only the CRC chain must match: a repair that accepts a loss skips record numbers, but continues the chain.
    if (!before || prev === hex32(before.crc)) return;
    if (base > before.seq) note(file, 0, 'history', missingRecords(before.seq + 1, base, ' of the history'));
    else note(file, 0, 'history', 'it does not continue the history before it');
  };

  for (const { path, name, seq } of segments) {
    try {
      let original: JournalHeader['end'];
      const end = await scanJournal(path, seq, {
        header: (header) => {
          if (header.base !== seq) {
            note(name, 0, 'history', `its header says that it begins after record ${header.base}`);
          }
          continues(name, header);
          original = header.end;
        },
        commit: (commit) => {
          records += commit.length;
          return undefined;
        },
        damage: ({ offset, what }) => note(name, offset, 'history', what),
      });
      if (end.length !== end.end) note(name, end.end, 'history', 'its end cannot be read');
      before = original?.seq === end.seq ? { seq: end.seq, crc: Number.parseInt(original.crc, 16) } : end;
    } catch (error) {
      note(name, 0, 'history', error instanceof PoolError ? error.message : `it cannot be read: ${String(error)}`);
      before = undefined;
    }
  }

  const next = journals[0];
  const header = next && before && (await headerOf(next));
  if (header) continues(next.name, header);
  return records;
}

/** Reads a journal's header without checking it, because it is verified elsewhere. Returns undefined if it cannot be parsed. */
export async function headerOf({ path }: Numbered): Promise<JournalHeader | undefined> {
  for await (const { bytes } of readFileLines(path)) {
    return unseal(bytes)?.value as unknown as JournalHeader | undefined;
  }
  return undefined;
}
