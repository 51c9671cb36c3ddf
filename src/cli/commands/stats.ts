import type { NetworkStats } from '../../client/client.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { readableCount, shortCount } from '../output/count.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { sortColumnsOf, viewFlags } from '../output/view.ts';
import { nameFirst, vlanColumnBy } from '../views/network-columns.ts';
import { showingRoom } from '../views/room-columns.ts';

const COLUMNS: readonly OutputColumn<NetworkStats>[] = [
  { name: 'cidr', head: 'Network', rank: 1, cell: ({ cidr }) => cidr },
  {
    name: 'total_ips',
    head: 'Total IPs',
    rank: 7,
    right: true,
    cell: ({ total_ips }) => shortCount(total_ips),
    readable: ({ total_ips, allocated_ips }) => readableCount(total_ips, allocated_ips),
    exact: ({ total_ips }) => String(total_ips),
  },
  {
    name: 'allocated_ips',
    head: 'Allocated',
    rank: 6,
    right: true,
    cell: ({ allocated_ips }) => shortCount(allocated_ips),
    readable: ({ allocated_ips }) => readableCount(allocated_ips, allocated_ips),
    exact: ({ allocated_ips }) => String(allocated_ips),
  },
  {
    name: 'available_ips',
    head: 'Available',
    rank: 4,
    right: true,
    cell: ({ available_ips }) => shortCount(available_ips),
    readable: ({ available_ips, allocated_ips }) => readableCount(available_ips, allocated_ips),
    exact: ({ available_ips }) => String(available_ips),
  },
  {
    name: 'reserved_ips',
    head: 'Reserved',
    rank: 9,
    right: true,
    cell: ({ reserved_ips }) => shortCount(reserved_ips),
    exact: ({ reserved_ips }) => String(reserved_ips),
  },
  {
    name: 'cooling_ips',
    head: 'Cooling',
    rank: 10,
    right: true,
    cell: ({ cooling_ips }) => shortCount(cooling_ips),
    exact: ({ cooling_ips }) => String(cooling_ips),
  },
  {
    name: 'utilization_percent',
    head: 'Utilization',
    rank: 4,
    right: true,
    cell: ({ utilization_percent }) => `${utilization_percent.toFixed(1)}%`,
    exact: ({ utilization_percent }) => utilization_percent.toFixed(3),
  },
  { name: 'network_id', head: 'ID', rank: 8, cell: ({ network_id }) => network_id },
];

const NAME: OutputColumn<NetworkStats> = {
  name: 'name',
  head: 'Name',
  rank: 3,
  shrinksTo: 12,
  cell: () => '',
  named: ({ network_id }, names) => (names.find(network_id)?.name ?? '') || network_id,
};
const VRF: OutputColumn<NetworkStats> = {
  ...NAME,
  name: 'vrf',
  head: 'VRF',
  rank: 2,
  named: ({ network_id }, names) => names.find(network_id)?.vrf.replace(/^default$/, '') ?? '',
};

const STATS: ListLayout<NetworkStats> = {
  none: 'No networks found.',
  nameOf: ({ network_id }) => network_id,
  columns: COLUMNS,
  terminal: showingRoom(
    nameFirst(
      COLUMNS.toSpliced(1, 0, NAME, VRF),
      vlanColumnBy(({ network_id }) => network_id),
    ),
    (row) => row,
  ),
};

export const stats: Command = {
  words: 'stats',
  group: 'Networks',
  operand: '[network]',
  operandCompletes: 'network',
  help: 'Show how full networks are',
  flags: [
    NETWORK_FLAG,
    VRF_FLAG,
    { name: 'free', kind: 'switch', help: 'Also show the free ranges' },
    ...viewFlags(sortColumnsOf(STATS).filter(({ named }) => !named)),
  ],
  examples: ['stats', 'stats default --free', 'stats --sort full_percent --reverse --limit 5'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const name = input.operand ?? input.text('network');
    const freeRanges = input.on('free');
    const vrf = input.text('vrf');
    const { networks } = await client();
    const found = name === undefined ? await networks.list({ vrf }) : [await networks.get(name, { vrf })];
    const rows: NetworkStats[] = [];
    for (const { id } of found) rows.push(await networks.stats(id, { vrf, ...(freeRanges ? { freeRanges } : {}) }));
    await out.list(rows, STATS);
    if (freeRanges && out.isTable) {
      for (const { cidr, free_ranges = [] } of rows) {
        await out.line(`Free in ${cidr}: ${free_ranges.length === 0 ? 'nothing' : free_ranges.join(', ')}`);
      }
    }
    return 0;
  },
};
