import { formatNumber, formatSpread, type Spread } from '../spread.ts';
import type { Table } from '../table.ts';
import type { PageCalls } from './calls.ts';

/** Changes a second. */
export const RATE = 500;

/** Milliseconds of the main thread in a frame of one view: at the 95th percentile, and in the longest one. */
export interface Frames {
  readonly name: string;
  readonly p95: number;
  readonly max: number;
}

export interface Result {
  readonly allocations: number;
  readonly networks: number;
  /** With all the allocations, and with all the networks. */
  readonly pages: readonly PageCalls[];
  readonly lists: readonly PageCalls[];
  /** Milliseconds until a page can be used, with a CPU that is four times slower. */
  readonly readyMs: Readonly<Record<'overview' | 'map', Spread>>;
  readonly frames: readonly Frames[];
  readonly consoles: number;
  /** CPU time of an allocation with open consoles ÷ the same without. */
  readonly ratio: Spread;
}

/** The figures of the console, beside their goals. */
export function tables({ allocations, networks, pages, lists, readyMs, frames, consoles, ratio }: Result): Table[] {
  return [
    {
      title: 'The console',
      head: ['', 'measured', 'goal'],
      rows: [
        [
          'first load of the largest page, compressed KB',
          formatNumber(Math.max(...pages.map(({ bytes }) => bytes)) / 1000, 0),
          '150',
        ],
        ...Object.entries(readyMs).map(([name, time]) => [
          `${name} ready on a CPU that is four times slower, ms`,
          formatSpread(time, 0),
          '1,000',
        ]),
        [`an allocation with ${consoles} open consoles ÷ without`, formatSpread(ratio, 2), '1.05'],
      ],
      notes: [
        'The last row is CPU time of two servers side by side, until every console shows the last allocation.',
        'Median (lowest–highest).',
      ],
    },
    {
      title: `Work of the main thread in a frame, with ${RATE} changes a second`,
      head: ['', '95th percentile, ms', 'goal', 'longest, ms'],
      rows: frames.map(({ name, p95, max }) => [name, formatNumber(p95, 1), '16', formatNumber(max, 1)]),
      notes: [`The tree and the table have ${formatNumber(networks, 0)} networks.`],
    },
    callsTable(`Calls of each page with ${formatNumber(allocations, 0)} allocations`, pages),
    callsTable(`Calls of the lists with ${formatNumber(networks, 0)} networks`, lists),
  ];
}

function callsTable(title: string, pages: readonly PageCalls[]): Table {
  const slow = pages.flatMap(({ calls }) => calls).filter(({ time }) => time.median > 50);
  return {
    title,
    head: ['', 'calls', 'goal', 'slowest, CPU ms of the server', 'goal', 'first load, all calls'],
    rows: pages.map(({ name, calls, firstMs }) => [
      name,
      String(calls.length),
      '3',
      formatNumber(Math.max(...calls.map(({ time }) => time.median)), 1),
      '50',
      formatNumber(firstMs, 0),
    ]),
    notes: [
      'All calls that the browser makes, including those of side panels, except the session and the event stream.',
      'Each call follows a change. The first load also fills caches, such as the filters of the search.',
      ...slow.map(({ path, time }) => `Above the goal: ${path}, ${formatSpread(time, 0)} ms.`),
    ],
  };
}
