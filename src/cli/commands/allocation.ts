import { shellWord } from '../../base/shell-quote.ts';
import type { AllocationChange, NetworkAllocation, Vm } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { isSameHost } from '../../core/pool/owner/normalize.ts';
import { ALLOCATIONS, formatSpan, printAllocation } from '../views/allocation.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { commandLine, connectionFlagsOf, lineInVrf } from '../advice/command-line.ts';
import { findAllocation, findByName, findOfNic, isUnknownName, searchAreaOf } from '../find/find-allocation.ts';
import { exists, vmIdToShow } from '../find/find-vm.ts';
import { vmFactsOf } from '../views/vm-facts.ts';
import { defined, flagError, missingInputError } from '../parse/input.ts';
import { ONLY_FLAG, requireListForOnly } from '../flags/lists.ts';
import {
  ALLOCATION_METADATA_FLAGS,
  metadataChangesIn,
  NAME_FLAGS,
  readNameFlags,
  TAGS_FLAG,
  tagsIn,
} from '../flags/metadata.ts';
import { ATTRIBUTE_FLAGS } from './allocate.ts';
import { sendSetAside, SET_ASIDE_FLAG } from '../actions/set-aside.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';

// Commands for one allocation, named by its ID, its address, or the name of its owner.

const PLACE_FLAGS = [NETWORK_FLAG, VRF_FLAG] as const;

export const allocationShow: Command = {
  words: 'allocation show',
  aliases: ['allocation get', 'get', 'show'],
  group: 'Addresses',
  operand: '<ip>',
  help: 'Show an allocation, or a VM by its name',
  flags: PLACE_FLAGS,
  examples: ['allocation show 192.168.1.7', 'show web1'],
  usesAgentSettings: 'unless-local',
  missingFolder: 'empty',
  run: async (context) => {
    const { input, out, client } = context;
    const service = await client();
    const place = searchAreaOf(input);
    const { operand: text = '' } = input;
    const found = await findAllocation(service, text, place).catch((error: unknown) => shownByName(context, error));
    if ('nics' in found) await out.value(found, `VM ${found.vm_id}`, vmFactsOf(found));
    else await printAllocation(context, found, formatSpan(found));
    return 0;
  },
};

export const allocationEdit: Command = {
  words: 'allocation edit',
  aliases: ['allocation update'],
  group: 'Addresses',
  operand: '<ip>',
  help: "Change an allocation's address, hostname, MAC, or metadata",
  flags: [
    { name: 'ip', kind: 'text', help: 'Give a device without a VM this address, and release its old one' },
    SET_ASIDE_FLAG,
    ...ATTRIBUTE_FLAGS.map((flag) => ({ ...flag, help: `${flag.help}; none clears it` })),
    TAGS_FLAG,
    ...NAME_FLAGS,
    ...ALLOCATION_METADATA_FLAGS,
    ONLY_FLAG,
    ...PLACE_FLAGS,
  ],
  flagGroups: {
    DNS: ['aliases', 'ptr'],
    Details: ['role', 'purpose', 'environment', 'labels', 'label', 'only'],
  },
  examples: [
    'allocation edit 192.168.1.7 --hostname web-1 --tags web,prod',
    'allocation edit web1 -d "Shop" --label env=prod,team-',
    'allocation edit printer --ip 192.168.1.9',
  ],
  run: async (context) => {
    const { input, out, client } = context;
    requireListForOnly(input, allocationEdit.flags);
    const change: AllocationChange = defined({
      hostname: input.clearable('hostname'),
      mac: input.clearable('mac'),
      description: input.clearable('description'),
      ...tagsIn(input),
      ...readNameFlags(input),
      ...metadataChangesIn(input),
    });

    const ip = input.text('ip');
    if (ip !== undefined) {
      // A move and another change would take two requests, of which only one might succeed.
      if (Object.keys(change).length > 0) {
        throw flagError('ip', 'cannot be combined with other changes: make them with a second command');
      }
      return moveDevice(context, ip);
    }

    if (input.on('set-aside')) throw flagError('set-aside', 'needs --ip');
    if (Object.keys(change).length === 0) {
      throw missingInputError('what to change', `allocation edit ${shellWord(input.operand ?? '')} --hostname web-1`);
    }

    const service = await client();
    const found = await findOfNic(service, input.operand ?? '', searchAreaOf(input));
    const [main] = found;
    const changed = await service.allocations.update(main.id, change, { wholeNic: found.length > 1 });
    const edited: NetworkAllocation[] = [];
    for (const one of found) edited.push(one === main ? changed : await service.allocations.get(one.id));

    const [only] = edited;
    if (!only || edited.length > 1) await out.list(edited, ALLOCATIONS);
    else await printAllocation(context, only, `${formatSpan(only)} updated successfully`);
    return 0;
  },
};

