import type { ProposalOptions } from './options.ts';
import { Proposals } from './proposals.ts';

/** The use cases of proposals. */
export interface ProposalUseCases {
  readonly proposals: Proposals;
}

/** Wires them to one table. */
export function proposalUseCases(options: ProposalOptions): ProposalUseCases {
  return { proposals: new Proposals(options) };
}
