import assert from 'node:assert/strict';
import { AccessReducer } from '../../../../src/core/access/reducer.ts';
import { ProviderReducer } from '../../../../src/features/observed/reducer.ts';
import { PoolReducer } from '../../../../src/core/pool/reducer.ts';
import { HostReducer } from '../../../../src/features/hypervisors/host-state/reducer.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import { InstallationReducer } from '../../../../src/core/installation/reducer.ts';
import { RosterReducer } from '../../../../src/core/roster/reducer.ts';
import { Roster } from '../../../../src/core/roster/roster.ts';
import { Reducers, type DomainEvent } from '../../../../src/core/store/reducers.ts';
import type { Document } from '../../../../src/features/cluster/log/engine.ts';
import { FORMAT } from '../../../../src/features/cluster/log/format.ts';
import { numberAfterPrefix, RECORD, SEGMENT } from '../../../../src/features/cluster/log/names.ts';
import { type CommitUnit, recordPosition, unitOf } from '../../../../src/features/cluster/log/record.ts';
import type { SegmentEnding } from '../../../../src/features/cluster/log/registration.ts';
import { Replica } from '../../../../src/features/cluster/log/replica.ts';

/** The state at the end of a segment. */
export interface State {
  readonly segment: number;
  readonly position: number;
  readonly digest: string;
  readonly events: readonly DomainEvent[];
}

/** A replica with a state of its own, which checks every event that it applies. */
export class Reader {
  readonly reducer = new PoolReducer();
  readonly access = new AccessReducer();
  readonly site = new InstallationReducer();
  readonly reducers = new Reducers([
    this.reducer,
    this.access,
    this.site,
    new ProviderReducer(),
    new HostReducer(),
    new RosterReducer({
      roster: new Roster(),
      pool: this.reducer.pool,
      tenants: this.access.tokens.tenants,
      agents: new HostTable(),
    }),
  ]);
  readonly replica: Replica;
  /** Positions of the units that took effect. */
  readonly admitted: number[] = [];
  readonly endings: SegmentEnding[] = [];
  /** How many documents of the log it has read. */
  read = 0;

  constructor(state?: State) {
    this.replica = new Replica({
      reducers: this.reducers,
      format: FORMAT,
      own: () => undefined,
      overtaken: () => undefined,
      ended: (ending) => this.endings.push(ending),
      deliver: ({ events }) => {
        this.admitted.push(this.replica.position);
        for (const event of events) assert.equal(this.reducers.admit(event), undefined, JSON.stringify(event));
      },
    });
    if (!state) return;
    for (const event of state.events) assert.equal(this.reducers.admit(event), undefined);
    this.replica.restore(state.segment, state.position, state.digest);
  }

  /** Reads a document as the watch delivers it. */
  see(document: Document): void {
    this.read++;
    if (document.name.startsWith(RECORD)) this.replica.record(document);
    else this.replica.begin(numberAfterPrefix(SEGMENT, document.name), document);
  }

  /** What a change on the current state would propose. */
  unit(events: readonly DomainEvent[]): CommitUnit {
    return unitOf(events, this.reducers, this.replica.position);
  }

  /** The places of a record's units that took effect. */
  admittedIn({ position }: Document): number[] {
    return this.admitted.filter((each) => recordPosition(each) === position).map((each) => each % 1024);
  }

  /** The state now, when a segment has just begun: that at the end of the one before it. */
  get state(): State {
    const { segment, digest } = this.endings.at(-1)!;
    return { segment, digest, position: this.replica.position, events: [...this.reducers.snapshot().events] };
  }
}
