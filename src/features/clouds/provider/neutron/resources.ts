// https://docs.openstack.org/api-ref/network/v2/
import * as Type from 'typebox';
import type { Static } from 'typebox';
import { MARK_TAG } from '../../drift/action.ts';
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { parseMac } from '../../../../base/net/mac.ts';
import { resourceFields } from '../canonical.ts';
import { canonicalAddress, canonicalCidrs } from '../../../../base/net/canonical.ts';
import { present } from '../present.ts';

const Text = Type.Optional(Type.Union([Type.String(), Type.Null()]));
const NAMES = {
  id: Type.String(),
  project_id: Text,
  name: Text,
  tags: Type.Optional(Type.Array(Type.String())),
} as const;
const FixedIp = Type.Object({ subnet_id: Type.String(), ip_address: Type.String() });

/** The fields that ippool reads from each collection. Only these fields are requested from Neutron. */
export const COLLECTIONS = {
  networks: Type.Object(NAMES),
  subnets: Type.Object({
    ...NAMES,
    network_id: Type.String(),
    cidr: Type.String(),
    gateway_ip: Text,
    description: Text,
    allocation_pools: Type.Optional(Type.Array(Type.Unknown())),
  }),
  ports: Type.Object({
    ...NAMES,
    network_id: Type.String(),
    fixed_ips: Type.Array(FixedIp),
    mac_address: Text,
    device_owner: Text,
    device_id: Text,
    dns_name: Text,
  }),
  floatingips: Type.Object({ ...NAMES, floating_network_id: Type.String(), floating_ip_address: Type.String() }),
} as const;
export type NeutronCollection = keyof typeof COLLECTIONS;
export type Item<C extends NeutronCollection> = Static<(typeof COLLECTIONS)[C]>;

/** The placeholder CIDR of a subnet that is waiting for a delegated prefix. */
const PROVISIONAL = '::/64';
const MARK = new RegExp(String.raw`(?:^|\s)${MARK_TAG}=([0-9a-f-]{36})(?:\s|$)`);

export function translateNeutronNetwork(network: Item<'networks'>): ObservedNetwork {
  return { kind: 'network', ...namesOf(network), cidrs: [] };
}

/**
 * Translates a subnet, or returns an empty list if it has no prefix yet. The mark is stored in the description, because Neutron does not
 * accept tags when a subnet is created.
 */
export function translateNeutronSubnet(subnet: Item<'subnets'>): ObservedSubnet[] {
  const cidrs = canonicalCidrs([subnet.cidr]).filter((cidr) => cidr !== PROVISIONAL);
  const gateway = present({ gateway: canonicalAddress(subnet.gateway_ip ?? '') });
  const mark = present({ [MARK_TAG]: MARK.exec(subnet.description ?? '')?.[1] });
  return cidrs.map((cidr) => ({
    kind: 'subnet',
    ...namesOf(subnet, mark),
    network: subnet.network_id,
    cidrs: [cidr],
    ...gateway,
  }));
}

/** Returns an address for each fixed IP of a port. */
export function portAddresses(port: Item<'ports'>): ObservedAddress[] {
  const { id, network_id: network, device_owner: owner, device_id: device } = port;
  const source = !isFloating(port) && (owner || device) ? 'interface' : 'static';
  const vm = owner?.startsWith('compute:') ? device : undefined;
  const known = present({ mac: parseMac(port.mac_address ?? ''), vm, hostname: port.dns_name });
  return port.fixed_ips.flatMap(({ ip_address, subnet_id: subnet }) => {
    const ip = canonicalAddress(ip_address);
    return ip ? { kind: 'address', ...namesOf(port), id: `${id}/${ip}`, ip, source, network, subnet, ...known } : [];
  });
}

/** Whether a port only holds the address of a floating IP, whose ID is then its `device_id`. */
export const isFloating = ({ device_owner }: Item<'ports'>): boolean => device_owner === 'network:floatingip';

export function floatingAddresses(floating: Item<'floatingips'>): ObservedAddress[] {
  const ip = canonicalAddress(floating.floating_ip_address);
  return ip
    ? [{ kind: 'address', ...namesOf(floating), ip, source: 'static', network: floating.floating_network_id }]
    : [];
}

/** Splits a Neutron tag, which is a single string, by the convention `key=value`. Any other tag becomes a key with an empty value. */
export function parseTag(tag: string): readonly [key: string, value: string] {
  const [, key = tag, value = ''] = /^([^=]+)=(.*)$/s.exec(tag) ?? [];
  return [key, value];
}

function namesOf({ id, name, tags = [] }: Item<'networks'>, more = {}): ReturnType<typeof resourceFields> {
  return resourceFields(id, name ?? undefined, { ...Object.fromEntries(tags.toSorted().map(parseTag)), ...more });
}
