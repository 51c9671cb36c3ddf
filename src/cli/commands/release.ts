import type { Client, NetworkAllocation } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { confirmByName } from '../actions/release-by-name.ts';
import { GuestReleases } from '../actions/running-guests.ts';
import { commandLine } from '../advice/command-line.ts';
import { formatSpan } from '../views/allocation.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { findWhole, type SearchArea, searchAreaOf } from '../find/find-allocation.ts';
import { isOnTerminal } from '../find/find-vm.ts';
import { missingInputError, flagError } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';

export const release: Command = {
  words: 'release',
  aliases: ['rm', 'allocation release', 'allocation delete', 'allocation rm'],
  group: 'Addresses',
  operand: '[ip]...',
  help: 'Release addresses, ranges, or prefixes by first address, ID, or name',
  flags: [
    NETWORK_FLAG,
    VRF_FLAG,
    { name: 'vm', kind: 'text', help: 'Release all allocations of the VM with this ID, or those in --network' },
    { name: 'nic', kind: 'text', help: 'With --vm: only this NIC' },
    IGNORE_FLAG,
  ],
  examples: [
    'release 192.168.1.1',
    'release web1',
    'release 192.168.1.1 192.168.1.2',
    'release --vm vm-4711 --ignore-not-found',
  ],
  takesOnlyVmIds: true,
  run: async (context) => {
    const { input, out, client } = context;
    const { operands } = input;
    const vm_id = input.text('vm');
    const nic = input.text('nic');
    const place = searchAreaOf(input);
    if (operands.length > 0 && vm_id !== undefined) throw flagError('vm', 'cannot be combined with an address');
    if (nic !== undefined && vm_id === undefined) throw flagError('nic', 'needs --vm');
    if (operands.length === 0 && vm_id === undefined) throw missingInputError('the address', 'release 192.168.1.1');

    const service = await client();
    const releases = new GuestReleases(service);
    const removalOf = (one: NetworkAllocation) => ({
      name: formatSpan(one),
      remove: () => releases.release(one),
    });
    const removalsOfVm = async (id: string, all: readonly NetworkAllocation[]) => {
      const released = await releases.releaseVm(id, { ...place, nic }, all);
      // The service releases only one of several VMs with the ID. A failure to list the others must not hide what is released.
      if (released.length < all.length) {
        const kept = await allocationsOf(service, place, { vm_id: id, nic }).catch(() => []);
        if (kept.length > 0) out.warn(`Another VM with the ID ${id} keeps ${kept.map(formatSpan).join(', ')}`);
      }
      return released.map((name) => ({ name, remove: () => Promise.resolve() }));
    };
    const byName = (name: string) => async (error: unknown) => {
      const lineFor = (vm: string | undefined, { id }: NetworkAllocation) =>
        commandLine('release', {
          operands: vm === undefined ? [id] : [],
          flags: { ...input.flags, vm, nic: vm === undefined ? undefined : nic },
        });
      const question = 'Release these addresses?';
      const { vm_id: id, allocations } = await confirmByName(context, error, { name, question, lineFor });
      return id === undefined ? allocations.map(removalOf) : removalsOfVm(id, allocations);
    };

    // A script gets its operand back in the report, even if that is an ID. A person gets the address.
    const removalNamed = (name: string, one: NetworkAllocation) =>
      name === one.id && isOnTerminal(context) ? removalOf(one) : { ...removalOf(one), name };
    const ofOperand = (name: string) => () =>
      findWhole(service, name, place).then((one) => [removalNamed(name, one)], byName(name));
    const ofVm = (id: string) => () =>
      allocationsOf(service, place, { vm_id: id, nic }).then((all) => removalsOfVm(id, all), byName(id));
    const finders = vm_id === undefined ? operands.map(ofOperand) : [ofVm(vm_id)];

    const code = await removeEach(context, ['IP', 'released'], ...finders);
    await releases.warn(context);
    return code;
  },
};

/** @throws PoolError `allocation_not_found` if the VM has none */
async function allocationsOf(
  client: Client,
  place: SearchArea,
  { vm_id, nic }: { readonly vm_id: string; readonly nic: string | undefined },
): Promise<NetworkAllocation[]> {
  const found: NetworkAllocation[] = [];
  for await (const allocation of client.allocations.list({ ...place, vm_id })) {
    if (nic === undefined || allocation.nic === nic) found.push(allocation);
  }
  if (found.length > 0) return found;
  throw new PoolError('allocation_not_found', `VM ${vm_id} has no address`, { vm_id });
}
