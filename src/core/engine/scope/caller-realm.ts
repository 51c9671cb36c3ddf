import { SITE_REALM } from '../../roster/events.ts';
import { tenantRealm, tokenRealm } from '../../roster/realm.ts';
import { type Scope, seesHosts } from './scope.ts';

/** Returns the realm of the roster in which a caller reports. */
export function realmOf(scope: Scope): string {
  if (scope.tenant !== undefined) return tenantRealm(scope.tenant);
  return seesHosts(scope) ? SITE_REALM : tokenRealm(scope.actor);
}
