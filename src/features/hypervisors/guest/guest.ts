import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { networkWordsOf } from '../../../base/remedy.ts';
import {
  conflictsOf,
  familyOf,
  foreignRoutesOf,
  type InterfaceSettings,
  interfaceSettingsOf,
  type NicAddress,
  type WarnAboutGuest,
} from './settings.ts';

/** A VM as the API describes it. */
export interface GuestVm {
  readonly vm_id: string;
  readonly hostname: string | null;
  readonly nics: readonly GuestNic[];
}

interface GuestNic {
  readonly name: string;
  readonly mac: string | null;
  /** The NIC's position in the VM's declaration, if that differs from its index in `nics`. */
  readonly position?: number;
  readonly addresses: readonly ConfiguredAddress[];
}

type NumberedNic = GuestNic & Pick<GuestInterface, 'position' | 'isDeclared'>;

export interface ConfiguredAddress extends NicAddress {
  readonly vrf: string;
  /** The CIDR of its network. */
  readonly network?: string;
  readonly declared?: boolean;
  readonly expires_at: string | null;
  readonly end_ip?: string;
  readonly floating?: boolean;
  readonly replaced_by?: string;
}

/** The network configuration of a guest, independent of any output format. */
export interface GuestNetworking {
  readonly id: string;
  readonly hostname: string | undefined;
  readonly interfaces: readonly [GuestInterface, ...GuestInterface[]];
  /** The names of all NICs that have an address to configure, including those that a selection leaves out. */
  readonly nicNames: readonly string[];
  /** The highest number of a NIC, plus one. */
  readonly nicCount: number;
}

export interface GuestInterface extends InterfaceSettings {
  /** The name of the NIC in ippool, which need not be valid in the guest. */
  readonly name: string;
  /** The NIC's number, from 0. */
  readonly position: number;
  /** Whether the number comes from a declaration, instead of the names of the NICs. */
  readonly isDeclared: boolean;
  readonly mac: string | undefined;
  /** Set if the NIC has a name such as `eth0.20`, and the MAC of another NIC. */
  readonly vlan: { readonly id: number; readonly link: string } | undefined;
  readonly addresses: readonly ConfiguredAddress[];
}

/** Selects one NIC or address family of a VM, for formats that cannot describe all of them. */
export interface Selection {
  readonly nic?: string | undefined;
  readonly family?: 4 | 6 | undefined;
}

const MAX_VLAN_ID = 4094;

export const describeNic = ({ name }: { readonly name: string }): string =>
  name === '' ? 'the unnamed NIC' : `NIC ${JSON.stringify(name)}`;

/** The error for a VM that a format cannot express. */
export function formatError(text: string, field = 'format'): PoolError {
  return new PoolError('invalid_request', text, { field });
}

/**
 * Computes the configuration of a VM's guest. It omits the addresses that ippool may give to another VM while this VM exists: floating
 * addresses, and addresses that are being replaced. It also omits ranges and delegated prefixes.
 *
 * @throws PoolError `invalid_request` if no address is left, or two NICs cannot be told apart
 */
export function guestOf(vm: GuestVm, { nic, family }: Selection, warn: WarnAboutGuest): GuestNetworking {
  const nics = staticNicsOf(vm);
  const isSelected = ({ ip }: ConfiguredAddress) => (family ?? familyOf(ip)) === familyOf(ip);
  // Gateways are chosen before the selection, so that files for single NICs add up to the whole configuration.
  const selected = nics.map((each) => ({ ...each, addresses: each.addresses.filter(isSelected) }));
  const all = selected.map((each) => ({
    ...each,
    mac: each.mac ?? undefined,
    vlan: vlanOf(each, nics),
    ...interfaceSettingsOf(each, selected),
  }));
  const [first, ...others] = all.filter(({ name, addresses }) => (nic ?? name) === name && addresses.length > 0);
  const nicNames = nics.map(({ name }) => name);
  if (!first) {
    const what = `${family === undefined ? '' : `IPv${family} `}address${nic === undefined ? '' : ` on ${describeNic({ name: nic })}`}`;
    const text = `VM ${vm.vm_id} has no ${what} to configure; floating addresses, ranges, and delegated prefixes do not count`;
    throw formatError(text, nic === undefined ? 'vm_id' : 'nic');
  }

  const interfaces = [first, ...others] as const;
  refuseNamesakes(interfaces);

  const lease = interfaces.flatMap(({ addresses }) => addresses).find(({ expires_at }) => expires_at !== null);
  if (lease) {
    warn(`${lease.ip} expires at ${String(lease.expires_at)}, but the guest will keep using it: renew the VM's leases`);
  }
  for (const each of interfaces) {
    conflictsOf(each).forEach(warn);
    if (family === undefined) foreignRoutesOf(each, describeNic(each)).forEach(warn);
  }

  const nicCount = Math.max(...nics.map(({ position }) => position)) + 1;
  return { id: vm.vm_id, hostname: vm.hostname ?? undefined, interfaces, nicNames, nicCount };
}

