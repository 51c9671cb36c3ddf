import { shellWord } from '../../base/shell-quote.ts';
import type { Network, NetworkChange } from '../../client/client.ts';
import { commandLine, didYouMeanLines } from '../advice/command-line.ts';
import { hintAtExample } from '../advice/example-network.ts';
import { unprotectedRouter } from '../advice/router-address.ts';
import { type Command, type Context, VRF_FLAG } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { IF_MATCH_FLAG, ifMatchHeader, shownEtag } from '../flags/etag.ts';
import { defined, flagError, type Input, missingInputError } from '../parse/input.ts';
import { listUpdateIn, ONLY_FLAG, requireListForOnly } from '../flags/lists.ts';
import {
  METADATA_CHANGE_FLAGS,
  METADATA_FLAGS,
  metadataChangesIn,
  metadataFacts,
  metadataIn,
  TAGS_FLAG,
  tagsIn,
} from '../flags/metadata.ts';
import { NETWORK_FLAG_GROUPS } from '../flags/network-flag-groups.ts';
import { NETWORK_STATUS_CHOICES, STATUS_FLAGS, statusIn } from '../flags/network-status.ts';
import { NEW_NETWORK_FLAGS, newNetworkIn, SUBNET_LENGTH_FLAG, subnetLengthIn } from '../flags/new-network.ts';
import { QUOTA_FLAGS, quotaText, readQuotaFlags } from '../flags/quota.ts';
import { confirmProposals, REALIZATION_FLAGS, realizationFacts, realizationIn } from '../flags/realization.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { CIDR_COLUMN, LABELS_COLUMN, nameFirst, VLAN_COLUMN, VRF_COLUMN } from '../views/network-columns.ts';

const STRATEGIES = ['round-robin', 'lowest', 'random'] as const;
const POLICIES = ['refuse', 'oldest'] as const;

const SETTINGS_FLAGS: readonly Flag[] = [
  { name: 'description', short: 'd', kind: 'text', allowsEmpty: true, help: 'Description' },
  { ...TAGS_FLAG, help: 'Tags, separated by commas' },
  { name: 'name', kind: 'text', help: 'Name by which other commands can refer to the network' },
  { name: 'gateway', short: 'g', kind: 'text', help: 'Gateway, never allocated: an address, first, last, or none' },
  SUBNET_LENGTH_FLAG,
  { name: 'strategy', kind: 'text', choices: STRATEGIES, help: `How an address is chosen: ${STRATEGIES.join(', ')}` },
  {
    name: 'range',
    kind: 'list',
    help: 'Choose only from these addresses, ranges a-b, or CIDRs; replaces the list, and none allows the whole network',
  },
  { name: 'exclude', kind: 'list', help: 'Never allocate these addresses, ranges a-b, or CIDRs' },
  { name: 'cooldown', kind: 'text', help: 'Time before another VM can get a released address: seconds, 90m, 12h, 7d' },
  {
    name: 'cooldown-policy',
    kind: 'text',
    choices: POLICIES,
    help: 'If only cooling addresses are left: refuse, or use the oldest',
  },
  { name: 'sticky', kind: 'text', help: 'How long a returning VM gets its old address, if that is free' },
  { name: 'special', kind: 'switch', help: 'Accept a CIDR whose addresses no VM can use, such as 127.0.0.0/8' },
  { name: 'unique-mac', kind: 'switch', help: 'Refuse a MAC that another VM in the network already uses' },
  ...QUOTA_FLAGS,
  ...STATUS_FLAGS,
  {
    name: 'drain',
    kind: 'switch',
    help: 'Stop allocating, like --status deprecated; --no-drain is like --status active',
  },
  ...METADATA_FLAGS,
  ...REALIZATION_FLAGS,
];

/** In `network update`, these take the place of the {@link SETTINGS_FLAGS} with the same names. */
const CHANGE_FLAGS: readonly Flag[] = [
  TAGS_FLAG,
  {
    name: 'exclude',
    kind: 'list',
    help: 'Add addresses, ranges a-b, or CIDRs to never allocate; ITEM- removes one, and none all',
  },
  ...METADATA_CHANGE_FLAGS,
];

const COLUMNS: readonly OutputColumn<Network>[] = [
  { name: 'id', head: 'ID', rank: 2, cell: ({ id }) => id },
  CIDR_COLUMN,
  VRF_COLUMN,
  { name: 'gateway', head: 'Gateway', rank: 6, cell: ({ gateway }) => gateway ?? '' },
  { name: 'name', head: 'Name', rank: 3, shrinksTo: 12, cell: ({ name }) => name },
  { name: 'tags', head: 'Tags', rank: 8, shrinksTo: 10, cell: ({ tags }) => tags.join(',') },
  {
    name: 'status',
    head: 'Status',
    rank: 4,
    cell: ({ status }) => status,
    // A terminal hides the column while all networks are active.
    readable: ({ status }) => (status === 'active' ? '' : status),
    color: () => 'yellow',
  },
  { name: 'description', head: 'Description', rank: 7, shrinksTo: 12, cell: ({ description }) => description },
];

