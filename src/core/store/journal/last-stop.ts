import { type FileHandle, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { OpenDoubts } from '../store.ts';
import { listFolder, type Numbered } from './folder.ts';
import { headerOf } from './history/verify.ts';

/*
 * A journal that was cut short, as by a partial copy, looks like one whose last write a crash has interrupted. To tell them apart, a clean
 * stop adds a second line to LOCK:
 *
 *   {"seq":4800,"journals":["5f1c09ab","8d02e6c1"],"doubts":[]}
 *
 *   seq       the number of the last record
 *   journals  the checksums of the headers of the folder's journals
 *   doubts    see `Store.doubts`; release 2.0.0 omits it
 *
 * The note counts only while the newest journal is one of those, so it says nothing about files that a repair, a restore, or a person has
 * put in their place. The next start removes it by signing the lock, which every release does before it appends.
 */

interface Note {
  readonly seq: number;
  readonly journals: readonly unknown[];
  readonly doubts: OpenDoubts;
}

const UNCLEAN = { seq: 0, doubts: 'all' } as const;

/** Notes the last record of a journal that is about to be closed. It never fails, because the data is complete without the note. */
export async function noteStop(lock: FileHandle, dir: string, seq: number, doubts: OpenDoubts): Promise<void> {
  try {
    const { journals } = await listFolder(dir);
    const note: Note = { seq, journals: await Promise.all(journals.map(checksumOf)), doubts };
    await lock.write(`${JSON.stringify(note)}\n`);
  } catch {
    // The disk is full or read-only. The next start treats this stop like a crash.
  }
}

/** Returns what a clean stop has noted about a folder's newest journal, which must reach the record `seq`. Without a note, that is 0. */
export async function lastStopOf(newest: Numbered): Promise<Pick<Note, 'seq' | 'doubts'>> {
  const note = await readNote(dirname(newest.path));
  if (!note) return UNCLEAN;

  const checksum = await checksumOf(newest);
  return checksum !== undefined && note.journals.includes(checksum) ? note : UNCLEAN;
}

/** Describes a journal that ends at record `seq`, before the record `noted` of {@link lastStopOf}. */
export function cutShort(seq: number, noted: number): string {
  return (
    `it ends at record ${seq}, but ippool had written up to record ${noted} when it stopped. ` +
    'If this folder is an incomplete copy, copy the original again'
  );
}

async function readNote(dir: string): Promise<Note | undefined> {
  try {
    const [, line = ''] = (await readFile(join(dir, 'LOCK'), 'utf8')).split('\n');
    const { seq, journals, doubts = [] } = JSON.parse(line) as Omit<Note, 'doubts'> & Partial<Note>;
    if (!Number.isSafeInteger(seq) || !Array.isArray(journals)) return undefined;
    return { seq, journals, doubts: doubts === 'all' ? doubts : [...new Map(doubts)] }; // throws unless they are pairs
  } catch {
    return undefined; // a copy may lack LOCK, and a crash leaves no note or half of one
  }
}

async function checksumOf(journal: Numbered): Promise<string | undefined> {
  const header: { readonly v: number; readonly crc?: string } | undefined = await headerOf(journal);
  return header?.crc;
}
