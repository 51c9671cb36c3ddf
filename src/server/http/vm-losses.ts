// What a request takes away from a VM unasked; see losses.ts. Its commands always name the VRF, because another VRF may have the same ID.
import { abbreviateNames } from '../../base/abbreviate.ts';
import { inflect } from '../../base/plural.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import { command } from '../../core/engine/wording/remedy.ts';
import type { LocatedAllocation } from '../../core/pool/allocation/located-allocation.ts';
import { newNicName } from '../../core/pool/owner/nic-name.ts';
import type { DeclarationChange } from '../../features/hypervisors/vms/changes.ts';
import type { Declaration } from '../../features/hypervisors/vms/declaration.ts';
import { isSameAllocation, macsOf, type Vm, type VmAddress } from '../../features/hypervisors/vms/vm.ts';
import { type Loss, missingFrom, REPLACES } from './losses.ts';

export function lostByDeclaration(scope: Scope, declaration: Declaration, change: DeclarationChange): Loss[] {
  if (declaration.nics.length === 0) return [];
  const ofAliases = declaration.names?.aliases ? lostVmAliases(change.before, change.vm) : [];
  return [...omittedAddresses(scope, declaration, change), ...ofAliases, ...lostFirstPlaces(change)];
}

function omittedAddresses({ host }: Scope, declaration: Declaration, change: DeclarationChange): Loss[] {
  const { id } = change.vm;
  const omitted = change.released.filter(({ replacedBy }) => !replacedBy);
  if (omitted.length === 0) return [];

  const names = abbreviateNames(omitted.map((each) => `${ipOf(each)} (${each.allocation.nic})`));
  const problem = `This declaration takes ${names} away from VM ${id}, because it must list every NIC and network that stays`;
  const warning =
    host === undefined ? problem : `${problem}. A host's token cannot restore an address, so ask an admin`;

  const restores = vrfsOf(omitted).map((vrf) => {
    const ips = omitted.filter(({ network }) => network.vrf === vrf).map(ipOf);
    return command('vm restore', id, '--ip', ips.join(), '--vrf', vrf);
  });
  return [{ warning, undo: [...restores, ...renamingsOf(declaration, change)] }];
}

/** An address comes back with its former names. This returns the command that gives it the names which the declaration has changed. */
function renamingsOf({ hostname, names = {} }: Declaration, { before, vm }: DeclarationChange): string[] {
  const flags = [
    ...(hostname !== undefined && vm.hostname !== before.hostname ? ['--hostname', vm.hostname ?? ''] : []),
    ...(names.ptr !== undefined && vm.ptr !== before.ptr ? ['--ptr', vm.ptr ?? 'none'] : []),
  ];
  // If the new list lacks an alias, the command for that loss sets the aliases.
  const hasNewAliases = names.aliases !== undefined && vm.aliases?.join() !== before.aliases?.join();
  if (hasNewAliases && lostVmAliases(before, vm).length === 0) flags.push('--aliases', vm.aliases?.join() ?? 'none');
  return flags.length === 0 ? [] : [vmSetCommand(before, flags)];
}

/**
 * A guest's configuration takes the main address and the gateway from the first address of each family. The declared addresses of a NIC are
 * in the order of their networks, which existing configurations rely on, so a new address may displace the first.
 */
function lostFirstPlaces({ before, vm, declared, released }: DeclarationChange): Loss[] {
  const displacements = declared.flatMap((added) => {
    const { vrf, cidr } = added.network;
    const alikeIn = (each: Vm) =>
      addressesOf(each).filter(
        ({ network, allocation }) =>
          network.vrf === vrf && network.cidr.family === cidr.family && !allocation.attributes.floating,
      );
    const [former] = alikeIn(before);
    const [first, ...others] = alikeIn(vm);
    if (!added.created || !former || !first || !isSameAllocation(first, added)) return [];
    const displaced = others.find((each) => isSameAllocation(each, former) && !each.replacedBy);
    return displaced ? { added, displaced } : [];
  });
  if (displacements.length === 0) return [];

  const places = displacements.map(({ added, displaced }) => `${ipOf(added)} before ${ipOf(displaced)}`);
  const networks = displacements.map(({ added }) => added.network.cidrText);
  const problem = `This declaration puts ${abbreviateNames(places)}, the first address of VM ${vm.id}`;
  const warning = `${problem}, which can change its gateway. To avoid that, give ${abbreviateNames(networks)} a later NIC`;

  // A second declaration would release any omitted addresses again, after they have been restored.
  const isOnOneNic = displacements.every(({ added, displaced }) => added.allocation.nic === displaced.allocation.nic);
  const canMove = isOnOneNic && released.every(({ replacedBy }) => replacedBy);
  return [{ warning, undo: canMove ? movesToNewNic(vm, addedBeside(declared, displacements)) : [] }];
}

