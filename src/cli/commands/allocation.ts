import type { NetworkAllocation } from '../../client/client.ts';
import { allocationFactsOf, formatSpan } from '../views/allocation.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { findAllocation, searchAreaOf } from '../find/find-allocation.ts';
import { defined, missingInputError } from '../parse/input.ts';
import { ALLOCATION_METADATA_FLAGS, metadataIn, NAME_FLAGS, readNameFlags } from '../flags/metadata.ts';
import { ATTRIBUTE_FLAGS } from './allocate.ts';

// Commands for one allocation, named by its id or address.

const PLACE_FLAGS = [NETWORK_FLAG, VRF_FLAG] as const;

export const allocationShow: Command = {
  words: 'allocation show',
  aliases: ['allocation get', 'get', 'show'],
  group: 'Addresses',
  operand: '<ip>',
  help: 'Show an allocation',
  flags: PLACE_FLAGS,
  examples: ['allocation show 192.168.1.7'],
  missingFolder: 'empty',
  run: async (context) => {
    const allocation = await resolve(context);
    await context.out.value(allocation, formatSpan(allocation), allocationFactsOf(allocation));
    return 0;
  },
};

export const allocationEdit: Command = {
  words: 'allocation edit',
  aliases: ['allocation update'],
  group: 'Addresses',
  operand: '<ip>',
  help: "Change an allocation's hostname, MAC, tags, or metadata",
  flags: [
    ...ATTRIBUTE_FLAGS.map((flag) => ({ ...flag, help: `${flag.help}; none clears it` })),
    ...NAME_FLAGS,
    ...ALLOCATION_METADATA_FLAGS,
    ...PLACE_FLAGS,
  ],
  flagGroups: {
    DNS: ['aliases', 'ptr'],
    Details: ['role', 'purpose', 'environment', 'labels'],
  },
  examples: ['allocation edit 192.168.1.7 --hostname web-1 --tags web,prod'],
  run: async (context) => {
    const { input, out, client } = context;
    const change = defined({
      hostname: input.clearable('hostname'),
      mac: input.clearable('mac'),
      description: input.clearable('description'),
      tags: input.clearableList('tags'),
      ...readNameFlags(input),
      ...metadataIn(input),
    });
    if (Object.keys(change).length === 0) {
      throw missingInputError('what to change', `allocation edit ${input.operand ?? ''} --hostname web-1`);
    }
    const { id } = await resolve(context);
    const allocation = await (await client()).allocations.update(id, change);
    await out.value(allocation, `${formatSpan(allocation)} updated successfully`, allocationFactsOf(allocation));
    return 0;
  },
};

export const allocationRenew: Command = {
  words: 'allocation renew',
  aliases: ['renew'],
  group: 'Addresses',
  operand: '<ip>',
  help: 'Renew the lease of an allocation',
  flags: [
    {
      name: 'ttl',
      short: 'T',
      kind: 'text',
      help: 'New lease time: seconds, 90m, 12h, 7d (default: the previous one)',
    },
    ...PLACE_FLAGS,
  ],
  examples: ['allocation renew 192.168.1.7 --ttl 12h'],
  run: async (context) => {
    const ttl = context.input.seconds('ttl');
    const { id } = await resolve(context);
    const allocation = await (await context.client()).allocations.renew(id, ttl === undefined ? undefined : { ttl });
    await context.out.value(
      allocation,
      `${formatSpan(allocation)} renewed successfully`,
      allocationFactsOf(allocation),
    );
    return 0;
  },
};

export const allocationClaim: Command = {
  words: 'allocation claim',
  aliases: ['claim'],
  group: 'Addresses',
  operand: '<ip>',
  help: 'Assign an existing allocation to a VM',
  flags: [
    { name: 'vm', kind: 'text', help: 'The new owner' },
    { name: 'nic', kind: 'text', help: 'NIC of the VM' },
    { name: 'force', kind: 'switch', help: 'Take the allocation even if another VM owns it' },
    ...PLACE_FLAGS,
  ],
  examples: ['allocation claim 192.168.1.7 --vm vm-4711'],
  takesOnlyVmIds: true,
  run: async (context) => {
    const { input, out, client } = context;
    const vm_id = input.text('vm');
    if (vm_id === undefined) throw missingInputError('the VM', `allocation claim ${input.operand ?? ''} --vm vm-4711`);
    const change = { vm_id, ...defined({ nic: input.text('nic') }), ...(input.on('force') ? { force: true } : {}) };
    const { id } = await resolve(context);
    const allocation = await (await client()).allocations.update(id, change);
    await out.value(allocation, `${formatSpan(allocation)} now belongs to ${vm_id}`, allocationFactsOf(allocation));
    return 0;
  },
};

async function resolve({ input, client }: Context): Promise<NetworkAllocation> {
  const place = searchAreaOf(input);
  return findAllocation(await client(), input.operand ?? '', place);
}
