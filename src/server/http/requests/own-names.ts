import type { NetworkRequest } from '../../../api/schemas/networks.ts';

/** The fields that a request for a network may set, other than its CIDR. */
export type NetworkNames = Partial<Omit<NetworkRequest, 'cidr'>>;

/** CloudPAM's types of pools that hold other pools. */
const CONTAINERS: readonly (string | null | undefined)[] = ['supernet', 'region', 'environment', 'vpc'];

/** Converts the names of DotMac and CloudPAM to ours, which take precedence. */
export function withOwnNames(body: NetworkNames) {
  const { network_name, network_type, tenant_id, type, source, is_active, dhcp_enabled, ...own } = body;
  const { tags: requested, labels, name, kind, drain, ...rest } = own;
  const added = Object.entries({ type: network_type ?? type, tenant: tenant_id, source }).flatMap(([key, value]) =>
    typeof value === 'string' ? [`${key}:${value}`] : [],
  );
  if (dhcp_enabled) added.push('dhcp');
  const { tags, pairs } = tagsAndLabels(requested);
  const hasSpaces = !name && network_name?.includes(' ') === true;
  return {
    ...rest,
    name: name || (network_name?.replaceAll(' ', '-') ?? name),
    kind: kind ?? (CONTAINERS.includes(type) ? 'container' : undefined),
    drain: drain ?? (typeof is_active === 'boolean' ? !is_active : undefined),
    labels: labels === undefined ? pairs : labels,
    // Our names have no spaces, because they also name subnets and appear in commands.
    marks: hasSpaces ? { dotmacName: network_name } : undefined,
    tags: added.length === 0 ? tags : [...new Set([...(tags ?? []), ...added])],
  };
}

/** Interprets a request's `tags`. A list is our tags; an object, as other products send, is key-value pairs, which become our labels. */
export function tagsAndLabels(requested: NetworkNames['tags']) {
  const isList = requested === null || requested === undefined || Array.isArray(requested);
  return isList ? { tags: requested, pairs: undefined } : { tags: undefined, pairs: requested };
}
