import { type AddressFilter, cidrRangeOf, isPlaced } from '../../../base/net/placement.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { type CountsAndRoom, statsOf } from '../networks/network-stats.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/*
 * This folder has the reports on the address space. Long reports run in slices, so that other requests are served meanwhile.
 *
 * `Reports`, in this file, `Summaries`, `AddressCounts`, and `VmCounts` describe the current state. `Usage` derives usage over time and
 * forecasts from the history, and `CapacityForecasts` and `ExhaustionDates` rank networks by those forecasts. `Checks` runs the health
 * rules, `Recommendations` turns their findings into advice, and `Verification` looks for inconsistencies in the service's own state.
 * `Jobs` runs some of this work on a schedule.
 */

/** A network's current usage, with its recent allocations and the leases that end soon. */
export interface NetworkReport extends CountsAndRoom {
  readonly tenant: string | undefined;
  /** Allocations of the last 24 hours. */
  readonly recent: number;
  /** Leases that end within 7 days. */
  readonly expiring: number;
}

/** The cost of reading one allocation, in steps of the time slicer. */
const READ = 4;
/** The cost of counting one network. */
const COUNT = 20;

/** Reports on the use of networks at one moment, in slices between which other requests are served. */
export class Reports {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  async *utilization(scope: Scope, placement: AddressFilter = {}): AsyncGenerator<NetworkReport> {
    const { obstacles, rooms, visibility, tenants } = this.#core;
    const slicer = new TimeSlicer(scope.isAbandoned);
    await slicer.pause();
    const roomOf = await rooms.counter(scope);

    const capture = (network: Network) =>
      isPlaced(cidrRangeOf(network.cidr), placement)
        ? {
            stats: statsOf(network, obstacles),
            tenant: tenants.nameOf(network),
            allocations: network.snapshotView(),
          }
        : undefined;
    for (const captured of await slicer.run(visibility.view(scope, capture))) {
      if (slicer.isDue(COUNT)) await slicer.pause();
      if (!captured) continue;
      const { stats, tenant, allocations } = captured;
      const room = await slicer.run(roomOf(stats.network));
      yield Object.assign(stats, { tenant, room }, await this.#count(allocations, slicer));
    }
  }

  async #count(
    allocations: Iterable<Allocation>,
    slicer: TimeSlicer,
  ): Promise<Pick<NetworkReport, 'recent' | 'expiring'>> {
    const now = this.#core.transactions.now();
    let recent = 0;
    let expiring = 0;
    for (const { allocated_at, attributes } of allocations) {
      if (allocated_at > now - DAY_MS) recent++;
      if ((attributes.expires_at ?? Infinity) <= now + 7 * DAY_MS) expiring++;
      if (slicer.isDue(READ)) await slicer.pause();
    }
    return { recent, expiring };
  }
}
