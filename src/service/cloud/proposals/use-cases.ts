import type { ProposalOptions } from './options.ts';
import { Policies } from './policies.ts';
import { Proposals } from './proposals.ts';
import { Reviews } from './reviews.ts';
import { ProposalUpkeep } from './upkeep.ts';

/** The use cases of proposals. */
export interface ProposalUseCases {
  readonly proposals: Proposals;
  readonly reviews: Reviews;
  readonly policies: Policies;
}

export interface ProposalJobs {
  readonly proposalUpkeep: ProposalUpkeep;
}

/** Wires them to one table. */
export function proposalUseCases(options: ProposalOptions): ProposalUseCases & ProposalJobs {
  return {
    proposals: new Proposals(options),
    reviews: new Reviews(options),
    policies: new Policies(options),
    proposalUpkeep: new ProposalUpkeep(options),
  };
}
