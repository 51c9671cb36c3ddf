import { shellWord } from '../../base/shell-quote.ts';
import { CARVE_LIMIT } from '../../api/values/limits.ts';
import type { ContainerBlock } from '../../client/client.ts';
import { type Command, VRF_FLAG } from '../command.ts';
import { refuseEndless } from '../output/endless-blocks.ts';
import { idempotencyKeyOf, withIdempotencyKey } from '../flags/idempotency-key.ts';
import { defined, missingInputError } from '../parse/input.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { METADATA_FLAGS, metadataIn } from '../flags/metadata.ts';
import { NETWORK_FLAG_GROUPS } from '../flags/network-flag-groups.ts';
import { STATUS_FLAGS, statusIn } from '../flags/network-status.ts';
import { NEW_NETWORK_FLAGS, newNetworkIn, SUBNET_LENGTH_FLAG, subnetLengthIn } from '../flags/new-network.ts';
import { confirmProposals, REALIZATION_FLAGS, realizationIn } from '../flags/realization.ts';
import { TREE_TABLE } from './tree.ts';
import { CIDR_COLUMN } from '../views/network-columns.ts';

const STRATEGIES = ['best', 'first', 'largest', 'sparse', 'random'] as const;

export const networkCarve: Command = {
  words: 'network carve',
  aliases: ['carve'],
  group: 'Networks',
  operand: '<container>',
  operandCompletes: 'network',
  help: 'Carve networks from the free space of a container',
  flags: [
    { name: 'length', short: 'l', kind: 'text', help: 'Prefix length of each network, such as 24' },
    {
      name: 'hosts',
      kind: 'text',
      help: 'Instead of --length: minimum number of hosts; IPv6 gets at least a /64',
    },
    { name: 'cidr', short: 'c', kind: 'text', help: 'Instead of --length: carve exactly this CIDR' },
    { name: 'count', short: 'k', kind: 'text', help: 'Number of networks; either all are carved or none (default 1)' },
    {
      name: 'name',
      kind: 'text',
      help: 'Name; repeating it returns the same network. With --count: NAME-1, NAME-2, …',
    },
    { name: 'strategy', kind: 'text', choices: STRATEGIES, help: `Placement: ${STRATEGIES.join(', ')} (default best)` },
    { name: 'container', kind: 'switch', help: 'Carve containers instead of networks' },
    {
      name: 'gateway',
      short: 'g',
      kind: 'text',
      choices: ['first', 'last', 'none'],
      help: 'Gateway of each network: first, last, or none',
    },
    SUBNET_LENGTH_FLAG,
    { name: 'description', short: 'd', kind: 'text', help: 'Description' },
    { name: 'tags', short: 't', kind: 'list', help: 'Tags, separated by commas' },
    ...STATUS_FLAGS,
    ...NEW_NETWORK_FLAGS,
    ...METADATA_FLAGS,
    ...REALIZATION_FLAGS,
    VRF_FLAG,
    { name: 'idempotency-key', kind: 'text', help: 'Repeating the command with this key returns the same networks' },
    { name: 'quiet', short: 'q', kind: 'switch', help: 'Print only the CIDRs, one per line' },
  ],
  flagGroups: {
    Placement: ['cidr', 'strategy', 'vrf', 'idempotency-key'],
    Kind: ['container', 'template', 'subnet-length'],
    Addresses: ['reserve-first', 'reserve-last'],
    Status: ['status', 'until'],
    ...NETWORK_FLAG_GROUPS,
  },
  examples: [
    'network carve 10.0.0.0/8 --length 24 --name web --gateway first',
    'network carve site --hosts 50 -k 3 --gateway first',
  ],
  run: async (context) => {
    const { input, out, client } = context;
    const { operand = '' } = input;
    const size = defined({
      prefix_length: input.whole('length', 0, 128),
      hosts: input.whole('hosts', 1, 2 ** 32),
      cidr: input.text('cidr'),
    });
    if (Object.keys(size).length === 0) {
      throw missingInputError('a size', `network carve ${shellWord(operand)} --length 24 --gateway first`);
    }

    const request = defined({
      ...size,
      count: input.whole('count', 1, CARVE_LIMIT),
      kind: input.on('container') ? ('container' as const) : undefined,
      name: input.text('name'),
      strategy: input.oneOf('strategy', STRATEGIES),
      gateway: input.oneOf('gateway', ['first', 'last', 'none']),
      subnet_length: subnetLengthIn(input),
      description: input.text('description'),
      tags: input.list('tags'),
      ...statusIn(input),
      ...newNetworkIn(input),
      ...metadataIn(input),
      ...realizationIn(input),
    });
    const vrf = input.text('vrf');
    const carve = async (idempotencyKey: string | undefined) =>
      (await client()).networks.carve(operand, request, { vrf, idempotencyKey });
    const carved = await (input.text('name') === undefined
      ? withIdempotencyKey(context, carve)
      : carve(idempotencyKeyOf(input)));

    const isDryRun = carved.some(({ dry_run }) => dry_run);
    const isQuiet = input.on('quiet') && !out.isJson && !isDryRun;
    if (isQuiet) for (const { cidr } of carved) await out.line(cidr);
    else await out.list(carved, TREE_TABLE);
    if (!isQuiet && out.isTable) {
      await confirmProposals(
        out,
        carved.map(({ realization }) => realization),
        isDryRun,
      );
    }
    return 0;
  },
};

const STATUSES = ['free', 'partial', 'used'] as const;

const BLOCKS: ListLayout<ContainerBlock> = {
  none: 'No blocks found.',
  nameOf: ({ cidr }) => cidr,
  columns: [
    CIDR_COLUMN,
    {
      name: 'status',
      head: 'Status',
      rank: 2,
      cell: ({ status }) => status,
      color: ({ status }) => (status === 'free' ? 'green' : 'dim'),
    },
    {
      name: 'used_by',
      head: 'Used by',
      rank: 3,
      shrinksTo: 12,
      cell: ({ used_by }) => used_by.map(({ name, cidr }) => name || cidr).join(', '),
      named: ({ used_by }, names) => used_by.map(({ id, cidr }) => names.title(id, cidr)).join(', '),
    },
  ],
};

export const networkBlocks: Command = {
  words: 'network blocks',
  aliases: ['blocks'],
  group: 'Networks',
  operand: '<container>',
  operandCompletes: 'network',
  help: 'Show the free and the used blocks of a container',
  flags: [
    { name: 'length', kind: 'text', help: 'Blocks of this prefix length (default: as few as possible)' },
    { name: 'status', kind: 'text', choices: STATUSES, help: `Only with this status: ${STATUSES.join(', ')}` },
    VRF_FLAG,
    ...viewFlags(BLOCKS.columns),
  ],
  examples: ['network blocks site --status free', 'network blocks 10.0.0.0/8 --length 16'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const filter = {
      prefix_length: input.whole('length', 0, 128),
      status: input.oneOf('status', STATUSES),
      vrf: input.text('vrf'),
    };
    const { networks } = await client();
    const container = input.operand ?? '';
    const asked = { length: filter.prefix_length, limit: input.whole('limit', 1, Number.MAX_SAFE_INTEGER) };
    const regions = () => networks.blocks(container, { ...filter, prefix_length: undefined });
    await out.list(refuseEndless(networks.blocks(container, filter), asked, regions), BLOCKS);
    return 0;
  },
};
