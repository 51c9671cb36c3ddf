import type { Observed } from '../../../drift/observed/observed.ts';
import type { Proposal } from '../../../drift/proposals/proposal.ts';
import type { ProposalTable } from '../../../drift/proposals/table.ts';
import type { AddressSpace } from '../../../pool/address-space.ts';
import type { Connections } from '../discovery/connections.ts';
import type { SerialChanges } from '../../core/serial-changes.ts';
import type { Transactions } from '../../core/transactions.ts';

/** The dependencies that the use cases of proposals share. */
export interface ProposalOptions {
  readonly pool: AddressSpace;
  readonly table: ProposalTable;
  readonly observed: Observed;
  readonly connections: Connections;
  readonly transactions: Transactions;
  readonly changes: SerialChanges;
  /** Returns the reason why an approved proposal is waiting, or undefined if it is not waiting. */
  readonly findWait: (proposal: Proposal) => string | undefined;
  /** Whether users can sign in, which an approval requires. */
  readonly hasSignIn: boolean;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}
