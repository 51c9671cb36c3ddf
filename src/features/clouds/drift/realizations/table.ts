import { observationKey } from '../../../observed/key.ts';
import type { ProposalEnded, ProposalMade } from '../proposals/events.ts';
import type { RealizationEvent, StoredRealization, SubnetId, SubnetMarked } from './events.ts';

const TYPES: ReadonlySet<string> = new Set<RealizationEvent['type']>([
  'realization_set',
  'realization_removed',
  'subnet_marked',
  'mark_forgotten',
]);

/** The ways in which a proposal ends without having been carried out. */
const UNEXECUTED: ReadonlySet<string | undefined> = new Set(['rejected', 'withdrawn', 'expired']);

/** Whether an event belongs to the {@link RealizationTable}. */
export function isRealizationEvent(event: { readonly type: string }): event is RealizationEvent {
  return TYPES.has(event.type);
}

/** The key of the observation of a subnet, whether or not a sync has reported it yet. */
export function subnetKey(id: SubnetId): string {
  return observationKey(id.provider, id, 'subnet', id.subnet);
}

/** Tracks which networks have a subnet at a provider, and which subnets ippool has created. The marks outlive proposals and networks. */
export class RealizationTable {
  /** The realizations by network ID. */
  readonly all = new Map<string, StoredRealization>();
  /** The realizations that have a proposal, by proposal ID. */
  readonly byProposal = new Map<string, StoredRealization>();
  /** The IDs of the networks whose proposal is done, but which have not been updated yet. */
  readonly due = new Set<string>();
  /** The IDs of the networks whose subnet was proposed, but never begun. */
  readonly abandoned = new Set<string>();
  /** The subnets that ippool has created, by {@link subnetKey}. */
  readonly marks = new Map<string, SubnetMarked>();
  /** The marks of the subnets that are being created. */
  readonly expected = new Set<string>();

  /** Returns the mark with which ippool created a subnet, or undefined if ippool did not create it. */
  findMark(id: SubnetId): string | undefined {
    return this.marks.get(subnetKey(id))?.mark;
  }

  apply(event: RealizationEvent): void {
    if (event.type === 'subnet_marked') this.marks.set(subnetKey(event), event);
    else if (event.type === 'mark_forgotten') this.marks.delete(subnetKey(event));
    else this.#set(event.block, event.type === 'realization_set' ? event : undefined);
  }

  /** Records the outcome of a proposal while its `proposal_ended` event is applied, so that a crash cannot separate the two. */
  applyEnd({ action }: ProposalMade, ended: ProposalEnded): void {
    if (action.provider === undefined) return;
    const { proposal, status, reason, subnet, at, actor, request_id } = ended;
    const { provider, account, region } = action;
    if (action.kind === 'delete_subnet' && status === 'done') this.marks.delete(subnetKey(action));
    const isCreated = action.kind === 'create_subnet' && (status === 'done' || status === 'half_done');
    const created = isCreated && subnet !== undefined ? { subnet, mark: action.mark } : undefined;
    const origin = { created_by: proposal, at, actor, request_id };
    if (created) this.apply({ type: 'subnet_marked', provider, account, region, ...created, ...origin });
    const known = this.byProposal.get(proposal);
    const outcome = { status, ...(reason !== undefined && { reason }) };
    if (known) this.#set(known.block, { ...known, ...created, outcome });
  }

  /**
   * These events must come after the proposals in a snapshot. Replaying an ended proposal also inserts its subnet's mark, so the map's
   * order can differ after a reload. Sorting the marks by key keeps the snapshot the same.
   */
  snapshot(): RealizationEvent[] {
    const marks = [...this.marks].sort(([a], [b]) => (a < b ? -1 : 1));
    return [...marks.map(([, marked]) => marked), ...this.all.values()];
  }

  #set(block: string, realization: StoredRealization | undefined): void {
    const { mark = '', proposed_in = '' } = this.all.get(block) ?? {};
    this.expected.delete(mark);
    this.byProposal.delete(proposed_in);
    this.due.delete(block);
    this.abandoned.delete(block);
    if (!realization) return void this.all.delete(block);
    this.all.set(block, realization);
    if (realization.proposed_in !== undefined) this.byProposal.set(realization.proposed_in, realization);
    if (realization.outcome?.status === 'done') this.due.add(block);
    if (realization.phase !== 'creating') return;

    if (realization.mark !== undefined) this.expected.add(realization.mark);
    if (UNEXECUTED.has(realization.outcome?.status) && !realization.has_leftovers) this.abandoned.add(block);
  }
}
