import type { ProposalEvent } from './events.ts';
import { endOf, type Proposal } from './proposal.ts';

/** The proposals of a site. */
export class ProposalTable {
  /** By id, the oldest first. */
  readonly all = new Map<string, Proposal>();
  /** Those of them that have not ended. */
  readonly open = new Map<string, Proposal>();

  apply(event: ProposalEvent): void {
    if (event.type === 'proposal_made') return this.#set({ made: event, events: [] });
    const before = this.all.get(event.proposal);
    if (before) this.#set({ made: before.made, events: [...before.events, event] });
  }

  snapshot(): ProposalEvent[] {
    return [...this.all.values()].flatMap(({ made, events }) => [made, ...events]);
  }

  #set(proposal: Proposal): void {
    const { proposal: id } = proposal.made;
    this.all.set(id, proposal);
    if (endOf(proposal)) this.open.delete(id);
    else this.open.set(id, proposal);
  }
}
