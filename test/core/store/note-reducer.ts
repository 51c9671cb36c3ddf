import type { ClaimedState, Requirements } from '../../../src/core/claim.ts';
import type { DomainEvent, Reducer, OfflineReducer } from '../../../src/core/store/reducers.ts';

/** A note under a key; a later note under the same key is refused unless the first is removed. */
export interface NoteEvent extends DomainEvent {
  readonly type: 'note_added' | 'note_removed';
  readonly key: string;
  readonly text: string;
}

export function noted(key: string, text: string, facts: Partial<DomainEvent> = {}): NoteEvent {
  return { at: 1000, ...facts, type: 'note_added', key, text };
}

/** A second event family for tests: the smallest that has a state. */
export class NoteReducer implements Reducer<NoteEvent>, OfflineReducer<NoteEvent> {
  readonly name: string;
  readonly types: readonly NoteEvent['type'][];
  readonly notes = new Map<string, string>();

  constructor(name = 'notes', types: readonly string[] = ['note_added', 'note_removed']) {
    this.name = name;
    this.types = types as readonly NoteEvent['type'][];
  }

  get offline(): OfflineReducer<NoteEvent> {
    return this;
  }

  violation({ type, key }: NoteEvent): string | undefined {
    if (type === 'note_added') return this.notes.has(key) ? `note ${key} exists` : undefined;
    return this.notes.has(key) ? undefined : `note ${key} does not exist`;
  }

  apply({ type, key, text }: NoteEvent): void {
    if (type === 'note_added') this.notes.set(key, text);
    else this.notes.delete(key);
  }

  snapshot(): Iterable<NoteEvent> {
    return [...this.notes].map(([key, text]) => noted(key, text));
  }

  requirementsOf(events: readonly NoteEvent[]): Requirements {
    const aspects = events.map(({ key }) => `${this.name}/${key}`);
    return { claims: aspects.map((aspect) => ['same', aspect]), changes: aspects };
  }

  get claimed(): ClaimedState {
    return { allocatedIn: () => null, isOwned: () => true, leftOf: () => undefined };
  }

  empty(): NoteReducer {
    return new NoteReducer(this.name, this.types);
  }

  isEmpty(): boolean {
    return this.notes.size === 0;
  }

  kindOf(): string {
    return 'notes';
  }

  afterReplay(event: NoteEvent): NoteEvent {
    return event;
  }

  afterMove(event: NoteEvent): NoteEvent {
    return event;
  }

  notAfter(event: NoteEvent, time: number): NoteEvent {
    return (event.at ?? 0) > time ? { ...event, at: time } : event;
  }

  overrule(event: NoteEvent): NoteEvent[] {
    return [event];
  }

  export(): { notes: Iterable<object> } {
    return { notes: [...this.notes].map(([key, text]) => ({ key, text })) };
  }
}