/** Says how to give a NIC a MAC. One address is enough, because the NIC's other addresses then count as having that MAC. */
export function macAdviceFor([address]: readonly Pick<ConfiguredAddress, 'ip' | 'vrf'>[]): string {
  const { ip = 'IP', vrf = DEFAULT_VRF } = address ?? {};
  const place = networkWordsOf(ip, vrf);
  return `To set its MAC and keep its address, run: ippool allocation edit ${place} --mac MAC (or --mac auto)`;
}

/** The number in a name such as `eth1` or `net1`. */
export function interfaceNumberIn(name: string): number | undefined {
  const digits = /^(?:eth|net)(0|[1-9]\d?)$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** The only interface of a guest. @throws PoolError `invalid_request` */
export function onlyInterface({ interfaces }: GuestNetworking, format: string): GuestInterface {
  if (interfaces.length === 1) return interfaces[0];
  const names = interfaces.map(({ name }) => JSON.stringify(name)).join(', ');
  throw formatError(`The format ${format} describes one NIC: set nic to one of ${names}`, 'nic');
}

/** Returns the NIC's only address of a family, or undefined if it has none. @throws PoolError `invalid_request` if there are several */
export function onlyAddress(nic: GuestInterface, family: 4 | 6, format: string): ConfiguredAddress | undefined {
  const [address, second] = nic.addresses.filter(({ ip }) => familyOf(ip) === family);
  if (!second) return address;
  throw formatError(
    `The format ${format} holds one IPv${family} address, and ${describeNic(nic)} has several: use cloud-init`,
  );
}

function isStatic({ floating, replaced_by, end_ip }: ConfiguredAddress): boolean {
  return !floating && replaced_by === undefined && end_ip === undefined;
}

/** The NICs that have an address to configure. Each is numbered by its position in the declaration, or else by its name. */
function staticNicsOf(vm: GuestVm): NumberedNic[] {
  const nics: NumberedNic[] = [];
  for (const [index, nic] of vm.nics.entries()) {
    const addresses = nic.addresses.filter(isStatic);
    const isDeclared = nic.addresses.some(({ declared }) => declared);
    let position = isDeclared ? (nic.position ?? index) : (interfaceNumberIn(nic.name) ?? nics.length);
    while (nics.some((other) => other.position === position)) position++;
    if (addresses.length > 0) nics.push({ ...nic, addresses, position, isDeclared });
  }
  return nics;
}

function vlanOf(nic: GuestNic, nics: readonly GuestNic[]): GuestInterface['vlan'] {
  const [, link, id] = /^([a-z][\w-]*)\.([1-9]\d{0,3})$/.exec(nic.name) ?? [];
  const isShared = nic.mac !== null && nics.some(({ name, mac }) => name !== nic.name && mac === nic.mac);
  return link !== undefined && isShared && Number(id) <= MAX_VLAN_ID ? { id: Number(id), link } : undefined;
}

function refuseNamesakes(interfaces: readonly GuestInterface[]): void {
  for (const [index, nic] of interfaces.entries()) {
    const namesake = interfaces.slice(0, index).find(({ name }) => name === nic.name);
    if (namesake) throw sameNameError(namesake, nic);
  }
}

/** Returns another of these interfaces that has the same MAC. */
export function twinOf(nic: GuestInterface, interfaces: readonly GuestInterface[]): GuestInterface | undefined {
  return interfaces.find((other) => other !== nic && other.mac !== undefined && other.mac === nic.mac);
}

/** @throws PoolError `invalid_request` if another of these interfaces has the same MAC */
export function refuseTwin(nic: GuestInterface, interfaces: readonly GuestInterface[]): void {
  const twin = twinOf(nic, interfaces);
  if (!twin) return;
  const text = `This format cannot tell ${describeNic(nic)} from ${describeNic(twin)}, which has the same MAC: set nic to one of them`;
  throw formatError(text, 'nic');
}

function sameNameError(one: GuestInterface, other: GuestInterface): PoolError {
  if (one.addresses[0]?.vrf !== other.addresses[0]?.vrf) {
    return formatError(`This VM has ${describeNic(one)} in several VRFs: set vrf to one of them`, 'vrf');
  }
  const describe = ({ addresses, mac }: GuestInterface) =>
    `${addresses.map(({ ip }) => ip).join(', ')} ${mac === undefined ? 'without a MAC' : `with the MAC ${mac}`}`;
  const text =
    `This VM has ${describeNic(one)} twice (${describe(one)}; ${describe(other)}): declare the VM with a name and a MAC for each NIC. ` +
    'If these are VMs of different tenants, use a token that is limited to one tenant or its networks';
  return formatError(text, 'nic');
}
