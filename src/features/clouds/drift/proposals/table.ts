import { Controls } from '../execution/controls.ts';
import { isRealizationEvent, RealizationTable } from '../realizations/table.ts';
import type { ProposalEvent } from './events.ts';
import type { PolicySet, PolicyTerms } from './policy-events.ts';
import { isAtProvider, type Proposal, proposalEndOf, type ProviderProposal } from './proposal.ts';

/** The proposals and the policies of a site. */
export class ProposalTable {
  /** All proposals by ID, oldest first. */
  readonly all = new Map<string, Proposal>();
  /** The proposals that have not ended, by ID. */
  readonly open = new Map<string, Proposal>();
  readonly realizations = new RealizationTable();
  readonly controls = new Controls();
  #policies: readonly PolicySet[] = [];

  /** The policies, sorted by name. */
  get policies(): readonly PolicySet[] {
    return this.#policies;
  }

  /** The open proposals that change a provider, oldest first. */
  get atProviders(): ProviderProposal[] {
    return [...this.open.values()].filter(isAtProvider);
  }

  /** Returns the proposal with this ID if it is open and changes a provider. */
  findAtProvider(id: string): ProviderProposal | undefined {
    const proposal = this.open.get(id);
    return proposal && isAtProvider(proposal) ? proposal : undefined;
  }

  apply(event: ProposalEvent): void {
    if (isRealizationEvent(event)) {
      this.realizations.apply(event);
      return;
    }
    switch (event.type) {
      case 'freeze_set':
      case 'freeze_lifted':
      case 'provider_limits_set':
        this.controls.apply(event);
        return;
      case 'policy_set':
      case 'policy_removed': {
        const others = this.#policies.filter(({ name }) => name !== event.name);
        this.#policies =
          event.type === 'policy_set' ? [...others, event].sort((a, b) => (a.name < b.name ? -1 : 1)) : others;
        return;
      }
      case 'proposals_tightened':
        for (const [id, terms] of Object.entries(event.terms)) this.#tighten(id, terms);
        return;
      case 'proposals_forgotten':
        for (const id of event.proposals) if (!this.open.has(id)) this.all.delete(id);
        return;
      case 'proposal_made':
        this.#set({ made: event, events: [] });
        return;
      default: {
        const before = this.all.get(event.proposal);
        if (before) this.#set({ made: before.made, events: [...before.events, event] });
        if (before && event.type === 'proposal_ended') this.realizations.applyEnd(before.made, event);
      }
    }
  }

  snapshot(): ProposalEvent[] {
    const proposals = [...this.all.values()].flatMap(({ made, events }) => [made, ...events]);
    return [...this.controls.snapshot(), ...this.#policies, ...proposals, ...this.realizations.snapshot()];
  }

  #tighten(id: string, terms: PolicyTerms): void {
    const before = this.all.get(id);
    if (!before) return;
    const { policy: _, ...made } = before.made;
    this.#set({ made: { ...made, ...terms }, events: before.events });
  }

  #set(proposal: Proposal): void {
    const { proposal: id } = proposal.made;
    this.all.set(id, proposal);
    if (proposalEndOf(proposal)) this.open.delete(id);
    else this.open.set(id, proposal);
  }
}
