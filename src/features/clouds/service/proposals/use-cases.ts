import type { ProposalOptions } from './options.ts';
import { ProposalPolicies } from './policies.ts';
import { Proposals } from './proposals.ts';
import { Reviews } from './reviews.ts';
import { ProposalCleanup } from './cleanup.ts';

/** The use cases of proposals. */
export interface ProposalUseCases {
  readonly proposals: Proposals;
  readonly reviews: Reviews;
  readonly policies: ProposalPolicies;
}

export interface ProposalTasks {
  readonly proposalCleanup: ProposalCleanup;
}

/** Creates the use cases of proposals, which all share one table of proposals. */
export function proposalUseCases(options: ProposalOptions): ProposalUseCases & ProposalTasks {
  return {
    proposals: new Proposals(options),
    reviews: new Reviews(options),
    policies: new ProposalPolicies(options),
    proposalCleanup: new ProposalCleanup(options),
  };
}
