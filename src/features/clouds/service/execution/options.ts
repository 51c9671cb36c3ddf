import type { ProviderProposal } from '../../drift/proposals/proposal.ts';
import type { Syncs } from '../discovery/syncs.ts';
import type { CloudOptions } from '../options.ts';

/** The dependencies for carrying out proposals. */
export interface ExecutionOptions extends CloudOptions {
  readonly syncs: Pick<Syncs, 'notice'>;
  /**
   * Returns the reason to withdraw a proposal that has not changed anything yet, or undefined if the proposal is still wanted. It is
   * polled for approved proposals, and called again on the newest state when the first call is decided. A veto also keeps a lost first
   * call from being repeated.
   */
  readonly veto: (proposal: ProviderProposal) => string | undefined;
}
