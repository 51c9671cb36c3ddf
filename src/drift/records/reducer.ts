import { NOTHING_CLAIMED, type Requirements } from '../../claim.ts';
import type { DriftEvent } from './events.ts';
import { DriftRecords } from './records.ts';

/** The kind under which a summary counts an event of a snapshot. */
const KINDS: Readonly<Record<DriftEvent['type'], string | undefined>> = {
  link_set: 'links',
  link_removed: undefined,
  vrf_mapped: undefined,
  vrf_unmapped: undefined,
  drift_rule_set: undefined,
  drift_rule_removed: undefined,
  drift_ignored: undefined,
  drift_unignored: undefined,
  address_declined: undefined,
  decline_lifted: undefined,
  drift_found: undefined,
  drift_resolved: undefined,
};
/** The aspects of the state that decisions depend on. Announcements must not hold up an operator. */
const [DECISIONS, ANNOUNCEMENTS] = ['drift', 'drift_announcements'] as const;

/** The event family of links, VRF mappings, rules, and what is ignored, declined, or announced; see {@link ../../store/reducers.ts}. */
export class DriftReducer {
  readonly name = 'drift';
  readonly types = Object.keys(KINDS) as DriftEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly records: DriftRecords;

  constructor(records = new DriftRecords()) {
    this.records = records;
  }

  /** Of several nodes that link the same resource, or announce the same drift, one succeeds. */
  requirementsOf(events: readonly DriftEvent[]): Requirements {
    const changes = [...new Set(events.map((event) => ('subject' in event ? ANNOUNCEMENTS : DECISIONS)))];
    return { claims: changes.map((aspect) => ['same', aspect]), changes };
  }

  /** Nothing contradicts the state: a record of what no longer exists has no effect. */
  violation(): undefined {
    return undefined;
  }

  apply(event: DriftEvent): void {
    this.records.apply(event);
  }

  snapshot(): Iterable<DriftEvent> {
    return this.records.snapshot();
  }

  /** Only a backup has these records: they name observations, which no export has. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { records } = this;
    return {
      empty: () => new DriftReducer(),
      isEmpty: () => records.links.size + records.mappings.size + records.rules.length === 0,
      kindOf: ({ type }: DriftEvent) => KINDS[type],
      afterReplay: (event: DriftEvent) => event,
      afterMove: (event: DriftEvent) => event,
      notAfter: (event: DriftEvent, time: number) => (event.at <= time ? event : { ...event, at: time }),
    };
  }
}
