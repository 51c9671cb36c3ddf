import type { TenantSet } from '../../access/events.ts';
import type { TenantTable } from '../../access/tenant-table.ts';
import { PoolError } from '../../../base/errors.ts';
import { compareVrfs } from '../../../base/net/vrf.ts';
import type { PoolEvent } from '../../pool/events/events.ts';
import type { Metadata } from '../../pool/network/metadata.ts';
import type { Network } from '../../pool/network/network.ts';
import type { Container } from '../../pool/tree/container.ts';
import { byPosition } from '../../pool/tree/network-order.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { Block } from '../../pool/tree/tree.ts';
import type { Within } from '../../store/history.ts';
import type { Scope } from './scope.ts';

/** A VRF in which a scope may see at least some networks or containers. */
export interface OwnVrf {
  readonly vrf: string;
  /** The networks and containers that the scope may see there, in the order of {@link byPosition}. Undefined if it may see all. */
  readonly only?: readonly Block[];
}

/**
 * Lists the networks and containers that a scope may see, by VRF, `default` first. It does not visit the networks of others, because the
 * response time would reveal how many they have.
 *
 * @returns undefined for a scope that may see every network
 */
export function ownVrfs(
  pool: AddressSpace,
  tenants: TenantTable,
  { networks, tenant }: Pick<Scope, 'networks' | 'tenant'>,
): OwnVrf[] | undefined {
  if (networks === undefined && tenant === undefined) return undefined;
  const known = tenant === undefined ? undefined : tenants.find(tenant);
  const whole = new Set(networks ? [] : known?.vrfs.map(([vrf]) => vrf));
  const single = new Map<string, Block[]>();
  for (const id of networks ?? known?.networks.map(([id]) => id) ?? []) {
    const block = pool.find(id) ?? pool.tree.find(id);
    if (!block || whole.has(block.vrf) || (tenant !== undefined && !tenants.has(tenant, block))) continue;
    const others = single.get(block.vrf);
    if (others) others.push(block);
    else single.set(block.vrf, [block]);
  }
  return [...whole, ...single.keys()].sort(compareVrfs).map((vrf) => {
    const only = single.get(vrf)?.sort(byPosition);
    return only ? { vrf, only } : { vrf };
  });
}

/** The networks of a VRF that a scope may see, in the order of {@link byPosition}. */
export function networksIn(pool: AddressSpace, { vrf, only }: OwnVrf): readonly Network[] {
  return only?.filter((block) => block.kind === 'network') ?? pool.inVrf(vrf);
}

/** As {@link networksIn}, for containers. */
export function containersIn(pool: AddressSpace, { vrf, only }: OwnVrf): readonly Container[] {
  return only?.filter((block) => block.kind === 'container') ?? pool.tree.inVrf(vrf);
}

/**
 * Returns the networks and VRFs whose events a scope may see, or undefined if it may see all. A history search reads only these, so that
 * its duration reveals nothing about others. The getters always return the current state, so a running search misses no event of a network
 * that the tenant gets meanwhile.
 */
export function ownEvents(tenants: TenantTable, scope: Pick<Scope, 'networks' | 'tenant'>): Within | undefined {
  const { networks, tenant } = scope;
  if (networks === undefined && tenant === undefined) return undefined;
  const find = () => (tenant === undefined ? undefined : tenants.find(tenant));
  let known = find();
  let own = eventsOf(known, scope);
  const current = () => {
    const found = find(); // every change of a tenant replaces this object
    if (found !== known) {
      known = found;
      own = eventsOf(found, scope);
    }
    return own;
  };
  return {
    get networks() {
      return current().networks;
    },
    get vrfs() {
      return current().vrfs;
    },
  };
}

function eventsOf(tenant: TenantSet | undefined, scope: Pick<Scope, 'networks' | 'tenant'>): Within {
  const own = { networks: new Map(tenant?.networks), vrfs: new Map(tenant?.vrfs) };
  if (!scope.networks) return own;
  const since = scope.tenant === undefined ? -Infinity : Math.min(...own.vrfs.values());
  return { networks: new Map([...scope.networks].map((id) => [id, own.networks.get(id) ?? since])), vrfs: new Map() };
}

/**
 * Refuses events that name a cloud account which none of the caller's networks uses. A caller may read the accounts of its networks, so a
 * tenant's operator could otherwise read another tenant's account by assigning it to one of its own networks.
 *
 * @param blocks the networks and containers that the caller sees
 * @throws PoolError `forbidden`
 */
export function refuseForeignAccount(events: readonly PoolEvent[], blocks: () => readonly Block[]): void {
  const named = events.flatMap((event) => (event as { meta?: Metadata }).meta?.account ?? []);
  if (named.length === 0) return;
  const own = new Set(blocks().map(({ settings }) => settings.meta?.account));
  const foreign = named.find((account) => !own.has(account));
  if (foreign === undefined) return;
  const text = `account ${foreign} is not used by any of your networks: omit it, or ask an admin to set it`;
  throw new PoolError('forbidden', text, { field: 'account' });
}
