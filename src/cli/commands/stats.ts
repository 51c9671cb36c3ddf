import { roundPercent } from '../../api/wording/percent.ts';
import type { Network, NetworkStats } from '../../client/client.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { readableCount, shortCount } from '../output/count.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';

/** Utilization is shown in yellow from `HIGH` percent, and in red from `FULL` percent. */
const HIGH = 80;
const FULL = 95;

const STATS: ListLayout<NetworkStats> = {
  none: 'No networks found.',
  nameOf: ({ network_id }) => network_id,
  columns: [
    { name: 'cidr', head: 'Network', rank: 1, cell: ({ cidr }) => cidr },
    {
      name: 'total_ips',
      head: 'Total IPs',
      rank: 7,
      right: true,
      cell: ({ total_ips }) => shortCount(total_ips),
      readable: ({ total_ips }) => readableCount(total_ips),
      exact: ({ total_ips }) => String(total_ips),
    },
    {
      name: 'allocated_ips',
      head: 'Allocated',
      rank: 6,
      right: true,
      cell: ({ allocated_ips }) => shortCount(allocated_ips),
      exact: ({ allocated_ips }) => String(allocated_ips),
    },
    {
      name: 'available_ips',
      head: 'Available',
      rank: 5,
      right: true,
      cell: ({ available_ips }) => shortCount(available_ips),
      readable: ({ available_ips }) => readableCount(available_ips),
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
      color: ({ utilization_percent: percent }) => (percent >= FULL ? 'red' : percent >= HIGH ? 'yellow' : 'green'),
    },
    { name: 'network_id', head: 'ID', rank: 8, cell: ({ network_id }) => network_id },
  ],
};

/**
 * Adds the name and VRF columns, and allows percentages such as `<0.1%`. A pipe gets neither, because scripts rely on the column positions
 * and on plain numbers.
 */
function forTerminal(networks: readonly Network[]): ListLayout<NetworkStats> {
  const byId = new Map(networks.map((network) => [network.id, network]));
  const nameOf = ({ network_id: id }: NetworkStats) => {
    const name = byId.get(id)?.name ?? '';
    return name === '' ? id : name;
  };
  const columns = STATS.columns.toSpliced(
    1,
    0,
    { name: 'name', head: 'Name', rank: 3, shrinksTo: 12, cell: nameOf },
    { name: 'vrf', head: 'VRF', rank: 2, shrinksTo: 12, cell: ({ network_id }) => byId.get(network_id)?.vrf ?? '' },
  );
  const cell = ({ utilization_percent }: NetworkStats) => `${roundPercent(utilization_percent)}%`;
  return {
    ...STATS,
    columns: columns.map((column) => (column.name === 'utilization_percent' ? { ...column, cell } : column)),
  };
}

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
    ...viewFlags(STATS.columns),
  ],
  examples: ['stats', 'stats default --free', 'stats --sort utilization_percent --reverse --limit 5'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const name = input.operand ?? input.text('network');
    const [freeRanges, vrf] = [input.on('free'), input.text('vrf')];
    const { networks } = await client();
    const found = name === undefined ? await networks.list({ vrf }) : [await networks.get(name, { vrf })];
    const rows: NetworkStats[] = [];
    for (const { id } of found) rows.push(await networks.stats(id, { vrf, ...(freeRanges ? { freeRanges } : {}) }));
    await out.list(rows, out.isTable && out.stdout.isTTY === true ? forTerminal(found) : STATS);
    if (freeRanges && out.isTable) {
      for (const { cidr, free_ranges = [] } of rows) {
        await out.line(`Free in ${cidr}: ${free_ranges.length === 0 ? 'nothing' : free_ranges.join(', ')}`);
      }
    }
    return 0;
  },
};
