import { addressField, cidrField, rangeField, rangesField, timeField } from '../../../api/validation/fields.ts';
import { canonicalFixedMacs, canonicalRouteChanges } from '../../../api/metadata/metadata-values.ts';
import type { NetworkChange, NetworkRequest } from '../../../api/schemas/networks.ts';
import type { PoolRequests } from '../../../api/schemas/pools.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Address } from '../../../base/net/address.ts';
import { takeMetadata } from './metadata.ts';
import { type NetworkNames, withOwnNames } from './own-names.ts';

/** Converts the body that describes a new network. */
export function newNetworkOf({ cidr, ...rest }: NetworkRequest) {
  return { cidr: cidrField('cidr', cidr), ...specOf(rest) };
}

/** @throws PoolError `invalid_request` */
export function parseGatewayField(text: string): Address | 'first' | 'last' | null {
  if (text === 'none') return null;
  return text === 'first' || text === 'last' ? text : addressField('gateway', text);
}

function poolSpecOf({ range, share, ...rest }: PoolRequests[number], index: number) {
  return {
    ...rest,
    range: typeof range === 'string' ? rangeField(`pools[${index}].range`, range) : undefined,
    share: share ?? undefined,
  };
}

/** Parses the addresses and ranges in the settings of a network, which may have the names of other products. */
export function specOf({
  label_changes: labelChanges,
  tag_changes,
  excluded_changes,
  route_changes,
  fixed_mac_changes,
  ...settings
}: NetworkNames & Pick<NetworkChange, Extract<keyof NetworkChange, `${string}_changes`>>) {
  const { vrf, gateway, ranges, excluded, pools, tags, name, description, expires_at, marks, ...more } =
    withOwnNames(settings);
  const { meta, rest } = takeMetadata(more);
  if (gateway === '') {
    throw new PoolError('invalid_request', 'gateway is invalid: use none for no gateway', { field: 'gateway' });
  }

  const routeChanges = route_changes && canonicalRouteChanges(route_changes);
  const fixedMacChanges = fixed_mac_changes && canonicalFixedMacs(fixed_mac_changes);
  const hasChanges = (marks ?? labelChanges ?? routeChanges ?? fixedMacChanges) !== undefined;
  return {
    ...rest,
    meta: hasChanges ? { ...meta, marks, labelChanges, routeChanges, fixedMacChanges } : meta,
    ...(tag_changes && { tagChanges: tag_changes }),
    ...(excluded_changes && {
      excludedChanges: {
        add: rangesField('excluded_changes.add', excluded_changes.add ?? []),
        remove: rangesField('excluded_changes.remove', excluded_changes.remove ?? []),
      },
    }),
    vrf: vrf ?? undefined,
    // Responses show a missing name or description as "", and clients may send that back.
    name: name === '' ? null : name,
    description: description === '' ? null : description,
    expires_at: typeof expires_at === 'string' ? timeField('expires_at', expires_at) : expires_at,
    tags: tags === null ? ([] as const) : tags,
    gateway: gateway === undefined || gateway === null ? gateway : parseGatewayField(gateway),
    ranges: ranges === undefined ? undefined : rangesField('ranges', ranges ?? []),
    excluded: excluded === undefined ? undefined : rangesField('excluded', excluded ?? []),
    pools: pools === undefined ? undefined : (pools ?? []).map(poolSpecOf),
  };
}
