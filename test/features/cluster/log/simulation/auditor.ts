import assert from 'node:assert/strict';
import { PoolReducer } from '../../../../../src/core/pool/reducer.ts';
import { Reducers, type DomainEvent } from '../../../../../src/core/store/reducers.ts';
import type { Document } from '../../../../../src/features/cluster/log/engine.ts';
import { numberAfterPrefix, RECORD, SEGMENT } from '../../../../../src/features/cluster/log/names.ts';
import { Replica } from '../../../../../src/features/cluster/log/replica.ts';
import { NoteReducer } from '../../../../core/store/note-reducer.ts';

/** Sees everything that is written to the log at once, and checks that each event agrees with the state that it meets. */
export class Auditor {
  readonly reducer = new PoolReducer();
  /** The changes that took effect, by the id of their request. */
  readonly admitted = new Set<string>();
  /** The digest at the end of each segment. */
  readonly digests = new Map<number, string>();
  readonly #replica: Replica;

  constructor() {
    const reducers = new Reducers([this.reducer, new NoteReducer()]);
    this.#replica = new Replica({
      reducers,
      format: Number.POSITIVE_INFINITY,
      own: () => undefined,
      overtaken: () => undefined,
      ended: ({ segment, digest }) => this.digests.set(segment, digest),
      deliver: ({ events }) => {
        for (const event of events) assert.equal(reducers.admit(event), undefined);
        const [first] = events as readonly (DomainEvent & { request_id?: string })[];
        if (first?.request_id === undefined) return;
        assert.ok(!this.admitted.has(first.request_id), `${first.request_id} took effect twice`);
        this.admitted.add(first.request_id);
      },
    });
  }

  see(document: Document): void {
    if (document.name.startsWith(RECORD)) this.#replica.record(document);
    if (!document.name.startsWith(SEGMENT)) return;
    this.#replica.begin(numberAfterPrefix(SEGMENT, document.name), document);
    this.#replica.forget(Number.POSITIVE_INFINITY);
  }
}

/** The state in a form that is equal for equal states, without what each node has for itself. */
export function stateOf(reducer: PoolReducer): string[] {
  const { offline } = reducer;
  return [...reducer.snapshot()]
    .flatMap((event) => offline.afterReplay(event) ?? [])
    .flatMap((event) => offline.afterMove(event) ?? [])
    .map((event) => JSON.stringify(event))
    .sort();
}
