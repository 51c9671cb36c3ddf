import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import { type IpAddress, netboxIdOf } from './address.ts';
import { prefixId, rangeId, vrfId } from './ids.ts';
import { type IpRange, type NetboxPrefix, prefixStatusOf } from './prefixes.ts';
import { NETBOX_ROLES, NETBOX_STATUSES, PREFIX_STATUSES } from './requests.ts';

// Objects in the shapes of NetBox 4. `root` is the URL of the API, without a slash at its end.

export function vrfView(root: string, name: string) {
  const id = vrfId(name);
  return { id, url: `${root}/ipam/vrfs/${id}/`, display: name, name, rd: null, description: '' };
}

export function prefixView(root: string, prefix: NetboxPrefix): object {
  const { cidrText, settings, created_at, updated_at } = prefix;
  return {
    ...headOf(root, 'prefixes', prefixId(prefix), cidrText, prefix),
    prefix: cidrText,
    status: choiceOf(PREFIX_STATUSES, prefixStatusOf(prefix)),
    description: settings.description ?? '',
    role: null,
    vlan: null,
    scope_type: null,
    scope_id: null,
    scope: null,
    is_pool: false,
    mark_utilized: false,
    children: 0,
    _depth: 0,
    ...tailOf(created_at, updated_at),
  };
}

export function rangeView(root: string, { network, pool }: IpRange): object {
  const { range, purpose = '' } = pool.settings;
  return {
    ...headOf(root, 'ip-ranges', rangeId(network, range), range, network),
    start_address: withLength(network, pool.first),
    end_address: withLength(network, pool.last),
    size: Math.min(Number(pool.last - pool.first + 1n), Number.MAX_SAFE_INTEGER),
    status: choiceOf(NETBOX_STATUSES, 'active'),
    description: purpose,
    role: null,
    mark_populated: false,
    mark_utilized: false,
    ...tailOf(network.created_at, network.updated_at),
  };
}

export function addressView(root: string, row: IpAddress): object {
  const address = withLength(row.network, row.offset);
  return {
    ...headOf(root, 'ip-addresses', netboxIdOf(row), address, row.network),
    address,
    status: choiceOf(NETBOX_STATUSES, row.status) ?? choiceOf(NETBOX_STATUSES, 'active'),
    role: choiceOf(NETBOX_ROLES, row.role),
    dns_name: row.dnsName,
    description: row.description,
    assigned_object_type: null,
    assigned_object_id: null,
    assigned_object: null,
    nat_inside: null,
    nat_outside: [],
    ...tailOf(row.since, row.since),
  };
}

export function availableView(root: string, network: Network, offset: bigint): object {
  return { family: network.cidr.family, address: withLength(network, offset), vrf: vrfOf(root, network) };
}

export function availablePrefixView(root: string, parent: NetboxPrefix, cidr: Cidr): object {
  return { family: cidr.family, prefix: formatCidr(cidr), vrf: vrfOf(root, parent) };
}

/** The response to OPTIONS, in which Ansible looks up the values of choices. @param fields the labels of each field's choices */
export function optionsView(fields: Readonly<Record<string, Readonly<Record<string, string>>>>): object {
  const described = Object.entries(fields).map(([name, labels]): [string, object] => [
    name,
    { choices: Object.entries(labels).map(([value, label]) => ({ value, display_name: label })) },
  ]);
  return { actions: { POST: Object.fromEntries(described) } };
}

function headOf(root: string, kind: string, id: number, display: string, network: NetboxPrefix): object {
  const family = { value: network.cidr.family, label: `IPv${network.cidr.family}` };
  return { id, url: `${root}/ipam/${kind}/${id}/`, display, family, vrf: vrfOf(root, network), tenant: null };
}

function tailOf(created: number, updated: number): object {
  const times = { created: new Date(created).toISOString(), last_updated: new Date(updated).toISOString() };
  return { comments: '', tags: [], custom_fields: {}, ...times };
}

function vrfOf(root: string, { vrf }: NetboxPrefix): object | null {
  return vrf === DEFAULT_VRF ? null : vrfView(root, vrf);
}

function choiceOf(labels: Readonly<Record<string, string>>, value: string): object | null {
  return Object.hasOwn(labels, value) ? { value, label: labels[value] } : null;
}

function withLength(network: Network, offset: bigint): string {
  return `${network.ipAt(offset)}/${network.subnets?.length ?? network.cidr.prefixLength}`;
}
