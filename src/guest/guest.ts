import { PoolError } from '../errors.ts';

/** A VM as the API describes it. */
export interface GuestVm {
  readonly vm_id: string;
  readonly hostname: string | null;
  readonly nics: readonly GuestNic[];
}

interface GuestNic {
  readonly name: string;
  readonly mac: string | null;
  readonly addresses: readonly GuestAddress[];
}

export interface GuestAddress {
  readonly ip: string;
  readonly prefix_length: number;
  readonly gateway: string | null;
  readonly vrf: string;
  readonly dns_servers?: readonly string[];
  readonly domain?: string;
  readonly mtu?: number;
  readonly routes?: readonly Route[];
  readonly expires_at: string | null;
  readonly end_ip?: string;
  readonly floating?: boolean;
  readonly replaced_by?: string;
}

export interface Route {
  readonly to: string;
  readonly via: string;
}

/** What a guest configures. */
export interface Guest {
  readonly id: string;
  readonly hostname: string | undefined;
  readonly interfaces: readonly [GuestInterface, ...GuestInterface[]];
  /** The names of all NICs that have an address to configure, including those that a selection leaves out. */
  readonly nicNames: readonly string[];
}

export interface GuestInterface {
  /** The name of the NIC in ippool, which need not be valid in the guest. */
  readonly name: string;
  /** Its index in {@link Guest.nicNames}. */
  readonly position: number;
  readonly mac: string | undefined;
  readonly addresses: readonly GuestAddress[];
  /** The default routes. In a guest, only one interface has one for each family. */
  readonly gateway4: string | undefined;
  readonly gateway6: string | undefined;
  /** All other routes. */
  readonly routes: readonly Route[];
  readonly dnsServers: readonly string[];
  readonly domains: readonly string[];
  readonly mtu: number | undefined;
}

/** A part of a VM, for formats that cannot hold all of it. */
export interface Selection {
  readonly nic?: string | undefined;
  readonly family?: 4 | 6 | undefined;
}

/** Reports something that the configuration leaves out, or that makes it risky. */
export type Warn = (text: string) => void;

export const familyOf = (ip: string): 4 | 6 => (ip.includes(':') ? 6 : 4);
export const withPrefix = ({ ip, prefix_length }: GuestAddress): string => `${ip}/${prefix_length}`;
export const describeNic = ({ name }: { readonly name: string }): string =>
  name === '' ? 'the unnamed NIC' : `NIC ${JSON.stringify(name)}`;

/** The error for a VM that a format cannot express. */
export function formatError(text: string, field = 'format'): PoolError {
  return new PoolError('invalid_request', text, { field });
}

/**
 * What the guest of a VM configures. It leaves out the addresses that ippool may give to another VM while this one exists: floating
 * addresses, and those that a renumbering replaces.
 *
 * @throws PoolError `invalid_request` if no address is left, or two NICs cannot be told apart
 */
export function guestOf(vm: GuestVm, { nic, family }: Selection, warn: Warn): Guest {
  const nics = vm.nics
    .map((each) => ({ ...each, addresses: each.addresses.filter(isStatic) }))
    .filter(({ addresses }) => addresses.length > 0);
  const isSelected = ({ ip }: GuestAddress) => (family ?? familyOf(ip)) === familyOf(ip);
  // Gateways are chosen before the selection, so that files for single NICs add up to the whole configuration.
  const gateways = new Set<number>();
  const all = nics.map((each, position) => {
    return interfaceOf({ ...each, addresses: each.addresses.filter(isSelected) }, position, gateways);
  });
  const [first, ...others] = all.filter(({ name, addresses }) => (nic ?? name) === name && addresses.length > 0);
  const nicNames = nics.map(({ name }) => name);
  if (!first) {
    const what = `${family === undefined ? '' : `IPv${family} `}address${nic === undefined ? '' : ` on ${describeNic({ name: nic })}`}`;
    const text = `VM ${vm.vm_id} has no ${what} to configure; floating addresses, ranges, and delegated prefixes do not count`;
    throw formatError(text, nic === undefined ? 'vm_id' : 'nic');
  }
  const interfaces = [first, ...others] as const;
  refuseAmbiguous(interfaces);
  const lease = interfaces.flatMap(({ addresses }) => addresses).find(({ expires_at }) => expires_at !== null);
  if (lease)
    warn(`${lease.ip} expires at ${String(lease.expires_at)}, but the guest will keep using it: renew the VM's leases`);
  return { id: vm.vm_id, hostname: vm.hostname ?? undefined, interfaces, nicNames };
}

