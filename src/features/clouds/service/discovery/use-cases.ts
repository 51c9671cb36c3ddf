import { Discovery } from './discovery.ts';
import { SyncThrottle } from './sync-throttle.ts';
import { Providers } from './providers.ts';
import { Syncs } from './syncs.ts';
import { VmReclaim } from './vm-reclaim.ts';
import type { AllocationCounters } from '../../../../core/allocations/counters.ts';
import type { HostLists } from '../../../../core/host-lists/host-lists.ts';
import type { CloudOptions } from '../options.ts';

/** The use cases of providers and discovery. */
export interface DiscoveryUseCases {
  readonly providers: Providers;
  readonly discovery: Discovery;
}

export interface DiscoveryTasks {
  readonly syncs: Syncs;
}

/** Creates the use cases of providers and discovery, and the background task that runs syncs. */
export function discoveryUseCases(
  cloud: CloudOptions,
  hostLists: HostLists,
  counters: AllocationCounters,
): DiscoveryUseCases & DiscoveryTasks {
  const throttle = new SyncThrottle(() => counters.created + counters.existing);
  const options = { ...cloud, throttle, vmReclaim: new VmReclaim(cloud.observed, hostLists) };
  const syncs = new Syncs(options);
  return { providers: new Providers(cloud, syncs), discovery: new Discovery(options), syncs };
}
