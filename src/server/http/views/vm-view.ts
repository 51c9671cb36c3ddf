import type { DeclaredVm, Vm as VmResponse } from '../../../api/schemas/vms.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import type { GivenUpAddress } from '../../../features/hypervisors/vms/replacer.ts';
import { guestMetadataOf, guestPrefixLength } from '../../../features/ipam/networks/networks.ts';
import { primaryIndexOf } from '../../../features/hypervisors/vms/primary.ts';
import type { Vm, VmAddress } from '../../../features/hypervisors/vms/vm.ts';

type AddressResponse = VmResponse['nics'][number]['addresses'][number];

/** Converts VMs to bodies of responses. */
export class VmViews {
  readonly #ids = new AllocationIds();

  readonly vm = ({
    id,
    linkedUuid,
    vmid,
    hostname,
    aliases,
    ptr,
    host,
    migratingTo,
    description,
    nics,
  }: Vm): VmResponse => ({
    vm_id: id,
    ...(linkedUuid !== undefined && { linked_uuid: linkedUuid }),
    ...(vmid !== undefined && { proxmox_vmid: vmid }),
    hostname: hostname ?? null,
    ...(aliases && { aliases }),
    ...(ptr !== undefined && { ptr }),
    host: host ?? null,
    migrating_to: migratingTo ?? null,
    ...(description !== undefined && { description }),
    nics: this.#nics({ hostname, aliases, nics }),
  });

  readonly released = ({
    network,
    allocation,
    replacedBy,
    reservation,
    isInReservedRange,
  }: GivenUpAddress): DeclaredVm['released'][number] => ({
    nic: allocation.nic,
    ip: network.ipAt(allocation.offset),
    network_id: network.id,
    ...(replacedBy !== undefined && { replaced_by: replacedBy }),
    ...(reservation !== undefined && { reservation }),
    ...(isInReservedRange && { in_reserved_range: true }),
  });

  #nics({ hostname, aliases, nics }: Pick<Vm, 'hostname' | 'aliases' | 'nics'>): VmResponse['nics'] {
    const primary = primaryIndexOf(nics);
    return nics.map(({ name, mac, position, addresses }, index) => ({
      name,
      mac: mac ?? null,
      ...(position !== undefined && position !== index && { position }),
      ...(index === primary && { primary: true }),
      addresses: addresses.map((address) => this.#address(address, hostname, aliases)),
    }));
  }

  #address(address: VmAddress, vmName: string | undefined, vmAliases: Vm['aliases']): AddressResponse {
    const { network, allocation, isDeclared, replacedBy } = address;
    const { offset, last, attributes } = allocation;
    const aliases = attributes.meta?.aliases ?? [];
    return {
      ip: network.ipAt(offset),
      prefix_length: attributes.prefix_length ?? guestPrefixLength(network),
      gateway: network.gatewayAt(offset) ?? null,
      network: network.cidrText,
      network_id: network.id,
      vrf: network.vrf,
      ...guestMetadataOf(network.settings.meta),
      allocation_id: this.#ids.of(address),
      declared: isDeclared,
      expires_at: attributes.expires_at === undefined ? null : new Date(attributes.expires_at).toISOString(),
      ...(last !== offset && { end_ip: network.ipAt(last) }),
      ...(attributes.hostname !== vmName && { hostname: attributes.hostname ?? null }),
      ...(attributes.meta?.primary && { primary: true }),
      ...(aliases.join() !== (vmAliases?.join() ?? '') && { aliases: [...aliases] }),
      ...(attributes.floating && { floating: true }),
      ...(replacedBy !== undefined && { replaced_by: replacedBy }),
    };
  }
}
