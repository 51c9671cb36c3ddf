import { WITHHELD_TITLES } from '../../api/values/withheld.ts';
import { ALLOCATIONS, SEEN_ALLOCATIONS, withShortTable } from '../views/allocation.ts';
import type { Network, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { commandLine, connectionFlagsOf, didYouMeanLines } from '../advice/command-line.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { flagError } from '../parse/input.ts';
import { FREE_RANGES, type FreeFindings, freeRangesIn } from '../views/free-ranges.ts';
import { vmFilterOf } from '../find/find-vm.ts';
import { sortColumnsOf, viewFlags } from '../output/view.ts';

const STATUSES = ['allocated', 'released', 'expired', 'all'] as const;

export const list: Command = {
  words: 'list',
  aliases: ['ls', 'allocation list', 'allocation ls'],
  group: 'Addresses',
  operand: '[network]',
  operandCompletes: 'network',
  help: 'List allocations, or what new VMs can get',
  flags: [
    NETWORK_FLAG,
    VRF_FLAG,
    { name: 'free', kind: 'switch', help: 'List the ranges of addresses that a new VM can get instead' },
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
    { name: 'labels', kind: 'list', help: 'Only with all of these labels, separated by commas' },
    { name: 'status', kind: 'text', choices: STATUSES, help: `Only with this status: ${STATUSES.join(', ')}` },
    { name: 'missing', kind: 'switch', help: 'Only suspected leaks: VMs that reconcile has found missing' },
    { name: 'seen', kind: 'switch', help: 'Also show when and with which MAC agents last saw each address' },
    ...viewFlags(sortColumnsOf(withShortTable(SEEN_ALLOCATIONS))),
  ],
  flagGroups: { 'More filters': ['vrf', 'vm-prefix', 'cidr', 'hostname', 'mac', 'tag', 'label', 'labels', 'status'] },
  examples: [
    'list default',
    'list default --free',
    'list --tag web --sort expires_at --limit 10',
    'list --seen --sort seen --limit 10',
    'list --host hv7 -o name',
  ],
  missingFolder: 'empty',
  run: async (context) => {
    const { input, out, client } = context;
    if (input.operand !== undefined && input.flags.network !== undefined) {
      throw flagError('network', `cannot be combined with the argument ${input.operand}`);
    }
    if (input.on('free')) return listFree(context);

    const labels = input.list('labels') ?? [];
    const filter = {
      network: input.operand === undefined ? input.text('network') : (await networkNamed(context, input.operand)).id,
      vrf: input.text('vrf'),
      all: input.on('all'),
      vm_id_prefix: input.text('vm-prefix'),
      host: input.text('host'),
      ip: input.text('ip'),
      cidr: input.text('cidr'),
      hostname: input.text('hostname'),
      mac: input.text('mac'),
      tag: input.text('tag'),
      label: input.text('label') ?? labels[0],
      status: input.oneOf('status', STATUSES),
      missing: input.on('missing') ? true : undefined,
      vm_id: await vmFilterOf(context),
    };

    const showsSeen = input.on('seen') || ['seen', 'last_seen', 'seen_mac'].includes(input.text('sort') ?? '');
    const listed = withShortTable(showsSeen ? SEEN_ALLOCATIONS : ALLOCATIONS);
    await out.list(withLabels((await client()).allocations.list(filter), labels), listed);
    return 0;
  },
};

/** The service filters by only one label. */
async function* withLabels(
  all: AsyncIterable<NetworkAllocation>,
  labels: readonly string[],
): AsyncGenerator<NetworkAllocation, void> {
  for await (const each of all) {
    const has = (label: string) =>
      Object.entries(each.labels ?? {}).some(([key, value]) => label === key || label === `${key}=${value}`);
    if (labels.every(has)) yield each;
  }
}

async function listFree(context: Context): Promise<number> {
  const { input, out, client } = context;
  const allowed = ['free', 'network', 'vrf', ...viewFlags([]).map(({ name }) => name)].filter(
    (name) => name !== 'sort',
  );
  const other = list.flags.find(({ name }) => !allowed.includes(name) && input.flags[name] !== undefined);
  if (other) throw flagError(other.name, 'cannot be combined with --free');
  const service = await client();
  const name = input.operand ?? input.text('network');
  const networks =
    name === undefined ? await service.networks.list({ vrf: input.text('vrf') }) : [await networkNamed(context, name)];
  const found: FreeFindings = { ranges: 0, withheld: new Set() };
  const none = out.isForPeople ? 'No free address is left for new VMs.' : FREE_RANGES.none;
  await out.list(freeRangesIn(service, networks, found), { ...FREE_RANGES, none });
  const causes = Array.from(found.withheld, (cause) => WITHHELD_TITLES[cause]).join('; ');
  if (causes !== '' && (found.ranges === 0 || out.isForPeople)) {
    out.note(`Left out, because no new VM gets them: ${causes}.`);
  }
  return 0;
}

/** If the operand is not a network, the error has the filter or the command that lists it. */
async function networkNamed(context: Context, name: string): Promise<Network> {
  const { input, client, commands } = context;
  return (await client()).networks.get(name, { vrf: input.text('vrf') }).catch(async (error: unknown) => {
    if (input.operand === undefined || input.on('free')) throw error;
    const { withLineFor } = await import('../advice/mistaken-operand.ts');
    const filtered = (flag: string) => commandLine('list', { operands: [`--${flag}`, name], flags: input.flags });
    const refusal = await withLineFor(context, error, {
      address: filtered('ip'),
      cidr: filtered('cidr'),
      mac: filtered('mac'),
      vm: filtered('vm'),
      agent: filtered('host'),
      host: filtered('host'),
    });
    if (refusal !== error || !(error instanceof ApiError) || error.code !== 'network_not_found') throw refusal;
    // The operand may be a word such as `vms` or `free`.
    const other = (await commands()).find(({ words }) => words === `${name.replace(/s$/, '')} list`);
    const isSwitch = list.flags.some((flag) => flag.name === name && flag.kind === 'switch');
    if (!other && !isSwitch) throw error;
    const line = other
      ? commandLine(other.words, { operands: [], flags: connectionFlagsOf(input) })
      : commandLine('list', { operands: [`--${name}`], flags: input.flags });
    throw new PoolError('usage', `No network is named ${name}. ${didYouMeanLines([line])}`, { field: '[network]' });
  });
}