const NETWORKS: ListLayout<Network> = {
  none: 'No networks found.',
  nameOf: ({ id }) => id,
  columns: COLUMNS,
  terminal: { usual: nameFirst(COLUMNS, VLAN_COLUMN), others: [LABELS_COLUMN] },
};

export const networkAdd: Command = {
  words: 'network add',
  aliases: ['network create'],
  group: 'Networks',
  operand: '[cidr]',
  help: 'Add a network',
  flags: [
    { name: 'cidr', short: 'c', kind: 'text', help: 'CIDR of the network, instead of the argument' },
    { name: 'vrf', kind: 'text', help: 'VRF; networks of different VRFs may overlap (default: default)' },
    { name: 'container', kind: 'switch', help: 'Add a container, which holds networks instead of addresses' },
    ...NEW_NETWORK_FLAGS,
    ...SETTINGS_FLAGS,
  ],
  flagGroups: {
    Kind: ['cidr', 'container', 'template', 'special', 'subnet-length'],
    Addresses: ['reserve-first', 'reserve-last', 'strategy', 'unique-mac', 'quota', 'prefixes'],
    Reuse: ['cooldown', 'cooldown-policy', 'sticky'],
    Status: ['status', 'until', 'drain'],
    ...NETWORK_FLAG_GROUPS,
  },
  examples: [
    'network add 192.168.1.0/24 --name office --gateway 192.168.1.1',
    'network add fd00:1::/64 --name v6 --gateway fd00:1::1',
  ],
  missingFolder: 'create',
  run: async (context) => {
    const { input, out, client } = context;
    const cidr = input.operand ?? input.text('cidr');
    if (cidr === undefined) {
      throw missingInputError('the network', 'network add 10.1.0.0/16 --name lan --gateway first');
    }
    const other = input.text('cidr');
    if (other !== undefined && /^[a-z][\w-]*$/i.test(cidr) && other !== cidr) {
      const line = commandLine('network add', {
        operands: [other],
        flags: { name: cidr, ...input.flags, cidr: undefined },
      });
      throw flagError('cidr', `cannot be combined with the argument ${cidr}. ${didYouMeanLines([line])}`);
    }

    const kind = input.on('container') ? ('container' as const) : undefined;
    const request = {
      cidr,
      ...(kind && { kind }),
      ...defined({ vrf: input.text('vrf') }),
      ...newNetworkIn(input),
      ...settingsOf(input),
      ...defined({ tags: input.clearableList('tags'), excluded: input.clearableList('exclude') }),
      ...metadataIn(input),
    };
    // Refuse this here, so that the error names the flags.
    if (request.expires_at && request.status !== 'reserved') throw flagError('until', 'needs --status reserved');

    const network = await (await client()).networks.add(request);
    await printChanged(out, network, `${kind ? 'Container' : 'Network'} added successfully`);

    if (!kind && !network.realization && !out.isJson && input.text('gateway') === undefined) {
      const router = unprotectedRouter(network);
      const command = `ippool network update ${network.id} --gateway first`;
      if (router !== undefined) {
        await out.line(`Hint: a VM can get ${router}, usually a router's address: ${await out.named(command)}`);
      }
    }
    await hintAtExample(context, network);
    return 0;
  },
};

export const networkList: Command = {
  words: 'network list',
  aliases: ['network ls', 'networks'],
  group: 'Networks',
  help: 'List networks',
  flags: [
    { ...VRF_FLAG, help: 'Only networks of this VRF' },
    {
      name: 'status',
      kind: 'text',
      choices: NETWORK_STATUS_CHOICES,
      help: `Only with this status: ${NETWORK_STATUS_CHOICES.join(', ')}`,
    },
    { name: 'deleted', kind: 'switch', help: 'List deleted networks, which network restore can bring back' },
    ...viewFlags([...COLUMNS, VLAN_COLUMN]),
  ],
  examples: ['network list', 'network list --vrf blue'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const where = { vrf: input.text('vrf'), status: input.oneOf('status', NETWORK_STATUS_CHOICES) };
    const { networks } = await client();
    await out.list(await (input.on('deleted') ? networks.deleted(where) : networks.list(where)), NETWORKS);
    return 0;
  },
};

export const networkShow: Command = {
  words: 'network show',
  aliases: ['network get'],
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Show a network with all of its settings',
  flags: [VRF_FLAG],
  examples: ['network show default', 'network show 10.1.0.0/16'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const vrf = input.text('vrf');
    const { value: network, etag } = await (await client()).networks.getTagged(input.operand ?? '', { vrf });
    await out.value(
      { ...network, etag: shownEtag(etag) },
      `${network.kind === 'container' ? 'Container' : 'Network'} ${network.id}`,
      factsOf(network),
    );
    return 0;
  },
};

