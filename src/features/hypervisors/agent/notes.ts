import { Mutex } from 'async-mutex';
import { MAX_NOTE_LENGTH, MAX_NOTES_LENGTH, withoutNames } from '../../../base/short-notes.ts';
import type { NoteKeeper } from '../../../client/hosts.ts';
import type { AgentFolder } from './state-folder.ts';

const MAX_NOTES = 8;
const NOTE = new RegExp(`^[!-~]{1,${MAX_NOTE_LENGTH}}$`);

/**
 * Keeps the service's notes of how far its data had come, with which the agent proves that the data is lost or old.
 *
 * Responses can arrive in any order. So a new note replaces only those that its request has carried, which the service has judged. There
 * are several notes only after concurrent requests.
 */
export class AgentNotes implements NoteKeeper {
  readonly #folder: AgentFolder;
  readonly #connection: string;
  readonly #writing = new Mutex();
  #notes: readonly string[];
  #saved: string;

  /** @param connection identifies the service. The notes of another service would prove a loss that has not happened. */
  constructor(folder: AgentFolder, connection: string) {
    const saved = folder.readNotes();
    this.#folder = folder;
    this.#connection = connection;
    this.#notes = saved?.connection === connection ? usable(saved.notes) : [];
    this.#saved = this.#notes.join(' ');
  }

  get notes(): readonly string[] {
    return this.#notes;
  }

  /** It never throws. A failed write is repeated after the next report. */
  async replace(sent: readonly string[], note: string): Promise<void> {
    if (!NOTE.test(note)) return;
    this.#notes = usable([...this.#notes.filter((each) => each !== note && !sent.includes(each)), note]);
    await this.#writing.runExclusive(() => this.#save()).catch(() => undefined);
  }

  /** Resolves when no write is in progress. */
  idle(): Promise<void> {
    return this.#writing.waitForUnlock();
  }

  async #save(): Promise<void> {
    const notes = this.#notes;
    if (notes.join(' ') === this.#saved) return;
    await this.#folder.writeNotes({ connection: this.#connection, notes });
    this.#saved = notes.join(' ');
  }
}

/** If the notes are too long together, only the last keeps its host names. The service then uses those names for the other notes too. */
function usable(notes: readonly string[]): string[] {
  const fit = (all: readonly string[]) => all.join(' ').length <= MAX_NOTES_LENGTH;
  const valid = notes.filter((note) => NOTE.test(note)).slice(-MAX_NOTES);
  if (fit(valid)) return valid;

  const shortened = valid.map((note, index) => (index < valid.length - 1 ? withoutNames(note) : note));
  while (!fit(shortened)) shortened.shift();
  return shortened;
}
