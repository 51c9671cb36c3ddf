import type { TenantTable } from '../../../core/access/tenant-table.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { countsOf } from '../../../core/pool/space/counts.ts';
import { type PoolStats, poolStatsOf } from '../../../core/pool/space/pool-stats.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { isScarce, type Room } from '../../../core/pool/decide/choice/room.ts';
import { TopK } from '../../../base/collections/top-k.ts';

/** The number of addresses in each state, for one network or for a group of networks. */
export interface AddressCount {
  readonly family: 4 | 6;
  /** Absent if several networks are counted together. */
  readonly network?: Pick<Network, 'id' | 'vrf' | 'cidrText'>;
  /**
   * The tenant whose networks are counted together. It is empty if they have no tenant, or if the networks of all tenants are counted
   * together. It is absent for a single network.
   */
  readonly tenant?: string;
  /** Absent if several networks are counted together. */
  readonly pools?: readonly PoolStats[];
  allocated: number;
  free: number;
  cooling: number;
  /** All other addresses: network and broadcast addresses, the gateway, exclusions, reservations, and addresses outside the ranges. */
  reserved: number;
  /** The part of `allocated` that is set aside: outside the ranges, or in a reservation for nobody. */
  outsideRanges: number;
}

export const COUNTED_STATES = ['allocated', 'free', 'cooling', 'reserved'] as const;
const SUMMED = [...COUNTED_STATES, 'outsideRanges'] as const;
/** Above this many networks or tenants, their counts are combined, because a monitoring system stores each time series for weeks. */
export const MAX_GROUPS = 1000;
/** The cost of counting one network, in steps of the time slicer. */
const COUNT = 16;

/** Counts all addresses that a scope can see, at a single point in time, for the metrics. */
export class AddressCounts {
  readonly #obstacles: Obstacles;
  readonly #visibility: Visibility;
  readonly #rooms: Core['rooms'];
  readonly #tenants: TenantTable;

  constructor({ obstacles, visibility, tenants, rooms }: Core) {
    this.#rooms = rooms;
    this.#obstacles = obstacles;
    this.#visibility = visibility;
    this.#tenants = tenants;
  }

  /** Counts by network, or by tenant if there are more than {@link MAX_GROUPS} networks. */
  async count(scope: Scope): Promise<AddressCount[]> {
    const groupOf = this.#visibility.ordered(scope).length > MAX_GROUPS ? this.#byTenant() : undefined;
    const capture = (network: Network): AddressCount => {
      const occupied = this.#obstacles.occupiedIn(network);
      const { allocated, available, cooling, reserved } = countsOf(network, occupied);
      return {
        family: network.cidr.family,
        ...(groupOf ? { tenant: groupOf(network) } : { network, pools: poolStatsOf(network, occupied) }),
        allocated: Number(allocated),
        free: Number(available),
        cooling: Number(cooling),
        reserved: Number(reserved),
        outsideRanges: Number(network.allocatedAside),
      };
    };

    const counts = new Map<string, AddressCount>();
    const slicer = new TimeSlicer(scope.isAbandoned);
    const add = (count: AddressCount) => {
      const key = count.network?.id ?? `${count.family} ${count.tenant ?? ''}`;
      const sum = counts.get(key);
      if (sum) for (const name of SUMMED) sum[name] += count[name];
      else counts.set(key, count);
    };
    await slicer.each(await slicer.run(this.#visibility.view(scope, capture)), add, COUNT);
    return [...counts.values()];
  }

  /**
   * Returns the room in each network and pool. A sum would hide a full network, so with more than {@link MAX_GROUPS} networks, it returns
   * up to that many shortages instead, the full ones first.
   */
  async rooms(scope: Scope): Promise<Room[]> {
    const networks = await this.#rooms.ofAll(scope, [...this.#visibility.ordered(scope)]);
    if (networks.length <= MAX_GROUPS) return networks.flatMap((room) => [room, ...room.pools]);

    const scarce = new TopK<bigint, Room>(MAX_GROUPS, (a, b) => Number(a - b));
    await new TimeSlicer(scope.isAbandoned).each(networks, (network) => {
      for (const room of [network, ...network.pools]) if (isScarce(room)) scarce.add(room.fits, room);
    });
    return scarce.sorted();
  }

  #byTenant(): (network: Network) => string {
    const tenants = [...this.#tenants];
    if (tenants.length > MAX_GROUPS) return () => '';
    const delegated = new Map(tenants.flatMap(({ name, networks }) => networks.map(([id]) => [id, name] as const)));
    return ({ id, vrf }) => this.#tenants.ownerOf(vrf) ?? delegated.get(id) ?? '';
  }
}
