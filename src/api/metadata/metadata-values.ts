import type { EntryChanges } from '../../base/collections/list-change.ts';
import { BITS, formatAddress } from '../../base/net/address.ts';
import { formatCidr } from '../../base/net/cidr.ts';
import { findSpecialUse } from '../../base/net/special-use.ts';
import { addressField, cidrField, invalid, macField } from '../validation/fields.ts';

interface Route {
  readonly to: string;
  readonly via: string;
}

/** Checks and normalizes the addresses in the value of a field. Its schema has checked the rest. @throws PoolError `invalid_request` */
export function canonicalValue(name: string, value: unknown): unknown {
  if (value === null) return null;
  if (name === 'dns_servers') return (value as string[]).map((text) => addressText(name, text));
  if (name === 'ntp_servers') return (value as string[]).map((text) => serverText(name, text));
  if (name === 'boot_server') return serverText(name, value as string);
  if (name === 'routes') return (value as Route[]).map(routeOf);
  if (name === 'fixed_macs') return canonicalFixedMacs(value as Record<string, string>);
  return value;
}

/** Checks and normalizes the destinations and next hops in `route_changes`. @throws PoolError `invalid_request` */
export function canonicalRouteChanges(changes: EntryChanges): EntryChanges {
  const entries = Object.entries(changes).map(([to, via]) => {
    const route = via === null ? { to: formatCidr(cidrField('routes', to)), via } : routeOf({ to, via });
    return [route.to, route.via] as const;
  });
  return Object.fromEntries(entries);
}

/** Checks and normalizes the addresses and MACs in `fixed_macs` or `fixed_mac_changes`. @throws PoolError `invalid_request` */
export function canonicalFixedMacs(requested: EntryChanges): EntryChanges {
  const macs: Record<string, string | null> = {};
  for (const [text, mac] of Object.entries(requested)) {
    const ip = addressText('fixed_macs', text);
    if (ip in macs) throw invalid('fixed_macs', `it lists ${ip} twice`);
    macs[ip] = mac === null ? null : macField('fixed_macs', mac);
  }
  return macs;
}

function addressText(field: string, text: string): string {
  const { family, value } = addressField(field, text);
  return formatAddress(family, value);
}

/**
 * Normalizes the address of a server, and refuses special-use addresses that guests cannot reach. Link-local addresses are allowed, because
 * clouds offer NTP there. `dns_servers` is not checked like this, for compatibility.
 */
function serverText(field: string, text: string): string {
  const { family, value } = addressField(field, text);
  const use = findSpecialUse({ family, base: value, prefixLength: BITS[family] });
  if (!use || use.name === 'link-local') return formatAddress(family, value);
  throw invalid(field, `${text} is in ${use.cidr} (${use.name}); use the address of a server`);
}

function routeOf({ to, via }: Route): Route {
  const cidr = cidrField('routes', to);
  if (addressField('routes', via).family === cidr.family) {
    return { to: formatCidr(cidr), via: addressText('routes', via) };
  }
  throw invalid('routes', `${via} is not in the same address family as ${to}`);
}
