import { ALLOCATIONS, SEEN_ALLOCATIONS, withShortTable } from '../views/allocation.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { vmFilterOf } from '../find/find-vm.ts';
import { selectedHostOf } from '../flags/host-flag.ts';
import { sortColumnsOf, viewFlags } from '../output/view.ts';

const STATUSES = ['allocated', 'released', 'expired', 'all'] as const;

export const list: Command = {
  words: 'list',
  aliases: ['ls', 'allocation list', 'allocation ls'],
  group: 'Addresses',
  help: 'List allocations',
  flags: [
    NETWORK_FLAG,
    VRF_FLAG,
    { name: 'all', short: 'a', kind: 'switch', help: 'Include released and expired allocations' },
    { name: 'vm', kind: 'text', help: 'Only for this VM, by ID or host name (with -o name, only by ID)' },
    { name: 'vm-prefix', kind: 'text', help: 'Only for VMs whose ID starts with this text' },
    { name: 'host', kind: 'text', help: 'Only for VMs that run on this host, or are migrating to it' },
    { name: 'ip', kind: 'text', help: 'Only the allocation that contains this address' },
    { name: 'cidr', short: 'c', kind: 'text', help: 'Only addresses within this CIDR' },
    { name: 'hostname', short: 'H', kind: 'text', help: 'Only with this hostname' },
    { name: 'mac', kind: 'text', help: 'Only with this MAC address, in any notation' },
    { name: 'tag', short: 't', kind: 'text', help: 'Only with this tag' },
    { name: 'label', kind: 'text', help: 'Only with this label: its key, or its key and value, such as team=web' },
    { name: 'status', kind: 'text', choices: STATUSES, help: `Only with this status: ${STATUSES.join(', ')}` },
    { name: 'missing', kind: 'switch', help: 'Only suspected leaks: VMs that reconcile has found missing' },
    { name: 'seen', kind: 'switch', help: 'Also show when and with which MAC agents last saw each address' },
    ...viewFlags(sortColumnsOf(withShortTable(SEEN_ALLOCATIONS))),
  ],
  flagGroups: { 'More filters': ['vrf', 'vm-prefix', 'cidr', 'hostname', 'mac', 'label', 'status'] },
  examples: [
    'list -n default',
    'list --tag web --sort expires_at --limit 10',
    'list --seen --sort seen --limit 10',
    'list --host hv7 -o name',
  ],
  missingFolder: 'empty',
  run: async (context) => {
    const { input, out, client } = context;
    const filter = {
      network: input.text('network'),
      vrf: input.text('vrf'),
      all: input.on('all'),
      vm_id_prefix: input.text('vm-prefix'),
      host: await selectedHostOf(context),
      ip: input.text('ip'),
      cidr: input.text('cidr'),
      hostname: input.text('hostname'),
      mac: input.text('mac'),
      tag: input.text('tag'),
      label: input.text('label'),
      status: input.oneOf('status', STATUSES),
      missing: input.on('missing') ? true : undefined,
      vm_id: await vmFilterOf(context),
    };
    const showsSeen = input.on('seen') || ['seen', 'last_seen', 'seen_mac'].includes(input.text('sort') ?? '');
    const listed = withShortTable(showsSeen ? SEEN_ALLOCATIONS : ALLOCATIONS);
    await out.list((await client()).allocations.list(filter), listed);
    return 0;
  },
};