/** Returns the new addresses that have the NIC and the family of a displaced one. Any of them could be the next to displace it. */
function addedBeside(
  declared: DeclarationChange['declared'],
  displacements: readonly { readonly displaced: LocatedAllocation }[],
): LocatedAllocation[] {
  return declared.filter(
    ({ created, network, allocation }) =>
      created &&
      displacements.some(
        ({ displaced }) =>
          displaced.allocation.nic === allocation.nic && displaced.network.cidr.family === network.cidr.family,
      ),
  );
}

/** Returns the commands that release some new addresses, and give their networks a NIC behind the others. */
function movesToNewNic(vm: Vm, moved: readonly LocatedAllocation[]): string[] {
  const nicFlagOf = (name: string, addresses: readonly LocatedAllocation[], ...more: string[]) => [
    '--nic',
    [name, ...addresses.map(({ network }) => `network=${network.id}`), ...more].join(),
  ];
  const kept = vm.nics.flatMap(({ name, addresses }) => {
    const staying = addresses.filter(
      (each) => each.isDeclared && !moved.some((other) => isSameAllocation(each, other)),
    );
    return staying.length === 0 ? [] : nicFlagOf(name, staying);
  });

  const newName = newNicName((name) => name === 'eth0' || vm.nics.some((nic) => nic.name === name));
  const added = nicFlagOf(newName, moved, ...(macsOf(moved).length > 0 ? ['mac=auto'] : []));
  const releases = moved.map((each) => command('release', ipOf(each), '--network', each.network.id));
  return [...releases, vmSetCommand(vm, [...kept, ...added])];
}

export function lostVmAliases(before: Vm, { id, aliases }: Vm): Loss[] {
  return lostAliases(`VM ${id}`, before.aliases, aliases, (all) => vmSetCommand(before, ['--aliases', all]));
}

export function lostAddressAliases(before: readonly LocatedAllocation[], after: readonly LocatedAllocation[]): Loss[] {
  return after.flatMap((located) => {
    const { network, allocation } = located;
    const former = before.find((each) => isSameAllocation(each, located))?.allocation;
    const ip = ipOf(located);
    const undoWith = (all: string) => command('allocation edit', ip, '--network', network.id, '--aliases', all);
    return lostAliases(ip, former?.attributes.meta?.aliases, allocation.attributes.meta?.aliases, undoWith);
  });
}

function lostAliases(
  subject: string,
  before: readonly string[] | undefined,
  after: readonly string[] | undefined,
  undoWith: (all: string) => string,
): Loss[] {
  const lost = missingFrom(after ?? [], before ?? []);
  if (!after || lost.length === 0) return [];

  const warning = `${subject} loses the DNS ${inflect(lost.length, 'name')} ${abbreviateNames(lost)}, ${REPLACES}`;
  return [{ warning, undo: [undoWith([...lost, ...after].join())] }];
}

function vmSetCommand(vm: Vm, flags: readonly string[]): string {
  const [vrf, another] = vrfsOf(addressesOf(vm));
  return command('vm set', vm.id, ...flags, ...(vrf === undefined || another ? [] : ['--vrf', vrf]));
}

function addressesOf({ nics }: Vm): VmAddress[] {
  return nics.flatMap(({ addresses }) => addresses);
}

function vrfsOf(all: readonly LocatedAllocation[]): string[] {
  return [...new Set(all.map(({ network }) => network.vrf))];
}

function ipOf({ network, allocation }: LocatedAllocation): string {
  return network.ipAt(allocation.offset);
}
