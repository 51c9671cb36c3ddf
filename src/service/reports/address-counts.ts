import type { TenantTable } from '../../access/tenant-table.ts';
import type { Network } from '../../pool/network.ts';
import { type PoolStats, poolStatsOf } from '../../pool/space/pool-stats.ts';
import type { Scope } from '../core/scope.ts';
import { TimeSlicer } from '../../time-slicer.ts';
import type { Visibility } from '../core/visibility.ts';

/** The addresses of a network, or of several that are counted together, by their state. */
export interface AddressCount {
  readonly family: 4 | 6;
  /** Absent: several networks. */
  readonly network?: Pick<Network, 'id' | 'vrf' | 'cidrText'>;
  /** Whose networks are counted together; empty: those of nobody, or of all. Absent: one network. */
  readonly tenant?: string;
  /** Absent: several networks. */
  readonly pools?: readonly PoolStats[];
  allocated: number;
  free: number;
  cooling: number;
  /** The rest: network address, broadcast, gateway, exclusions, reservations, outside of the ranges. */
  reserved: number;
}

/** With more networks or tenants than this, they are counted together: a monitoring system keeps each count for weeks. */
export const MAX_GROUPS = 1000;
/** Steps that it takes to count a network. */
const COUNT = 16;

/** The use case that counts all addresses that a scope may see, for the metrics. */
export class AddressCounts {
  readonly #visibility: Visibility;
  readonly #tenants: TenantTable;

  constructor({ visibility, tenants }: { readonly visibility: Visibility; readonly tenants: TenantTable }) {
    this.#visibility = visibility;
    this.#tenants = tenants;
  }

  /** By network; with more than {@link MAX_GROUPS}, by tenant. */
  async count(scope: Scope): Promise<AddressCount[]> {
    const networks = this.#visibility.networks(scope);
    const groupOf = networks.length > MAX_GROUPS ? this.#byTenant() : undefined;
    const counts: AddressCount[] = [];
    const groups = new Map<string, AddressCount>();
    const slicer = new TimeSlicer();
    for (const network of networks) {
      if (slicer.isDue(COUNT)) await slicer.pause();
      const { family } = network.cidr;
      if (!groupOf) {
        counts.push(add({ family, network, pools: poolStatsOf(network), ...NONE }, network));
        continue;
      }
      const tenant = groupOf(network);
      const key = `${family} ${tenant}`;
      const group = groups.get(key) ?? { family, tenant, ...NONE };
      groups.set(key, add(group, network));
    }
    return groupOf ? [...groups.values()] : counts;
  }

  #byTenant(): (network: Network) => string {
    const tenants = [...this.#tenants];
    if (tenants.length > MAX_GROUPS) return () => '';
    const delegated = new Map(tenants.flatMap(({ name, networks }) => networks.map(([id]) => [id, name] as const)));
    return ({ id, vrf }) => this.#tenants.ownerOf(vrf) ?? delegated.get(id) ?? '';
  }
}

const NONE = { allocated: 0, free: 0, cooling: 0, reserved: 0 } as const;

function add(count: AddressCount, { allocated, available, released, assignable }: Network): AddressCount {
  const { first, last } = assignable.space;
  const cooling = released?.cooling ?? 0n;
  count.allocated += Number(allocated);
  count.free += Number(available);
  count.cooling += Number(cooling);
  count.reserved += Number(last - first + 1n - allocated - available - cooling);
  return count;
}
