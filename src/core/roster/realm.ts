import { SITE_REALM } from './events.ts';

const TENANT = 'tenant:';
const TOKEN = 'token:';

export function tenantRealm(tenant: string | undefined): string {
  return tenant === undefined ? SITE_REALM : `${TENANT}${tenant}`;
}

/** The realm of a token that is limited to some networks, and belongs to neither a tenant nor a host. */
export function tokenRealm(token: string): string {
  return `${TOKEN}${token}`;
}

/** Whether two realms can have the same VM. */
export function areRelated(a: string, b: string): boolean {
  return a === b || a === SITE_REALM || b === SITE_REALM;
}

export function isTokenRealm(realm: string): boolean {
  return realm.startsWith(TOKEN);
}

export function tenantOfRealm(realm: string): string | undefined {
  return realm.startsWith(TENANT) ? realm.slice(TENANT.length) : undefined;
}
