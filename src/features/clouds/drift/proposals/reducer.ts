import { NOTHING_CLAIMED, type Requirements } from '../../../../core/claim.ts';
import { decideAfterRestore } from '../execution/decide-control.ts';
import type { ProposalEvent } from './events.ts';
import { ProposalTable } from './table.ts';

/** The category under which a summary counts each type of event in a snapshot. Types without a category are not counted. */
const KINDS: Readonly<Record<ProposalEvent['type'], string | undefined>> = {
  freeze_set: undefined,
  freeze_lifted: undefined,
  provider_limits_set: undefined,
  policy_set: 'policies',
  policy_removed: undefined,
  proposals_tightened: undefined,
  proposals_forgotten: undefined,
  proposal_made: 'proposals',
  proposal_approved: undefined,
  proposal_commented: undefined,
  proposal_ended: undefined,
  call_begun: undefined,
  call_ended: undefined,
  realization_set: undefined,
  realization_removed: undefined,
  subnet_marked: undefined,
  mark_forgotten: undefined,
};
const ASPECT = 'proposals';

/** The event family of proposals, their approvals, and their calls; see core/store/reducers.ts. */
export class ProposalReducer {
  readonly name = 'proposal';
  readonly types = Object.keys(KINDS) as ProposalEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly table: ProposalTable;

  constructor(table = new ProposalTable()) {
    this.table = table;
  }

  /** If several nodes decide on the same state, only one commit succeeds. So two nodes can never both begin the same call. */
  requirementsOf(): Requirements {
    return { claims: [['same', ASPECT]], changes: [ASPECT] };
  }

  /** No event can violate the state, because an event of a forgotten proposal has no effect. */
  violation(): undefined {
    return undefined;
  }

  apply(event: ProposalEvent): void {
    this.table.apply(event);
  }

  snapshot(): Iterable<ProposalEvent> {
    return this.table.snapshot();
  }

  /** Exports omit proposals, because an import must not make ippool change a cloud. Backups include them. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { table } = this;
    return {
      empty: () => new ProposalReducer(),
      isEmpty: () => table.snapshot().length === 0,
      kindOf: ({ type }: ProposalEvent) => KINDS[type],
      afterRestore: (at: number) => decideAfterRestore(table, at),
    };
  }
}
