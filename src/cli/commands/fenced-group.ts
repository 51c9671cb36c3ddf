import type { FencedGroup } from '../../client/client.ts';
import type { Command, Context } from '../command.ts';
import { vmIdOf } from '../find/find-vm.ts';
import type { ListLayout } from '../output/table.ts';
import { defined, flagError } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { listing } from '../listing.ts';

const GROUPS: ListLayout<FencedGroup> = {
  none: 'No fenced groups found. Create one with ippool fenced-group set.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    { name: 'hosts', head: 'Hosts', rank: 2, shrinksTo: 18, cell: ({ hosts }) => hosts.join(', ') },
    { name: 'vms', head: 'VMs', rank: 3, cell: ({ vms }) => String(vms.length) },
  ],
};

function show({ out }: Context, group: FencedGroup, title: string): Promise<void> {
  return out.value(group, title, [['Hosts', group.hosts.join(', ')], ...group.vms.map((vm) => ['VM', vm] as const)]);
}

const list: Command = {
  words: 'fenced-group list',
  aliases: ['fenced-group ls'],
  group: 'Addresses',
  help: 'List the groups of hosts that a cluster manager fences',
  ...listing(GROUPS, (client) => client.fencedGroups.list()),
};

const get: Command = {
  words: 'fenced-group show',
  group: 'Addresses',
  operand: '<name>',
  help: 'Show the hosts and VMs of a fenced group',
  flags: [],
  examples: ['fenced-group show ha'],
  run: async (context) => {
    const group = await (await context.client()).fencedGroups.get(context.input.operand ?? '');
    await show(context, group, `Fenced group ${group.name}`);
    return 0;
  },
};

const set: Command = {
  words: 'fenced-group set',
  group: 'Addresses',
  operand: '<name>',
  help: 'Let hosts that a cluster manager fences take over VMs from each other',
  flags: [
    { name: 'hosts', kind: 'list', help: 'All hosts of the group, separated by commas; replaces the list' },
    {
      name: 'vms',
      kind: 'list',
      help: 'All VMs that the cluster manager runs, by UUID, ID, or host name; replaces the list',
    },
  ],
  examples: ['fenced-group set ha --hosts hv1,hv2 --vms web1,db1'],
  run: async (context) => {
    const { input } = context;
    const hosts = input.list('hosts');
    const names = input.list('vms');
    const name = input.operand ?? '';
    if (!hosts && !names) throw flagError('hosts', 'is missing: pass all hosts of the group, such as hv1,hv2');

    const client = await context.client();
    const vms: string[] = [];
    for (const each of names ?? []) vms.push(await vmIdOf(client, each));

    const group = await client.fencedGroups.set(name, defined({ hosts, vms: names && vms }));
    await show(context, group, `Fenced group ${group.name} set`);
    return 0;
  },
};

const remove: Command = {
  words: 'fenced-group delete',
  aliases: ['fenced-group rm'],
  group: 'Addresses',
  operand: '<name>...',
  help: 'Delete fenced groups; their VMs keep their addresses',
  flags: [IGNORE_FLAG],
  examples: ['fenced-group delete ha'],
  run: async (context) => {
    const { fencedGroups } = await context.client();
    return removeEach(context, ['Fenced group', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => fencedGroups.remove(name) }))),
    );
  },
};

export const FENCED_GROUP_COMMANDS: readonly Command[] = [list, get, set, remove];
