import type { Proposal } from '../../drift/proposals/proposal.ts';
import type { CloudOptions } from '../options.ts';

/** The dependencies that the use cases of proposals share. */
export interface ProposalOptions extends CloudOptions {
  /** Returns the reason why an approved proposal is waiting, or undefined if it is not waiting. */
  readonly findWait: (proposal: Proposal) => string | undefined;
  /** Whether users can sign in, which an approval requires. */
  readonly hasSignIn: boolean;
}
