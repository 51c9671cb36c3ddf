import type { Allocation } from './allocation.ts';
import type { Network } from '../network/network.ts';

/** An allocation together with the network that it belongs to. */
export interface LocatedAllocation {
  readonly network: Network;
  readonly allocation: Allocation;
}
