import { growthNotes } from '../../api/wording/growth-text.ts';
import type { Growth } from '../../api/schemas/reshaping.ts';
import type { Reshaped } from '../../client/client.ts';
import { enclosingNetwork, formatCidr } from '../../base/net/cidr.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { type Command, type Context, VRF_FLAG } from '../command.ts';
import { IF_MATCH_FLAG, ifMatchHeader } from '../flags/etag.ts';
import { wrap } from '../help/wrap.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, flagError, type Input, missingInputError } from '../parse/input.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { CIDR_COLUMN, nameFirst, vlanColumnBy } from '../views/network-columns.ts';

const GATEWAYS = ['first', 'last', 'none'] as const;
const COMMON: readonly Flag[] = [
  { name: 'dry-run', kind: 'switch', help: 'Change nothing, and show what would change' },
  VRF_FLAG,
  IF_MATCH_FLAG,
];
const FLAGS: readonly Flag[] = [
  { name: 'gateway', short: 'g', kind: 'text', help: 'New gateway: an address, first, last, or none' },
  ...COMMON,
];

type Row = Reshaped['after'][number] & { readonly state: string };

const COLUMNS: readonly OutputColumn<Row>[] = [
  { name: 'state', head: '', rank: 1, cell: ({ state }) => state, color: ({ state }) => (state === 'before' ? 'dim' : 'green') }, // prettier-ignore
  CIDR_COLUMN,
  { name: 'vrf', head: 'VRF', rank: 5, cell: ({ vrf }) => (vrf === 'default' ? '' : vrf) },
  { name: 'id', head: 'ID', rank: 3, cell: ({ id }) => id },
  { name: 'name', head: 'Name', rank: 4, shrinksTo: 12, cell: ({ name }) => name },
  { name: 'gateway', head: 'Gateway', rank: 2, cell: ({ gateway }) => gateway ?? 'none' },
  { name: 'allocations', head: 'Allocations', rank: 2, right: true, cell: ({ allocations }) => String(allocations) },
  { name: 'reservations', head: 'Reservations', rank: 6, right: true, cell: ({ reservations: n }) => String(n) },
];

const ROWS: ListLayout<Row> = {
  none: 'No networks found.',
  nameOf: ({ id }) => id,
  columns: COLUMNS,
  terminal: {
    usual: nameFirst(
      COLUMNS,
      vlanColumnBy(({ id }) => id),
    ),
    others: [],
  },
};

/** Prints the networks before and after the change. */
async function show({ out }: Context, reshaped: Reshaped): Promise<number> {
  const { dry_run, before, after, growth } = reshaped;
  if (out.isJson) {
    await out.json(reshaped);
    return 0;
  }

  const rows = [
    before.map((each) => ({ ...each, state: 'before' })),
    after.map((each) => ({ ...each, state: 'after' })),
  ];
  if (before.length > 0) await out.list(rows.flat(), ROWS);
  else await out.line(`Nothing to change: ${after.map(({ cidr }) => cidr).join(', ')} is there already.`);

  if (growth) showGrowth(out, growth, dry_run && before.length > 0 ? 'After the resize:' : 'Still to do:');
  if (growth && !dry_run) {
    // Suggest the ID, because the operand may have been the old CIDR, which no longer names the network.
    for (const { id, cidr } of after) {
      out.note(`To see what is left at any time, run: ippool network resize ${shellWord(id)} --cidr ${cidr}`);
    }
  }
  if (dry_run && before.length > 0 && out.isTable) await out.line('Nothing was changed: this was a dry run.');
  return 0;
}

/** Prints the steps that remain after a network has grown. They go to stderr, so that a script still reads only the table. */
function showGrowth(out: Context['out'], growth: Growth, title: string): void {
  const steps = growth.steps.map((step, index) => `  ${index + 1}. ${wrap(step, 5, out.columns)}`);
  const notes = growthNotes(growth).map((note) => wrap(note, 0, out.columns));
  out.note(['', title, ...steps, '', ...notes].join('\n'));
}

