// `ippool vm list` prints its table with these functions.
import type { ListedVm } from '../../api/schemas/vms.ts';
import { vmConditionOf } from '../../api/wording/vm-condition.ts';
import type { Client, Host } from '../../client/client.ts';
import type { Context } from '../command.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { shortColumnsOf, VM_WIDTH } from './short-list.ts';

const addressesOf = ({ nics }: ListedVm) => nics.flatMap(({ addresses }) => addresses);

const ID: OutputColumn<ListedVm> = {
  name: 'vm_id',
  head: 'VM',
  rank: 1,
  shrinksTo: VM_WIDTH,
  cell: ({ vm_id }) => vm_id,
};

/** @param hosts the hypervisors with an agent, on which the state of a VM depends */
export function vmLayoutOf(hosts: readonly Host[]): ListLayout<ListedVm> {
  return {
    none: 'No VMs found.',
    nameOf: ({ vm_id }) => vm_id,
    // Scripts compare this output, so it leaves out the field that only the Age column needs.
    jsonOf: (vm) => ({ ...vm, allocated_at: undefined }),
    columns: [
      ID,
      { name: 'hostname', head: 'Hostname', rank: 3, cell: ({ hostname }) => hostname ?? '' },
      { name: 'host', head: 'Host', rank: 4, cell: ({ host }) => host ?? '' },
      {
        name: 'addresses',
        head: 'Addresses',
        rank: 2,
        cell: (vm) =>
          addressesOf(vm)
            .map(({ ip }) => ip)
            .join(','),
      },
    ],
    terminal: {
      usual: shortColumnsOf({
        name: ({ hostname, vm_id }) => hostname ?? vm_id,
        vmid: ({ proxmox_vmid }) => proxmox_vmid,
        addresses: (vm) => addressesOf(vm).map(({ ip, end_ip }) => (end_ip === undefined ? ip : `${ip}-${end_ip}`)),
        vrfs: (vm) => addressesOf(vm).map(({ vrf }) => vrf),
        host: ({ host }) => host,
        state: (vm) => vmConditionOf(vm, hosts),
        since: ({ allocated_at }) => allocated_at,
      }),
      others: [ID],
    },
  };
}

export async function printVms(
  { input, out, client }: Context,
  filter: Parameters<Client['vms']['list']>[0],
): Promise<void> {
  const service = await client();
  const needsState = out.isForPeople || input.text('sort') === 'state';
  // A limited token may list its VMs, but not the hosts. Any other failure is reported by the request for the VMs.
  const hosts = needsState ? await service.hosts.list().catch(() => []) : [];
  await out.list(service.vms.list(filter), vmLayoutOf(hosts));
}
