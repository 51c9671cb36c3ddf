import { PoolError } from '../../base/errors.ts';
import type { AccessOrigin, Since, TenantRemoved, TenantSet } from './events.ts';
import { type CallerQuota, isSameQuota, quotaOf } from './quota.ts';
import type { TokenTable } from './token-table.ts';

/** An undefined field keeps its value, and null clears it. A list replaces the present one, because adding to it would grant access. */
export type TenantChange = {
  readonly name: string;
  readonly vrfs?: readonly string[] | null | undefined;
  /** The IDs of the networks that are delegated to the tenant. */
  readonly networks?: readonly string[] | null | undefined;
  /** A newly generated key, which is used only if the tenant has none yet; see {@link TenantSet}. */
  readonly id_key?: string | undefined;
} & { readonly [Name in keyof CallerQuota]?: number | null | undefined };

/**
 * Decides to create a tenant, or to change its VRFs, networks, and quota. Returns no event if nothing changes.
 *
 * @throws PoolError `tenant_conflict` if one of the VRFs or networks belongs to another tenant
 */
export function decideSetTenant({ tenants }: TokenTable, change: TenantChange, origin: AccessOrigin): TenantSet[] {
  const known = tenants.find(change.name);
  const listOf = (kind: 'vrfs' | 'networks') =>
    (change[kind] === undefined ? known?.[kind].map(([id]) => id) : change[kind]) ?? [];
  const limitOf = (name: keyof CallerQuota) =>
    change[name] === undefined ? known?.[name] : (change[name] ?? undefined);
  const spec = {
    ...change,
    vrfs: listOf('vrfs'),
    networks: listOf('networks'),
    addresses: limitOf('addresses'),
    prefixes: limitOf('prefixes'),
    requests: limitOf('requests'),
  };

  for (const other of tenants) {
    if (other.name === spec.name) continue;
    for (const kind of ['vrfs', 'networks'] as const) {
      const [taken] = other[kind].find(([id]) => spec[kind].includes(id)) ?? [];
      if (taken === undefined) continue;
      throw new PoolError(
        'tenant_conflict',
        `${taken} already belongs to the tenant ${other.name}: remove it from that tenant first`,
        {
          field: kind,
        },
      );
    }
  }

  const since = (kind: 'vrfs' | 'networks'): Since[] =>
    [...new Set(spec[kind])].map((id) => known?.[kind].find(([each]) => each === id) ?? [id, origin.at]);
  const vrfs = since('vrfs');
  const networks = since('networks');

  const { name } = spec;
  const isSame = known && String([known.vrfs, known.networks]) === String([vrfs, networks]) && isSameQuota(known, spec);
  if (isSame) return [];

  const id_key = known?.id_key ?? spec.id_key;
  return [
    { type: 'tenant_set', name, vrfs, networks, ...quotaOf(spec), ...(id_key !== undefined && { id_key }), ...origin },
  ];
}

/** @throws PoolError `tenant_not_found`; `tenant_conflict` if the tenant still has tokens */
export function decideRemoveTenant(tokens: TokenTable, name: string, origin: AccessOrigin): TenantRemoved[] {
  requireTenant(tokens, name);
  const token = [...tokens].find(({ tenant }) => tenant === name);
  if (!token) return [{ type: 'tenant_removed', name, ...origin }];
  throw new PoolError('tenant_conflict', `The token ${token.name} belongs to the tenant ${name}: revoke it first`, {
    token: token.id,
  });
}

/** @throws PoolError `tenant_not_found` */
export function requireTenant({ tenants }: TokenTable, name: string): void {
  if (tenants.find(name)) return;
  const shown = name.slice(0, 64);
  throw new PoolError('tenant_not_found', `Tenant ${shown} not found: see ippool tenant list`, { tenant: shown });
}
