import type { Client, Network, NetworkChange } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { lineInVrf } from '../advice/command-line.ts';
import { WHAT_A_POOL_IS, withNewNetwork, withPlaceOfPool } from '../advice/mistaken-operand.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input } from '../parse/input.ts';
import { changeNetwork } from '../actions/change-network.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { readableCount } from '../output/count.ts';
import { sortColumnsOf, viewFlags } from '../output/view.ts';
import { roomColumns } from '../views/room-columns.ts';
import type { ReportedRoom, RoomStats } from '../../api/wording/room.ts';
import { NETWORK_COLUMN } from '../views/network-columns.ts';

const STRATEGIES = ['round-robin', 'lowest', 'random'] as const;

type Pool = NonNullable<Network['pools']>[number];
type PoolRequest = NonNullable<NetworkChange['pools']>[number];
/** A pool as the command line shows it. */
type Row = Pool &
  ReportedRoom & {
    readonly network: string;
    readonly network_id: string;
    readonly allocated: number | string;
    readonly total: number | string;
    readonly stats: RoomStats;
  };

/** The counts of a pool that was deleted between two requests. */
const NO_COUNTS: RoomStats & { readonly total_ips: number } = {
  total_ips: 0,
  allocated_ips: 0,
  available_ips: 0,
  cooling_ips: 0,
  fits: 0,
};

const ttlText = ({ min_ttl, ttl, max_ttl }: Pool) =>
  [min_ttl && `at least ${min_ttl} s`, ttl && `${ttl} s`, max_ttl && `at most ${max_ttl} s`].filter(Boolean).join(', ');

