import { describeHold } from '../../api/wording/hold-words.ts';
import { sortedNetworksOf } from '../../api/wording/host-networks.ts';
import { describeSettings } from '../../api/wording/host-settings.ts';
import { awaitedRemedy } from '../../api/wording/reconnect-words.ts';
import type { Hypervisor } from '../../api/schemas/hypervisors.ts';
import { ApiError, type Client, type Host } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { waitRemedyOf } from '../../base/wait-words.ts';
import type { Command, Context } from '../command.ts';
import { printable } from '../output/printable.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { hostAdd } from './host-add.ts';
import type { NetworkNamer } from '../output/network-names.ts';
import { listing } from '../listing.ts';

type AgentHost = Extract<Hypervisor, Host>;

const hasAgent = (host: Hypervisor): host is AgentHost => 'in_step' in host;
/** Returns a cell that is empty for a host without an agent. */
const ofAgent = (cell: (host: Host) => string) => (host: Hypervisor) => (hasAgent(host) ? cell(host) : '');

const networksOf = ({ networks }: Host) => networks.map(({ cidr }) => cidr).join(', ');
const namedNetworksOf = (host: Host, names: NetworkNamer) =>
  sortedNetworksOf(host)
    .map(({ id, cidr }) => names.describe(id, cidr))
    .join(', ');
const versionOf = ({ agent_version }: Host) => agent_version ?? 'unknown';
const statusOf = ({ status }: Pick<Hypervisor, 'status'>) => (status === 'no_agent' ? 'no agent' : status);
const lastSeenOf = ({ last_seen }: Hypervisor) => last_seen?.replace(/\.\d+Z$/, 'Z') ?? '';
const vmsOf = ({ vms }: Hypervisor) => (vms === null ? '' : String(vms));

function stepOf({ status, in_step, restored_at }: Host): string {
  if (restored_at !== null) return 'awaited';
  if (status !== 'online') return 'unknown';
  return in_step ? 'in step' : 'not in step';
}

