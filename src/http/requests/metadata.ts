import { addressField, cidrField, invalid, macField } from '../../api/fields.ts';
import { METADATA_FIELDS, type MetadataField } from '../../api/metadata-fields.ts';
import { BITS, formatAddress } from '../../net/address.ts';
import { formatCidr } from '../../net/cidr.ts';
import { findSpecialUse } from '../../net/special-use.ts';
import type { MetadataChange, Route } from '../../service/networks/networks.ts';

const FIELDS: readonly (readonly [string, MetadataField])[] = Object.entries(METADATA_FIELDS);
/** Our name of each name that a request may use. */
const OWN_NAMES: ReadonlyMap<string, string> = new Map(
  FIELDS.flatMap(([name, { aliases = [] }]) => [name, ...aliases].map((one) => [one, name] as const)),
);

/** Separates the metadata in a body from its other members; our own names take precedence. @returns `meta` undefined: there is none @throws PoolError `invalid_request` */
export function takeMetadata<Body extends object>(body: Body): { meta: MetadataChange | undefined; rest: Body } {
  const rest: Record<string, unknown> = {};
  const meta: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(body)) {
    const own = OWN_NAMES.get(name);
    if (own === undefined) rest[name] = value;
    else if (value === undefined) continue;
    else if (name === own || !(own in meta)) meta[own] = canonical(own, value);
  }
  return { meta: Object.keys(meta).length === 0 ? undefined : meta, rest: rest as Body };
}

/** Addresses in their one spelling. The schemas have checked everything else. */
function canonical(name: string, value: unknown): unknown {
  if (value === null) return null;
  if (name === 'dns_servers') return (value as string[]).map((text) => addressText(name, text));
  if (name === 'ntp_servers') return (value as string[]).map((text) => serverText(name, text));
  if (name === 'boot_server') return serverText(name, value as string);
  if (name === 'routes') return (value as Route[]).map(routeOf);
  if (name === 'fixed_macs') return fixedMacsOf(value as Record<string, string>);
  return value;
}

function fixedMacsOf(requested: Readonly<Record<string, string>>): Record<string, string> {
  const macs: Record<string, string> = {};
  for (const [text, mac] of Object.entries(requested)) {
    const ip = addressText('fixed_macs', text);
    if (ip in macs) throw invalid('fixed_macs', `it lists ${ip} twice`);
    macs[ip] = macField('fixed_macs', mac);
  }
  return macs;
}

function addressText(field: string, text: string): string {
  const { family, value } = addressField(field, text);
  return formatAddress(family, value);
}

/** A server that guests can reach. Clouds offer time at link-local addresses. `dns_servers` stays unchecked, for compatibility. */
function serverText(field: string, text: string): string {
  const { family, value } = addressField(field, text);
  const use = findSpecialUse({ family, base: value, prefixLength: BITS[family] });
  if (!use || use.name === 'link-local') return formatAddress(family, value);
  throw invalid(field, `${text} is in ${use.cidr} (${use.name}); use the address of a server`);
}

function routeOf({ to, via }: Route): Route {
  const cidr = cidrField('routes', to);
  if (addressField('routes', via).family === cidr.family)
    return { to: formatCidr(cidr), via: addressText('routes', via) };
  throw invalid('routes', `${via} is not in the same address family as ${to}`);
}
