import type { Job, UseOfNetwork } from '../../../client/client.ts';
import type { Command } from '../../command.ts';
import type { ListLayout, OutputColumn } from '../../output/table.ts';
import { sortColumnsOf, viewFlags } from '../../output/view.ts';
import { CIDR_COLUMN, nameFirst, vlanColumnBy, VRF_COLUMN } from '../../views/network-columns.ts';
import { readableCount } from '../../output/count.ts';
import { roomStatsOf } from '../../../api/wording/room.ts';
import { showingRoom } from '../../views/room-columns.ts';
import { listing } from '../../listing.ts';

const countsText = (counts: Readonly<Record<string, number>> = {}) =>
  Object.entries(counts)
    .map(([name, count]) => `${name} ${count}`)
    .join(', ');

const JOBS: ListLayout<Job> = {
  none: 'No jobs found.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Job', rank: 1, cell: ({ name }) => name },
    { name: 'schedule', head: 'Schedule', rank: 3, cell: ({ schedule }) => schedule ?? 'off' },
    { name: 'next_run', head: 'Next', rank: 4, cell: ({ next_run }) => next_run ?? '' },
    { name: 'last_run', head: 'Last', rank: 5, cell: ({ last }) => last?.ended_at ?? '' },
    {
      name: 'result',
      head: 'Result',
      rank: 2,
      shrinksTo: 20,
      cell: ({ last }) => last?.error ?? countsText(last?.counts),
    },
  ],
};

export const jobList: Command = {
  words: 'job list',
  aliases: ['jobs'],
  group: 'Service',
  help: 'List background jobs with their schedule and last result',
  ...listing(JOBS, (client) => client.jobs.list()),
};

export const jobRun: Command = {
  words: 'job run',
  group: 'Service',
  operand: '<job>',
  operandChoices: ['expired_allocations', 'expired_reservations', 'utilization_report', 'ip_conflicts'],
  help: 'Run a background job now; without --apply, it changes nothing',
  flags: [{ name: 'apply', kind: 'switch', help: 'Let the job make its changes' }],
  examples: ['job run ip_conflicts', 'job run expired_allocations --apply'],
  run: async ({ input, out, client }) => {
    const { operand: job = '' } = input;
    const result = await (await client()).jobs.run(job, { dry_run: !input.on('apply') });
    const facts = Object.entries(result.counts).map(([name, count]): [string, string] => [name, String(count)]);
    const what =
      result.error === null ? `has ended${result.dry_run ? ', without changes' : ''}` : `has failed: ${result.error}`;
    await out.value(result, `Job ${job} ${what}`, facts);
    return result.error === null ? 0 : 1;
  },
};

/** Formats a count with all its digits. It prefers the `_exact` field, because a large number in JSON is rounded. */
function digitsOf(row: Readonly<Record<string, number | string>>, name: string): string {
  return String(row[`${name}_exact`] ?? row[name]);
}

const numbers = (names: readonly (readonly [keyof UseOfNetwork, string, number])[]): OutputColumn<UseOfNetwork>[] =>
  names.map(([name, head, rank]) => ({
    name,
    head,
    rank,
    right: true,
    cell: (row) => digitsOf(row, name),
    readable: (row) => readableCount(digitsOf(row, name), row.allocated),
  }));

const COLUMNS: readonly OutputColumn<UseOfNetwork>[] = [
  CIDR_COLUMN,
  VRF_COLUMN,
  { name: 'network_id', head: 'ID', rank: 9, cell: ({ network_id }) => network_id },
  { name: 'name', head: 'Name', rank: 4, shrinksTo: 12, cell: ({ name }) => name },
  { name: 'tenant', head: 'Tenant', rank: 6, cell: ({ tenant }) => tenant },
  ...numbers([
    ['total', 'Total', 8],
    ['allocated', 'Allocated', 2],
    ['available', 'Available', 3],
    ['cooling', 'Cooling', 10],
    ['reserved', 'Reserved', 10],
    ['utilization_percent', 'Used %', 2],
    ['recent_allocations', 'New (24 h)', 7],
    ['expiring_soon', 'Expire (7 d)', 7],
  ]),
];

const REPORT: ListLayout<UseOfNetwork> = {
  none: 'No networks found.',
  nameOf: ({ network_id }) => network_id,
  columns: COLUMNS,
  terminal: showingRoom(
    nameFirst(
      COLUMNS,
      vlanColumnBy(({ network_id }) => network_id),
    ),
    roomStatsOf,
  ),
};

export const report: Command = {
  words: 'report',
  group: 'Networks',
  help: 'Report the utilization of each network',
  flags: viewFlags(sortColumnsOf(REPORT).filter(({ named }) => !named)),
  examples: ['report', 'report -o csv > use.csv', 'report --json'],
  missingFolder: 'empty',
  run: async ({ out, client }) => {
    const rows = await (await client()).jobs.report();
    await out.list(rows, REPORT);
    return 0;
  },
};
