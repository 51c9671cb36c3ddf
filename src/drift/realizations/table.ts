import { observationKey } from '../observed/key.ts';
import type { ProposalEnded, ProposalMade } from '../proposals/events.ts';
import type { Realization, RealizationEvent, SubnetId, SubnetMarked } from './events.ts';

const TYPES: ReadonlySet<string> = new Set<RealizationEvent['type']>([
  'realization_set',
  'realization_removed',
  'subnet_marked',
  'mark_forgotten',
]);

/** Whether an event is one of this table. */
export function isRealizationEvent(event: { readonly type: string }): event is RealizationEvent {
  return TYPES.has(event.type);
}

/** The key of the observation of a subnet, whether or not a sync has reported it yet. */
export function subnetKey(id: SubnetId): string {
  return observationKey(id.provider, id, 'subnet', id.subnet);
}

/** Which networks are realized, and which subnets ippool has created. The latter outlives proposals and networks. */
export class RealizationTable {
  /** By the id of their network. */
  readonly all = new Map<string, Realization>();
  /** Those that have a proposal, by its id. */
  readonly byProposal = new Map<string, Realization>();
  /** Ids of the networks whose proposal is done, and which have yet to follow it. */
  readonly due = new Set<string>();
  /** By the key of their subnet. */
  readonly marks = new Map<string, SubnetMarked>();
  /** The marks of the subnets that are being created. */
  readonly expected = new Set<string>();

  /** The mark with which ippool has created a subnet; undefined: it is not ours. */
  findMark(id: SubnetId): string | undefined {
    return this.marks.get(subnetKey(id))?.mark;
  }

  apply(event: RealizationEvent): void {
    if (event.type === 'subnet_marked') this.marks.set(subnetKey(event), event);
    else if (event.type === 'mark_forgotten') this.marks.delete(subnetKey(event));
    else this.#set(event.block, event.type === 'realization_set' ? event : undefined);
  }

  /** Notes what a proposal has come to, as a part of its last event, so that no crash can come in between. */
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

  /** It must follow the proposals. Their replay notes some marks first, so the order of those is that of their keys. */
  snapshot(): RealizationEvent[] {
    const marks = [...this.marks].sort(([a], [b]) => (a < b ? -1 : 1));
    return [...marks.map(([, marked]) => marked), ...this.all.values()];
  }

  #set(block: string, realization: Realization | undefined): void {
    const { mark = '', proposed_in = '' } = this.all.get(block) ?? {};
    this.expected.delete(mark);
    this.byProposal.delete(proposed_in);
    this.due.delete(block);
    if (!realization) return void this.all.delete(block);
    this.all.set(block, realization);
    if (realization.proposed_in !== undefined) this.byProposal.set(realization.proposed_in, realization);
    if (realization.outcome?.status === 'done') this.due.add(block);
    if (realization.phase === 'creating' && realization.mark !== undefined) this.expected.add(realization.mark);
  }
}