const COLUMNS: readonly OutputColumn<Row>[] = [
  { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
  { name: 'range', head: 'Range', rank: 2, cell: ({ range }) => range },
  NETWORK_COLUMN,
  { name: 'used', head: 'Used', rank: 3, cell: ({ allocated, total }) => `${allocated} of ${total}` },
  { name: 'purpose', head: 'Purpose', rank: 5, shrinksTo: 12, cell: ({ purpose = '' }) => purpose },
  { name: 'strategy', head: 'Strategy', rank: 7, cell: ({ strategy = '' }) => strategy },
  { name: 'lease', head: 'Lease', rank: 6, cell: ttlText },
];

const AVAILABLE: OutputColumn<Row> = {
  name: 'available',
  head: 'Available',
  rank: 4,
  right: true,
  cell: ({ stats, allocated }) => readableCount(stats.available_ips, allocated),
  exact: ({ stats }) => String(stats.available_ips),
};

const POOLS: ListLayout<Row> = {
  none: 'No pools found.',
  nameOf: ({ name }) => name,
  jsonOf: (row) => ({ ...row, network_id: undefined, stats: undefined }),
  columns: COLUMNS,
  terminal: { usual: COLUMNS.toSpliced(4, 0, AVAILABLE, ...roomColumns(({ stats }: Row) => stats)), others: [] },
};

const FLAGS: readonly Flag[] = [
  { ...NETWORK_FLAG, help: 'Network of the pool (default: default)' },
  VRF_FLAG,
  { name: 'range', kind: 'text', help: 'An address, a range a-b, or a CIDR' },
  {
    name: 'share',
    kind: 'text',
    help: 'Instead of --range: a percentage of the network, placed where no other pool is',
  },
  { name: 'purpose', kind: 'text', allowsEmpty: true, help: 'Purpose: dhcp, static, vip, nat, or any other text' },
  {
    name: 'strategy',
    kind: 'text',
    choices: STRATEGIES,
    help: 'How an address is chosen (default: as in the network)',
  },
  { name: 'ttl', short: 'T', kind: 'text', help: 'Default lease time: seconds, 90m, 12h, 7d' },
  { name: 'min-ttl', kind: 'text', help: 'Minimum lease time' },
  { name: 'max-ttl', kind: 'text', help: 'Maximum lease time' },
  {
    name: 'cooldown',
    kind: 'text',
    help: 'Time before another VM can get a released address (default: as in the network)',
  },
  { name: 'quota', kind: 'text', help: 'Maximum number of allocated addresses, or none for no limit' },
];

export const poolAdd: Command = {
  words: 'pool add',
  aliases: ['pool create'],
  group: 'Networks',
  operand: '<name>',
  help: 'Add a pool, which is a named range within a network',
  flags: FLAGS,
  flagGroups: { Leases: ['ttl', 'min-ttl', 'max-ttl', 'cooldown'] },
  examples: ['pool add dhcp -n vms --share 50 --max-ttl 1d', 'pool add vip -n vms --range 10.1.0.240-10.1.0.249'],
  run: async (context) => {
    const { operand: name = '' } = context.input;
    const pool = { name, ...settingsOf(context.input) };
    const add = (pools: readonly PoolRequest[]) => {
      if (!pools.some((other) => other.name === name)) return [...pools, pool];
      throw new PoolError('network_exists', `Pool ${name} already exists: change it with ippool pool update`);
    };
    const network = await change(context, add).catch(async (error: unknown) => {
      throw await withNewNetwork(context, error);
    });
    return show(context, network, 'added');
  },
};

export const poolUpdate: Command = {
  words: 'pool update',
  aliases: ['pool edit'],
  group: 'Networks',
  operand: '<name>',
  help: 'Change a pool; allocations keep their addresses',
  flags: FLAGS,
  flagGroups: { Leases: ['ttl', 'min-ttl', 'max-ttl', 'cooldown'] },
  examples: ['pool update vip -n vms --range 10.1.0.230-10.1.0.249'],
  run: async (context) => {
    const { operand: name = '' } = context.input;
    const settings = settingsOf(context.input);
    const update = (pools: readonly PoolRequest[]) => {
      requirePool(pools, name);
      return pools.map((pool) => (pool.name === name ? { ...pool, ...settings } : pool));
    };
    return show(context, await change(context, update), 'updated');
  },
};

export const poolDelete: Command = {
  words: 'pool delete',
  aliases: ['pool rm', 'pool remove'],
  group: 'Networks',
  operand: '<name>...',
  help: 'Delete pools; allocations stay in the network',
  flags: [{ ...NETWORK_FLAG, help: 'Network of the pools (default: default)' }, VRF_FLAG, IGNORE_FLAG],
  examples: ['pool delete vip -n vms'],
  run: (context) =>
    removeEach(context, ['Pool', 'deleted'], () =>
      Promise.resolve(
        context.input.operands.map((name) => ({
          name,
          remove: async () => {
            await change(context, (pools) => {
              requirePool(pools, name);
              return pools.filter((pool) => pool.name !== name);
            }).catch(async (error: unknown) => {
              throw await withPlaceOfPool(context, error);
            });
          },
        })),
      ),
    ),
};

export const poolList: Command = {
  words: 'pool list',
  aliases: ['pool ls', 'pools'],
  group: 'Networks',
  help: 'List the pools of networks, and how full they are',
  flags: [{ ...NETWORK_FLAG, help: 'Only in this network' }, VRF_FLAG, ...viewFlags(sortColumnsOf(POOLS))],
  examples: ['pool list -n vms'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const { networks } = await client();
    const network = input.text('network');
    const where = { vrf: input.text('vrf') };
    const rows: Row[] = [];
    for (const each of network === undefined ? await networks.list(where) : [await networks.get(network, where)]) {
      if (each.pools) rows.push(...(await rowsOf(networks, each)));
    }
    await out.list(rows, POOLS);
    if (rows.length === 0 && out.isTable) {
      const line = network === undefined ? lineInVrf(input, 'network list') : lineInVrf(input, 'network show', network);
      out.note(`${WHAT_A_POOL_IS}. To see whole networks, run: ${line}`);
    }
    return 0;
  },
};

async function rowsOf(networks: Client['networks'], { id, name, cidr, pools = [] }: Network): Promise<Row[]> {
  const { pools: counted = [] } = await networks.stats(id);
  return pools.map((pool) => {
    const stats = counted.find((other) => other.name === pool.name) ?? NO_COUNTS;
    return {
      ...pool,
      network: name === '' ? cidr : name,
      network_id: id,
      allocated: stats.allocated_ips,
      total: stats.total_ips,
      fits: stats.fits,
      limited_by: stats.limited_by,
      stats,
    };
  });
}

/** Changes the pools of a network. */
async function change(
  { input, client }: Context,
  decide: (pools: readonly PoolRequest[]) => readonly PoolRequest[],
): Promise<Network> {
  const name = input.text('network') ?? 'default';
  const vrf = input.text('vrf');
  return changeNetwork(await client(), name, { vrf }, ({ pools = [] }) => ({ pools: [...decide(pools)] }));
}

async function show({ input, out }: Context, { pools = [] }: Network, what: string): Promise<number> {
  const pool = pools.find(({ name }) => name === input.operand);
  await out.value(pool ?? {}, `Pool ${input.operand ?? ''} ${what} successfully`, [
    ['Range', pool?.range],
    ['Purpose', pool?.purpose],
    ['Strategy', pool?.strategy],
    ['Lease', pool && ttlText(pool)],
    ['Quota', pool?.max_addresses === undefined ? undefined : `${pool.max_addresses} addresses`],
  ]);
  return 0;
}

function requirePool(pools: readonly PoolRequest[], name: string): void {
  if (pools.some((pool) => pool.name === name)) return;
  throw new PoolError('network_not_found', `Pool ${name} not found: see ippool pool list`);
}

/** Reads a pool's settings from the flags. --share clears the existing range, because a pool is placed by only one of the two. */
function settingsOf(input: Input): Omit<PoolRequest, 'name'> {
  const share = input.whole('share', 1, 100);
  return {
    ...(share === undefined ? {} : { range: null }),
    ...defined({
      range: input.text('range'),
      share,
      purpose: input.clearable('purpose'),
      strategy: input.oneOf('strategy', STRATEGIES),
      ttl: input.seconds('ttl'),
      min_ttl: input.seconds('min-ttl'),
      max_ttl: input.seconds('max-ttl'),
      cooldown_seconds: input.seconds('cooldown'),
      max_addresses: input.clearable('quota') === null ? null : input.whole('quota', 0, 1e15),
    }),
  };
}
