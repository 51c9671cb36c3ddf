import { SITE_REALM } from './events.ts';

const TENANT = 'tenant:';

export function tenantRealm(tenant: string | undefined): string {
  return tenant === undefined ? SITE_REALM : `${TENANT}${tenant}`;
}

/** The realm of a token that is limited to some networks, and belongs to neither a tenant nor a host. */
export function tokenRealm(token: string): string {
  return `token:${token}`;
}

export function tenantOfRealm(realm: string): string | undefined {
  return realm.startsWith(TENANT) ? realm.slice(TENANT.length) : undefined;
}