async function moveDevice(context: Context, ip: string): Promise<number> {
  const { input, client } = context;
  const service = await client();
  const [old] = await findOfNic(service, input.operand ?? '', searchAreaOf(input));
  if (old.vm_id !== null) {
    const flags = {
      nic: old.nic || undefined,
      vrf: old.vrf === DEFAULT_VRF ? input.flags.vrf : old.vrf,
      ...connectionFlagsOf(input),
    };
    const line = commandLine('vm set', { operands: [old.vm_id, '--ip', ip, '--replace'], flags });
    throw flagError('ip', `is for a device, but ${old.ip} belongs to a VM. To change its address, run: ${line}`);
  }
  const moved = await sendSetAside(input, (terms) => service.allocations.replaceAddress(old.id, { ip, ...terms }));
  const title = moved.id === old.id ? `${old.ip} is unchanged` : `${old.ip} changed to ${moved.ip} successfully`;
  await printAllocation(context, moved, title);
  return 0;
}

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
    const { id } = await findByName(await context.client(), context.input.operand ?? '', searchAreaOf(context.input));
    const allocation = await (await context.client()).allocations.renew(id, ttl === undefined ? undefined : { ttl });
    await printAllocation(context, allocation, `${formatSpan(allocation)} renewed successfully`);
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
    const { input, client } = context;
    const vm_id = input.text('vm');
    if (vm_id === undefined) {
      throw missingInputError('the VM', `allocation claim ${shellWord(input.operand ?? '')} --vm vm-4711`);
    }
    const change = { vm_id, ...defined({ nic: input.text('nic') }), ...(input.on('force') ? { force: true } : {}) };
    // A claim can take the address from its owner, so a name is not enough.
    const { id } = await findAllocation(await client(), input.operand ?? '', searchAreaOf(input));
    const allocation = await (await client()).allocations.update(id, change);
    await printAllocation(context, allocation, `${formatSpan(allocation)} now belongs to ${vm_id}`);
    return 0;
  },
};

/** Finds a VM by any of its names, or with --network its allocation there. @param error why the operand is not an allocation */
async function shownByName(context: Context, error: unknown): Promise<Vm | NetworkAllocation> {
  const { input, client } = context;
  const service = await client();
  const place = searchAreaOf(input);
  const { operand: text = '' } = input;
  if (!isUnknownName(error) || parseAddress(text)) throw error;

  const id = await vmIdToShow(context, text);
  if (await exists(service, id, place.vrf)) {
    const vm = await service.vms.get(id, { vrf: place.vrf });
    // An address has `hostname` only if its name differs from the VM's.
    const names = vm.nics.flatMap(({ addresses }) => addresses.flatMap(({ hostname }) => hostname ?? []));
    const isNameOfAddress = id !== text && names.some((name) => isSameHost(name, text));
    if (isNameOfAddress && !isSameHost(vm.hostname ?? undefined, text)) return findByName(service, text, place);
    if (place.network === undefined) return vm;
  }

  return findByName(service, id, place).catch(async (refusal: unknown) => {
    const { withLineFor } = await import('../advice/mistaken-operand.ts');
    const flags = connectionFlagsOf(input);
    throw await withLineFor(context, refusal, {
      network: lineInVrf(input, 'network show', text),
      cidr: lineInVrf(input, 'list', '--cidr', text),
      mac: lineInVrf(input, 'list', '--mac', text),
      host: lineInVrf(input, 'vm list', '--host', text),
      agent: commandLine('host show', { operands: [text], flags }),
    });
  });
}