const whereOf = (input: Input) => ({ vrf: input.text('vrf'), ifMatch: ifMatchHeader(input) });
const commonOf = (input: Input) => defined({ gateway: input.text('gateway'), dry_run: input.switch('dry-run') });

export const networkSplit: Command = {
  words: 'network split',
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Split a network into smaller ones, keeping its allocations',
  flags: [
    { name: 'length', short: 'l', kind: 'text', help: 'Prefix length of the new networks, such as 25' },
    {
      name: 'gateway',
      short: 'g',
      kind: 'text',
      choices: GATEWAYS,
      help: 'Gateway of the new networks that would have none: first, last, or none',
    },
    { name: 'gateways', kind: 'list', help: 'Gateway addresses, each for the new network that contains it' },
    ...COMMON,
  ],
  examples: ['network split web --length 25 --gateway first --dry-run'],
  run: async (context) => {
    const { input, client } = context;
    const { operand = '' } = input;
    const prefix_length = lengthOf(input, 'split', 25);
    const request = {
      prefix_length,
      ...defined({
        gateway: input.oneOf('gateway', GATEWAYS),
        gateways: input.list('gateways'),
        dry_run: input.switch('dry-run'),
      }),
    };
    return show(context, await (await client()).networks.split(operand, request, whereOf(input)));
  },
};

export const networkMerge: Command = {
  words: 'network merge',
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Merge a network with its neighbors, keeping their allocations',
  flags: [
    { name: 'length', short: 'l', kind: 'text', help: 'Prefix length of the merged network, such as 24' },
    ...FLAGS,
  ],
  examples: ['network merge web --length 24 --dry-run'],
  run: async (context) => {
    const { input, client } = context;
    const { operand = '' } = input;
    const prefix_length = lengthOf(input, 'merge', 24);
    return show(
      context,
      await (await client()).networks.merge(operand, { prefix_length, ...commonOf(input) }, whereOf(input)),
    );
  },
};

export const networkResize: Command = {
  words: 'network resize',
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Grow or shrink a network while it is in use',
  flags: [{ name: 'cidr', short: 'c', kind: 'text', help: 'The new CIDR, or only its length, such as /23' }, ...FLAGS],
  examples: ['network resize web --cidr 10.0.0.0/23 --dry-run'],
  run: async (context) => {
    const { input, client } = context;
    const { operand = '' } = input;
    const size = input.text('cidr');
    if (size === undefined) {
      throw missingInputError('a size', `network resize ${shellWord(operand)} --cidr 10.0.0.0/23`);
    }
    const { networks } = await client();
    const cidr = size.startsWith('/')
      ? withLength((await networks.get(operand, { vrf: input.text('vrf') })).cidr, size)
      : size;
    return show(context, await networks.resize(operand, { cidr, ...commonOf(input) }, whereOf(input)));
  },
};

/** Returns the network of a given length, such as `/23`, that contains the first address of `cidr`. */
function withLength(cidr: string, length: string): string {
  const resized = enclosingNetwork(cidr.replace(/\/\d+$/, () => length));
  if (!resized) throw flagError('cidr', `${length} is not a valid prefix length for ${cidr}: use one such as /23`);
  return formatCidr(resized);
}

export const networkMove: Command = {
  words: 'network move',
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Move a network and its allocations to another VRF',
  flags: [{ name: 'to', kind: 'text', help: 'The VRF to move it to' }, ...COMMON],
  examples: ['network move web --to blue --dry-run'],
  run: async (context) => {
    const { input, client } = context;
    const { operand = '' } = input;
    const vrf = input.text('to');
    if (vrf === undefined) throw missingInputError('the new VRF', `network move ${shellWord(operand)} --to blue`);
    return show(context, await (await client()).networks.move(operand, { vrf, ...commonOf(input) }, whereOf(input)));
  },
};

function lengthOf(input: Input, verb: string, example: number): number {
  const length = input.whole('length', 0, 128);
  if (length !== undefined) return length;
  throw missingInputError('a size', `network ${verb} ${shellWord(input.operand ?? '')} --length ${example}`);
}
