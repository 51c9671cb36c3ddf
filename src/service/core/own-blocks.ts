import type { TenantSet } from '../../access/events.ts';
import type { TenantTable } from '../../access/tenant-table.ts';
import { PoolError } from '../../errors.ts';
import type { PoolEvent } from '../../pool/events.ts';
import type { Metadata } from '../../pool/metadata.ts';
import type { Network } from '../../pool/network.ts';
import { byPosition } from '../../pool/tree/network-order.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { Block } from '../../pool/tree/tree.ts';
import type { Within } from '../../store/history.ts';
import type { Scope } from './scope.ts';

/** Where networks or containers are found; see {@link ../../pool/address-space.ts}. */
interface BlockIndex<T> {
  find(id: string): T | undefined;
  inVrf(vrf: string): readonly T[];
}

/**
 * What a scope may see, and little else, in the order in which it was added. To look at everything takes time, which would show how
 * much others have.
 *
 * @returns undefined for a scope that may see every network
 */
export function ownBlocks<T extends Block>(
  index: BlockIndex<T>,
  tenants: TenantTable,
  { networks, tenant }: Pick<Scope, 'networks' | 'tenant'>,
): T[] | undefined {
  if (networks === undefined && tenant === undefined) return undefined;
  const known = tenant === undefined ? undefined : tenants.find(tenant);
  const found = new Set(networks ? [] : known?.vrfs.flatMap(([vrf]) => index.inVrf(vrf)));
  for (const id of networks ?? known?.networks.map(([id]) => id) ?? []) {
    const block = index.find(id);
    if (block) found.add(block);
  }
  return [...found].sort((a, b) => a.created_at - b.created_at);
}

/** As {@link ownBlocks}, but in the order of {@link byPosition}; for a scope that may see every network, from the index. */
export function orderedNetworks(
  pool: AddressSpace,
  tenants: TenantTable,
  scope: Pick<Scope, 'networks' | 'tenant'>,
): Network[] {
  return ownBlocks(pool, tenants, scope)?.sort(byPosition) ?? pool.ordered();
}

/**
 * Where all events are that a scope may see, for the same reason; undefined: anywhere. What is read of it is always that of the
 * moment: a search that has begun leaves out nothing of a network that a tenant gets meanwhile.
 */
export function ownEvents(tenants: TenantTable, scope: Pick<Scope, 'networks' | 'tenant'>): Within | undefined {
  const { networks, tenant } = scope;
  if (networks === undefined && tenant === undefined) return undefined;
  const find = () => (tenant === undefined ? undefined : tenants.find(tenant));
  let known = find();
  let own = eventsOf(known, scope);
  const current = () => {
    const found = find(); // a change replaces it
    if (found !== known) [known, own] = [found, eventsOf(found, scope)];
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
 * Refuses to name an account that none of a caller's networks has. Whoever has a network in an account sees what is known about it, so
 * that an operator of a tenant could otherwise look up those of others.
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
