import { NOTHING_CLAIMED, type Requirements } from '../../../core/claim.ts';
import type { DriftEvent } from './events.ts';
import { DriftRecords } from './records.ts';

/** The category under which a summary counts each type of event in a snapshot. Types without a category are not counted. */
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
/** The aspect that an operator's decisions claim; see claim.ts. */
const DECISIONS = 'drift';
/** Announcements claim an aspect of their own, so that they do not delay those decisions. */
const ANNOUNCEMENTS = 'drift_announcements';

/** The event family of links, VRF mappings, rules, and what is ignored, declined, or announced; see core/store/reducers.ts. */
export class DriftReducer {
  readonly name = 'drift';
  readonly types = Object.keys(KINDS) as DriftEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly records: DriftRecords;

  constructor(records = new DriftRecords()) {
    this.records = records;
  }

  /** If several nodes link the same resource or announce the same drift, only one commit succeeds. */
  requirementsOf(events: readonly DriftEvent[]): Requirements {
    const changes = [...new Set(events.map((event) => ('subject' in event ? ANNOUNCEMENTS : DECISIONS)))];
    return { claims: changes.map((aspect) => ['same', aspect]), changes };
  }

  /** No event can violate the state, because a record about something that no longer exists has no effect. */
  violation(): undefined {
    return undefined;
  }

  apply(event: DriftEvent): void {
    this.records.apply(event);
  }

  snapshot(): Iterable<DriftEvent> {
    return this.records.snapshot();
  }

  /** Exports omit these records, because they refer to observations, which are not exported. Backups include them. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { records } = this;
    return {
      empty: () => new DriftReducer(),
      isEmpty: () => records.links.size + records.mappings.size + records.rules.length === 0,
      kindOf: ({ type }: DriftEvent) => KINDS[type],
    };
  }
}
