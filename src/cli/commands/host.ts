import { describeHold } from '../../api/wording/hold-words.ts';
import { sortedNetworksOf } from '../../api/wording/host-networks.ts';
import { describeSettings } from '../../api/wording/host-settings.ts';
import { awaitedRemedy } from '../../api/wording/reconnect-words.ts';
import type { Host } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Command, Context } from '../command.ts';
import { printable } from '../output/printable.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { hostAdd } from './host-add.ts';
import type { NetworkNamer } from '../output/network-names.ts';

const networksOf = ({ networks }: Host) => networks.map(({ cidr }) => cidr).join(', ');
const namedNetworksOf = (host: Host, names: NetworkNamer) =>
  sortedNetworksOf(host)
    .map(({ id, cidr }) => names.describe(id, cidr))
    .join(', ');
const versionOf = ({ agent_version }: Host) => agent_version ?? 'unknown';

function stepOf({ status, in_step, restored_at }: Host): string {
  if (restored_at !== null) return 'awaited after restore';
  if (status !== 'online') return 'unknown';
  return in_step ? 'in step' : 'not in step';
}

const HOSTS: ListLayout<Host> = {
  none: 'No hosts found. A host appears when its ippool agent has started.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    { name: 'status', head: 'Status', rank: 2, cell: ({ status }) => status },
    { name: 'in_step', head: 'DHCP and DNS', rank: 3, cell: stepOf },
    { name: 'last_seen', head: 'Last seen', rank: 4, cell: ({ last_seen }) => last_seen.replace(/\.\d+Z$/, 'Z') },
    {
      name: 'held_addresses',
      head: 'Held',
      rank: 5,
      cell: ({ held_addresses }) => String(held_addresses),
      // A terminal hides the column unless a host holds an address.
      readable: ({ held_addresses }) => (held_addresses === 0 ? '' : plural(held_addresses, 'address', 'addresses')),
    },
    { name: 'networks', head: 'Networks', rank: 7, shrinksTo: 18, cell: networksOf, named: namedNetworksOf },
    { name: 'agent_version', head: 'Agent', rank: 6, cell: versionOf },
  ],
  wide: [{ name: 'settings', head: 'Settings', rank: 8, cell: describeSettings }],
};

async function show({ out }: Context, host: Host, title: string): Promise<void> {
  const { problems, holds = [], missing_vms = [] } = host;
  const names = await out.loadNames?.();
  return out.value(host, title, [
    ['Status', host.status],
    ['DHCP and DNS', stepOf(host)],
    ['Last seen', host.last_seen],
    ['Networks', names ? namedNetworksOf(host, names) : networksOf(host)],
    ['Held addresses', String(host.held_addresses)],
    ['Agent version', versionOf(host)],
    ['Settings', out.stdout.isTTY ? describeSettings(host) : undefined],
    ...problems.map((problem) => ['Problem', problem] as const),
    ...holds.map((hold) => ['Hold', `${hold.ip} ${describeHold(hold)}`] as const),
    ...missing_vms.map(({ vm_id, remedy }) => ['Missing VM', `${vm_id}: ${remedy}`] as const),
  ]);
}

const list: Command = {
  words: 'host list',
  aliases: ['host ls', 'hosts'],
  group: 'Addresses',
  help: 'List the hypervisors that run an agent',
  flags: viewFlags(HOSTS.columns),
  missingFolder: 'empty',
  run: async ({ out, client }) => {
    await out.list(await (await client()).hosts.list(), HOSTS);
    return 0;
  },
};

const get: Command = {
  words: 'host show',
  group: 'Addresses',
  operand: '<name>',
  help: 'Show a host with its problems, held addresses, and missing VMs',
  flags: [],
  examples: ['host show hv1'],
  run: async (context) => {
    const host = await (await context.client()).hosts.get(context.input.operand ?? '');
    await show(context, host, `Host ${host.name}`);
    if (!context.out.isTable) return 0;
    const { name, status, last_seen, restored_at, networks } = host;
    const settings = networks.map((network) => network.settings);
    if (restored_at !== null && (status === 'offline' || last_seen <= restored_at)) {
      context.out.note(printable(awaitedRemedy(name, settings)));
    } else if (status === 'offline') {
      context.out.note(
        `Start the agent on that host. If the host and its guests are off for good, run: ippool host declare-dead ${shellWord(name)}`,
      );
    }
    return 0;
  },
};

const declareDead: Command = {
  words: 'host declare-dead',
  group: 'Addresses',
  operand: '<name>',
  help: 'Confirm that a host is off, which frees its held addresses and its VMs',
  flags: [{ name: 'force', kind: 'switch', help: 'Even if its agent has reported recently' }],
  examples: ['host declare-dead hv7'],
  run: async (context) => {
    const { input, client } = context;
    const host = await (await client()).hosts.declareDead(input.operand ?? '', { force: input.on('force') });
    await show(context, host, `Host ${host.name} declared dead`);
    return 0;
  },
};

const replace: Command = {
  words: 'host replace',
  group: 'Addresses',
  operand: '<name>',
  help: 'Accept the new machine that reports under the name of a host',
  flags: [{ name: 'force', kind: 'switch', help: 'Even if the previous machine has reported recently' }],
  examples: ['host replace hv7'],
  run: async (context) => {
    const { input, client } = context;
    const host = await (await client()).hosts.replace(input.operand ?? '', { force: input.on('force') });
    await show(context, host, `Host ${host.name} replaced`);
    return 0;
  },
};

const remove: Command = {
  words: 'host delete',
  aliases: ['host rm'],
  group: 'Addresses',
  operand: '<name>...',
  help: 'Remove dead hosts from the list; their VMs keep their addresses',
  flags: [IGNORE_FLAG],
  examples: ['host delete hv7'],
  run: async (context) => {
    const { hosts } = await context.client();
    return removeEach(context, ['Host', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => hosts.remove(name) }))),
    );
  },
};

export const HOST_COMMANDS: readonly Command[] = [hostAdd, list, get, declareDead, replace, remove];