// A terminal hides a column that is empty for all hosts.
const COLUMNS = {
  name: { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
  status: { name: 'status', head: 'Status', rank: 2, cell: ({ status }) => status, readable: statusOf },
  step: { name: 'in_step', head: 'DHCP and DNS', rank: 3, cell: ofAgent(stepOf) },
  lastSeen: { name: 'last_seen', head: 'Last seen', rank: 4, cell: lastSeenOf },
  held: {
    name: 'held_addresses',
    head: 'Held',
    rank: 5,
    cell: (host) => String(hasAgent(host) ? host.held_addresses : 0),
    readable: ofAgent(({ held_addresses: held }) => (held === 0 ? '' : plural(held, 'address', 'addresses'))),
  },
  networks: {
    name: 'networks',
    head: 'Networks',
    rank: 7,
    shrinksTo: 18,
    cell: ofAgent(networksOf),
    named: (host, names) => (hasAgent(host) ? namedNetworksOf(host, names) : ''),
  },
  version: { name: 'agent_version', head: 'Agent', rank: 6, cell: ofAgent(versionOf) },
  vms: { name: 'vms', head: 'VMs', rank: 3, right: true, cell: vmsOf },
  awaited: {
    name: 'awaited',
    head: 'Awaited',
    rank: 2,
    cell: ({ awaited }) => String(awaited),
    readable: ({ awaited }) => (awaited ? 'yes' : ''),
  },
  programs: { name: 'programs', head: 'Reported by', rank: 8, cell: ({ programs }) => programs.join(', ') },
  settings: { name: 'settings', head: 'Settings', rank: 8, cell: ofAgent(describeSettings) },
} as const satisfies Record<string, OutputColumn<Hypervisor>>;

const columnsOf = (...names: (keyof typeof COLUMNS)[]) => names.map((name) => COLUMNS[name]);

const HOSTS: ListLayout<Hypervisor> = {
  none: 'No hosts found. A host appears when it starts its first VM, or when its ippool agent has started.',
  nameOf: ({ name }) => name,
  columns: columnsOf('name', 'status', 'step', 'lastSeen', 'held', 'networks', 'version', 'vms', 'awaited'),
  wide: columnsOf('programs', 'settings'),
  terminal: {
    usual: columnsOf('name', 'status', 'awaited', 'vms', 'step', 'lastSeen', 'held', 'networks', 'version'),
    others: columnsOf('programs', 'settings'),
  },
};

type Fact = readonly [name: string, text: string | undefined];

async function agentFactsOf({ out }: Context, host: Host): Promise<Fact[]> {
  const { problems, holds = [], missing_vms } = host;
  const names = await out.loadNames?.();
  return [
    ['Status', host.status],
    ['DHCP and DNS', stepOf(host)],
    ['Last seen', host.last_seen],
    ['Networks', names ? namedNetworksOf(host, names) : networksOf(host)],
    ['Held addresses', String(host.held_addresses)],
    ['Agent version', versionOf(host)],
    ['Settings', out.stdout.isTTY ? describeSettings(host) : undefined],
    ...problems.map((problem): Fact => ['Problem', problem]),
    ...holds.map((hold): Fact => ['Hold', `${hold.ip} ${describeHold(hold)}`]),
    ...missing_vms.map(({ vm_id, remedy }): Fact => ['Missing VM', `${vm_id}: ${remedy}`]),
  ];
}

async function showAgent(context: Context, host: Host, title: string, listed?: Hypervisor): Promise<void> {
  const facts = await agentFactsOf(context, host);
  await context.out.value({ ...listed, ...host }, title, facts.toSpliced(1, 0, ['VMs', listed && vmsOf(listed)]));
}

function showWithoutAgent({ out }: Context, host: Hypervisor): Promise<void> {
  return out.value(host, `Host ${host.name}`, [
    ['Status', statusOf(host)],
    ['Awaited', host.awaited ? 'yes' : undefined],
    ['VMs', vmsOf(host)],
    ['Last seen', host.last_seen ?? 'unknown'],
    ['Reported by', host.programs.join(', ')],
    ...host.problems.map((problem): Fact => ['Problem', problem]),
  ]);
}

/** Returns undefined if the host is not listed, or if the token is that of a host, which may not list the others. */
async function findListed({ hosts }: Client, name: string): Promise<Hypervisor | undefined> {
  const all = await hosts.listAll().catch((error: unknown) => {
    if (error instanceof ApiError && error.code === 'forbidden') return [];
    throw error;
  });
  return all.find((host) => host.name === name);
}

function adviceOnAgent({ name, status, last_seen, restored_at, networks }: Host): string | undefined {
  if (restored_at !== null && (status === 'offline' || last_seen <= restored_at)) {
    return awaitedRemedy(
      name,
      networks.map(({ settings }) => settings),
    );
  }
  if (status !== 'offline') return undefined;
  return `Start the agent on that host. If the host and its guests are off for good, run: ippool host declare-dead ${shellWord(name)}`;
}

function adviceOnWait({ name, awaited, programs }: Hypervisor): string | undefined {
  // A host that only `--wait-for` names has no program yet.
  const expected = programs.length > 0 ? programs : (['hook'] as const);
  return awaited
    ? waitRemedyOf({ awaited: expected.map((program) => ({ name, program, is_inferred: true })) })
    : undefined;
}

function adviceOnVms({ name, status, vms }: Hypervisor): string | undefined {
  if (status !== 'retired' || vms === 0) return undefined;
  return `Its VMs keep their addresses. To give them to another host, run: ippool vm move --from ${shellWord(name)} --to HOST`;
}

function advise({ out }: Context, advice: string | undefined): void {
  if (advice !== undefined && out.isTable) out.note(printable(advice));
}

const list: Command = {
  words: 'host list',
  aliases: ['host ls', 'hosts'],
  group: 'Addresses',
  help: 'List the hypervisors, with or without an agent',
  ...listing(HOSTS, (client) => client.hosts.listAll()),
};

const get: Command = {
  words: 'host show',
  group: 'Addresses',
  operand: '<name>',
  help: 'Show a host with its problems, held addresses, and missing VMs',
  flags: [],
  examples: ['host show hv1'],
  run: async (context) => {
    const name = context.input.operand ?? '';
    const service = await context.client();
    const listed = await findListed(service, name);

    if (listed && !hasAgent(listed)) {
      await showWithoutAgent(context, listed);
      advise(context, adviceOnWait(listed) ?? adviceOnVms(listed));
      return 0;
    }

    const host = await service.hosts.get(name);
    await showAgent(context, host, `Host ${name}`, listed);
    advise(context, adviceOnAgent(host));
    return 0;
  },
};

const declareDead: Command = {
  words: 'host declare-dead',
  aliases: ['host retire'],
  group: 'Addresses',
  operand: '<name>',
  help: 'Retire a host that is off: never wait for it, and free its held addresses and its VMs',
  flags: [{ name: 'force', kind: 'switch', help: 'Even if it has reported recently' }],
  examples: ['host declare-dead hv7'],
  run: async (context) => {
    const { input, out } = context;
    const service = await context.client();
    const host = await service.hosts.declareDead(input.operand ?? '', { force: input.on('force') });
    const listed = await findListed(service, host.name);

    const title = `Host ${host.name} declared dead`;
    if (listed && hasAgent(listed)) await showAgent(context, host, title, listed);
    else await out.value(host, title, [['VMs', listed ? vmsOf(listed) : '0']]);
    advise(context, listed && adviceOnVms(listed));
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
  afterLostAnswer: 'repeat the command only if the new machine is still refused, or it may accept the old one again',
  run: async (context) => {
    const { input, client } = context;
    const host = await (await client()).hosts.replace(input.operand ?? '', { force: input.on('force') });
    await showAgent(context, host, `Host ${host.name} replaced`);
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
