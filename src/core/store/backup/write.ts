import { mapStepwise } from '../../../base/collections/steps.ts';
import { nextSlice, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Delivered } from '../delivered.ts';
import type { ReducersSnapshot } from '../reducers.ts';
import { seal } from '../journal/codec/format.ts';
import { type BackupHead, headLine } from './format.ts';

/** What a backup contains. */
export interface BackupSource extends Omit<BackupHead, 'families'> {
  /** The state at the position. */
  readonly snapshot: ReducersSnapshot;
  /** Every commit, oldest first; those after the position are left out. Undefined: the backup has no history. */
  readonly history: AsyncIterable<Delivered> | undefined;
}

/** A line ends once it has this many characters, because encoding it blocks other requests. Events and commits are never split. */
const CHARACTERS = 32 * 1024;
/** The cost of encoding one event, in time-slicer steps. */
const ENCODE = 8;

/** Generates the lines of a backup lazily, and lets other requests run between lines. */
export async function* backupLines({ snapshot, history, ...head }: BackupSource): AsyncGenerator<string> {
  let chain = 0;
  const line = (open: string): string => {
    const sealed = seal(open, chain);
    chain = sealed.crc;
    return sealed.line;
  };

  yield line(open(headLine({ ...head, families: snapshot.families })));
  try {
    const state = new List('state');
    for (const event of snapshot.events) {
      state.add(JSON.stringify(event), 1);
      if (!state.isFull) continue;
      yield line(state.take());
      await nextSlice();
    }
    if (!state.isEmpty) yield line(state.take());

    const past = new List('history');
    for await (const { position, events } of history ?? []) {
      if (position > head.position) break;
      const texts = await new TimeSlicer().run(mapStepwise(events, ENCODE, (event) => JSON.stringify(event)));
      past.add(`[${JSON.stringify(position)},[${texts.join()}]]`, events.length);
      if (!past.isFull) continue;
      yield line(past.take());
      await nextSlice();
    }
    if (!past.isEmpty) yield line(past.take());

    yield line(open({ end: { state: state.count, history: past.count } }));
  } catch (error) {
    // Send the reason in a last line, because breaking the connection would not tell the reader why the backup failed.
    yield line(open({ failed: error instanceof Error ? error.message : String(error) }));
  }
}

/** Collects items for a line. */
class List {
  readonly #name: string;
  #texts: string[] = [];
  #length = 0;
  /** The number of events added so far, across all lines. */
  count = 0;

  constructor(name: string) {
    this.#name = name;
  }

  get isFull(): boolean {
    return this.#length >= CHARACTERS;
  }

  get isEmpty(): boolean {
    return this.#texts.length === 0;
  }

  add(text: string, events: number): void {
    this.#texts.push(text);
    this.#length += text.length;
    this.count += events;
  }

  /** Returns the collected line without its closing brace, ready for {@link seal}, and starts a new line. */
  take(): string {
    const text = `{"${this.#name}":[${this.#texts.join()}]`;
    this.#texts = [];
    this.#length = 0;
    return text;
  }
}

function open(value: object): string {
  return JSON.stringify(value).slice(0, -1);
}