/** The only interface of a guest. @throws PoolError `invalid_request` */
export function onlyInterface({ interfaces }: Guest, format: string): GuestInterface {
  if (interfaces.length === 1) return interfaces[0];
  const names = interfaces.map(({ name }) => JSON.stringify(name)).join(', ');
  throw formatError(`The format ${format} describes one NIC: set nic to one of ${names}`, 'nic');
}

/** The address of a family; undefined if there is none. @throws PoolError `invalid_request` if there are several */
export function onlyAddress(nic: GuestInterface, family: 4 | 6, format: string): GuestAddress | undefined {
  const [address, second] = nic.addresses.filter(({ ip }) => familyOf(ip) === family);
  if (!second) return address;
  throw formatError(
    `The format ${format} holds one IPv${family} address, and ${describeNic(nic)} has several: use cloud-init`,
  );
}

function isStatic({ floating, replaced_by, end_ip }: GuestAddress): boolean {
  return !floating && replaced_by === undefined && end_ip === undefined;
}

/** @param gateways the families that have a default route; this interface adds its own */
function interfaceOf({ name, mac, addresses }: GuestNic, position: number, gateways: Set<number>): GuestInterface {
  const families = new Set(addresses.map(({ ip }) => familyOf(ip)));
  const listed = addresses.flatMap(({ routes = [] }) => routes).filter(({ via }) => families.has(familyOf(via)));
  const isDefault = ({ to }: Route) => to.endsWith('/0');
  const routers = [
    ...listed.filter(isDefault).map(({ via }) => via),
    ...addresses.flatMap(({ gateway }) => gateway ?? []),
  ];
  const gatewayOf = (family: 4 | 6) => {
    const gateway = gateways.has(family) ? undefined : routers.find((ip) => familyOf(ip) === family);
    if (gateway !== undefined) gateways.add(family);
    return gateway;
  };
  const mtus = addresses.flatMap(({ mtu }) => mtu ?? []);
  return {
    name,
    position,
    mac: mac ?? undefined,
    addresses,
    gateway4: gatewayOf(4),
    gateway6: gatewayOf(6),
    routes: listed.filter((route) => !isDefault(route) && listed.find(({ to }) => to === route.to) === route),
    dnsServers: [...new Set(addresses.flatMap(({ dns_servers = [] }) => dns_servers))],
    domains: [...new Set(addresses.flatMap(({ domain }) => domain ?? []))],
    mtu: mtus.length === 0 ? undefined : Math.min(...mtus),
  };
}

function refuseAmbiguous(interfaces: readonly GuestInterface[]): void {
  for (const [index, nic] of interfaces.entries()) {
    const earlier = interfaces.slice(0, index);
    const namesake = earlier.find(({ name }) => name === nic.name);
    if (namesake) throw sameNameError(namesake, nic);
    const other = earlier.find(({ mac }) => mac !== undefined && mac === nic.mac);
    if (!other) continue;
    const text = `The MAC ${String(nic.mac)} belongs to both ${describeNic(other)} and ${describeNic(nic)}: release the address of one, or set nic`;
    throw formatError(text, 'nic');
  }
}

function sameNameError(one: GuestInterface, other: GuestInterface): PoolError {
  if (one.addresses[0]?.vrf !== other.addresses[0]?.vrf)
    return formatError(`This VM has ${describeNic(one)} in several VRFs: set vrf to one of them`, 'vrf');
  const describe = ({ addresses, mac }: GuestInterface) =>
    `${addresses.map(({ ip }) => ip).join(', ')} ${mac === undefined ? 'without a MAC' : `with the MAC ${mac}`}`;
  const text =
    `This VM has ${describeNic(one)} twice (${describe(one)}; ${describe(other)}): declare the VM with a name and a MAC for each NIC. ` +
    'If these are VMs of different tenants, use a token that is limited to one tenant or its networks';
  return formatError(text, 'nic');
}