export const networkUpdate: Command = {
  words: 'network update',
  aliases: ['network edit'],
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Change a network while it is in use',
  flags: [
    { name: 'cidr', short: 'c', kind: 'text', help: 'Grow or shrink it to this CIDR' },
    VRF_FLAG,
    ...SETTINGS_FLAGS.map((flag) => CHANGE_FLAGS.find(({ name }) => name === flag.name) ?? flag),
    ONLY_FLAG,
    { name: 'keep-allocations', kind: 'switch', help: 'With --range: let allocations stay outside the new ranges' },
    IF_MATCH_FLAG,
  ],
  flagGroups: {
    Addresses: ['subnet-length', 'special', 'keep-allocations', 'strategy', 'unique-mac', 'quota', 'prefixes'],
    Reuse: ['cooldown', 'cooldown-policy', 'sticky'],
    Status: ['status', 'until'],
    ...NETWORK_FLAG_GROUPS,
    Safety: ['vrf', 'only', 'if-match'],
  },
  examples: [
    'network update vms --drain',
    'network update 10.1.0.0/16 --exclude 10.1.0.10-10.1.0.20',
    'network update 10.1.0.0/16 --exclude 10.1.0.15-',
  ],
  run: async ({ input, out, client }: Context) => {
    const { operand: name = '' } = input;
    requireListForOnly(input, networkUpdate.flags);
    const exclusions = listUpdateIn(input, 'exclude');
    const change: NetworkChange = {
      ...defined({ cidr: input.text('cidr'), excluded: exclusions.whole, excluded_changes: exclusions.changes }),
      ...settingsOf(input),
      ...tagsIn(input),
      ...metadataChangesIn(input),
    };
    if (Object.keys(change).length === 0) {
      throw missingInputError('what to change', `network update ${shellWord(name)} --description TEXT`);
    }
    const where = { vrf: input.text('vrf'), ifMatch: ifMatchHeader(input) };
    const request = { ...change, ...defined({ keep_allocations: input.switch('keep-allocations') }) };
    const network = await (await client()).networks.update(name, request, where);
    await printChanged(out, network, `Network ${network.id} updated successfully`);
    return 0;
  },
};

/** Prints a network that was added or changed, and any proposal for its subnet. */
async function printChanged(out: Context['out'], network: Network, title: string): Promise<void> {
  const { dry_run = false, realization } = network;
  await out.value(network, dry_run ? 'The network would be' : title, factsOf(network));
  await confirmProposals(out, [realization], dry_run);
}

/** Reads the settings that mean the same for a new and an existing network. */
function settingsOf(input: Input): Omit<NetworkChange, 'cidr'> {
  const quota = readQuotaFlags(input);
  return defined({
    ...realizationIn(input),
    description: input.clearable('description'),
    name: input.clearable('name'),
    gateway: input.clearable('gateway'),
    subnet_length: subnetLengthIn(input),
    strategy: input.oneOf('strategy', STRATEGIES),
    ranges: input.clearableList('range'),
    cooldown_seconds: input.seconds('cooldown'),
    cooldown_policy: input.oneOf('cooldown-policy', POLICIES),
    sticky_seconds: input.seconds('sticky'),
    special: input.switch('special'),
    unique_mac: input.switch('unique-mac'),
    max_addresses: quota.addresses,
    max_prefixes: quota.prefixes,
    ...statusIn(input),
    drain: input.switch('drain'),
  });
}

function factsOf(network: Network): [string, string | undefined][] {
  const { cooldown_seconds, cooldown_policy, sticky_seconds } = network;
  const facts: [string, string | undefined][] = [
    ['ID', network.id],
    ['CIDR', network.cidr],
    ['VRF', network.vrf === 'default' ? '' : network.vrf],
    ['Name', network.name],
    ['Description', network.description],
    ['Tags', network.tags.join(', ')],
    ['Status', network.status],
    ['Expires', network.expires_at],
    ...realizationFacts(network.realization),
    ...metadataFacts(network),
    ['Created by', network.created_by],
  ];
  if (network.kind === 'container') return facts;

  return [
    ...facts,
    network.subnet_length === undefined
      ? ['Gateway', network.gateway ?? 'none']
      : ['Subnets', `a /${network.subnet_length} for each VM, with its own gateway`],
    ['Strategy', network.strategy],
    ['Ranges', network.ranges.join(', ')],
    ['Excluded', network.excluded.join(', ')],
    ['Cooldown', cooldown_seconds > 0 ? `${cooldown_seconds} s, when full: ${cooldown_policy}` : ''],
    ['Sticky', sticky_seconds > 0 ? `${sticky_seconds} s` : ''],
    ['Unique MACs', network.unique_mac ? 'yes' : ''],
    ['Quota', quotaText({ addresses: network.max_addresses, prefixes: network.max_prefixes })],
  ];
}
