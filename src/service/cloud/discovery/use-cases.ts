import { Connections, type ProviderAccess } from './connections.ts';
import { Discovery } from './discovery.ts';
import { SyncThrottle } from './sync-throttle.ts';
import { Providers } from './providers.ts';
import type { RecorderOptions } from './recorder.ts';
import { Syncs } from './syncs.ts';
import { VmReclaim } from './vm-reclaim.ts';
import type { AllocationCounters } from '../../allocations/counters.ts';
import type { Reclaim } from '../../allocations/reclaim.ts';
import type { Transactions } from '../../core/transactions.ts';

export type { ProviderAccess };

/** The use cases of providers and discovery. */
export interface DiscoveryUseCases {
  readonly providers: Providers;
  readonly discovery: Discovery;
}

export interface DiscoveryTasks {
  readonly syncs: Syncs;
  readonly connections: Connections;
}

interface DiscoveryOptions extends Pick<RecorderOptions, 'observed' | 'system' | 'changes'> {
  readonly transactions: Transactions;
  readonly reclaim: Reclaim;
  readonly counters: AllocationCounters;
  readonly random: () => number;
  readonly access: ProviderAccess | undefined;
}

/** Creates the use cases of providers and discovery, and the background task that runs syncs. */
export function discoveryCases({ reclaim, counters, random, access = {}, ...options }: DiscoveryOptions) {
  const now = () => options.transactions.now();
  const connections = new Connections(access, now, random);
  const recording = { ...options, now, vmReclaim: new VmReclaim(options.observed, reclaim) };
  const throttle = new SyncThrottle(() => counters.created + counters.existing);
  const syncs = new Syncs({ ...recording, connections, throttle });
  return {
    providers: new Providers({ ...options, connections, syncs }),
    discovery: new Discovery(recording),
    syncs,
    connections,
  };
}
