import { addressField, cidrField, rangeField, rangesField, timeField } from '../../../api/validation/fields.ts';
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
  ...settings
}: NetworkNames & Pick<NetworkChange, 'label_changes'>) {
  const { vrf, gateway, ranges, excluded, pools, tags, name, description, expires_at, marks, ...more } =
    withOwnNames(settings);
  const { meta, rest } = takeMetadata(more);
  if (gateway === '') {
    throw new PoolError('invalid_request', 'gateway is invalid: use none for no gateway', { field: 'gateway' });
  }
  return {
    ...rest,
    meta: (marks ?? labelChanges) ? { ...meta, marks, labelChanges } : meta,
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
