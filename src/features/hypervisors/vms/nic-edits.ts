// Finds the allocations that an edit of NICs gives another MAC or another address.
import { invalid, PoolError } from '../../../base/errors.ts';
import { lengthAdvice } from '../../../base/net/cidr.ts';
import { type Realms, severalRealmsError } from '../../../core/engine/scope/realms.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isFixedAddress, type Replaced } from './replacer.ts';
import { isSameAllocation, shareNetwork, type Vm, type VmNic } from './vm.ts';
import { hasIp } from '../../../core/allocations/vm-choice.ts';

export interface NicEdit {
  /** The name, the MAC, or an address of the NIC. It may be omitted if only one NIC can be meant. */
  readonly nic: string | undefined;
  readonly mac?: string | undefined;
  /** Each replaces the address that the NIC has in the same network. */
  readonly ips: readonly string[];
  /** What precedes the name of a field in an error, such as `nics[0].`. */
  readonly path: string;
}

interface NewAddress {
  readonly ip: string;
  readonly field: string;
}

/** Returns the new MAC of each allocation of the edited NICs. A floating address keeps the MAC of its service. */
export function newMacsOf(
  vm: Vm,
  all: readonly LocatedAllocation[],
  edits: readonly NicEdit[],
): Map<LocatedAllocation, string> {
  const byNic = new Map<VmNic, NicEdit>();
  for (const edit of edits.filter(({ mac }) => mac !== undefined)) {
    const [nic, another] = nicsMeantBy(edit, vm, all);
    if (!nic || another) {
      throw invalid(`${edit.path}nic`, `several NICs of ${vm.id} match: name one by its name, MAC, or address`);
    }
    if (byNic.has(nic)) throw invalid(`${edit.path}nic`, 'another entry already changes the MAC of this NIC');
    byNic.set(nic, edit);
  }

  const macs = new Map<LocatedAllocation, string>();
  for (const [nic, { mac = '', path }] of byNic) {
    // NICs with the same name may get the same MAC, which joins them.
    const isRival = (other: VmNic) =>
      other.name !== nic.name && shareNetwork(nic, other) && (byNic.get(other)?.mac ?? other.mac) === mac;
    if (mac !== nic.mac && vm.nics.some(isRival)) {
      throw invalid(`${path}mac`, `another NIC of this VM has the MAC ${mac} in the same network`);
    }
    for (const located of allocationsOf([nic], all)) {
      if (!located.allocation.attributes.floating) macs.set(located, mac);
    }
  }
  return macs;
}

/** Returns the new address of each allocation that is replaced. @throws PoolError `invalid_address`, `ambiguous_vrf`, `address_mismatch` */
export function newAddressesOf(
  realms: Realms,
  vm: Vm,
  all: readonly LocatedAllocation[],
  edits: readonly NicEdit[],
): Map<LocatedAllocation, NewAddress> {
  const addresses = new Map<LocatedAllocation, NewAddress>();
  for (const edit of edits) {
    const field = `${edit.path}ips`;
    for (const ip of edit.ips) {
      const old = predecessorOf(realms, vm, all, edit, ip);
      if (addresses.has(old)) throw invalid(field, 'it has two addresses for one network');

      const { network } = old;
      const isTaken = [...addresses].some(
        ([other, wanted]) => other.network === network && network.offsetOf(wanted.ip) === network.offsetOf(ip),
      );
      if (isTaken) throw invalid(field, `two NICs cannot both get ${ip}`);
      addresses.set(old, { ip, field });
    }
  }
  return new Map([...addresses].filter(([old, { ip }]) => !hasIp(old, ip)));
}

/** Refuses a new address that has a different fixed MAC, if its NIC has other addresses, which would keep the old MAC. */
export function refusePartialMac(
  { allocated, released }: Replaced,
  all: readonly LocatedAllocation[],
  field: string,
): void {
  const { nic, attributes } = allocated.allocation;
  if (attributes.mac === released.allocation.attributes.mac) return;
  if (all.filter(({ allocation }) => allocation.nic === nic).length === 1) return;
  const text = `The new address has the fixed MAC ${String(attributes.mac)}, which its NIC lacks: declare all NICs with that MAC and with replace`;
  throw new PoolError('address_mismatch', text, { field });
}

function nicsMeantBy({ nic, mac, ips, path }: NicEdit, vm: Vm, all: readonly LocatedAllocation[]): readonly VmNic[] {
  if (nic === undefined) return vm.nics;

  const has = ({ addresses }: VmNic, text: string) =>
    addresses.some(
      (each) =>
        each.allocation.nic === text || each.allocation.attributes.mac === text.toLowerCase() || hasIp(each, text),
    );
  const named = vm.nics.filter((each) => has(each, nic));
  if (named.length > 0) return named;

  // A repeated request names the NIC by the MAC or the address that it had before.
  const edited = vm.nics.filter((each) => ips.every((ip) => has(each, ip)) && (mac ?? each.mac) === each.mac);
  if (edited.length > 0) return edited;
  throw invalid(`${path}nic`, `${vm.id} has no NIC ${JSON.stringify(nic)}, only ${namesOf(all)}`);
}

function predecessorOf(
  realms: Realms,
  vm: Vm,
  all: readonly LocatedAllocation[],
  edit: NicEdit,
  ip: string,
): LocatedAllocation {
  const ofNic = allocationsOf(nicsMeantBy(edit, vm, all), all);
  const near = ofNic.filter(({ network }) => network.offsetOf(ip) !== undefined);
  // A NIC may have a list of addresses in one network, named `eth0`, `eth0#1`, and so on.
  const named = near.filter((each) => each.allocation.nic === edit.nic || hasIp(each, edit.nic ?? ''));
  const meant = named.length > 0 ? named : near;
  const candidates = meant.some(isFixedAddress) ? meant.filter(isFixedAddress) : meant;

  const [first, second] = candidates;
  if (!first) {
    const networks = [...new Set(ofNic.map(({ network }) => network.cidrText))].join(' or ');
    const text =
      lengthAdvice(ip) ??
      `${JSON.stringify(ip)} is not an address in ${networks}. To move ${vm.id} to another network, declare all its NICs`;
    throw new PoolError('invalid_address', text, { field: `${edit.path}ips`, ip });
  }
  if (!second) return first;

  if (realms.of(candidates).length > 1) throw severalRealmsError(vm.id, candidates, 'name the NIC');
  const text = `${vm.id} has several NICs in ${first.network.cidrText} (${namesOf(candidates)}): choose one with nic (--nic)`;
  throw new PoolError('address_mismatch', text, { field: `${edit.path}nic`, network: first.network.id });
}

function allocationsOf(nics: readonly VmNic[], all: readonly LocatedAllocation[]): LocatedAllocation[] {
  const addresses = nics.flatMap((nic) => nic.addresses);
  return all.filter((located) => addresses.some((each) => isSameAllocation(each, located)));
}

function namesOf(all: readonly LocatedAllocation[]): string {
  const names = all.map(({ allocation: { nic, attributes } }) => (nic === '' ? (attributes.mac ?? '""') : nic));
  return [...new Set(names)].slice(0, 16).join(', ');
}
