import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type CarveFigures, measureCarve } from './carve.ts';
import { measurePages, type PageFigures, PLACES } from './pages.ts';
import { measureScrapes, type ScrapeCost } from './scrapes.ts';
import { measureSearch, type SearchFigures } from './search.ts';

interface Result {
  readonly children: number;
  readonly carve: CarveFigures;
  readonly pages: PageFigures;
  readonly scrapes: readonly ScrapeCost[];
  readonly search: SearchFigures;
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  const { children, rounds, quick } = options;
  progress('carving and allocating in turn');
  const carve = measureCarve(children, quick ? 1 : 10 * rounds);
  const servers = new Servers(options.folder);
  try {
    const pages = await measurePages(servers, options, progress);
    progress('scraping metrics');
    const scrapes = await measureScrapes(servers, quick ? [100] : [1000, 10_000], quick ? 1 : 4 * rounds);
    progress('searching');
    return { children, carve, pages, scrapes, search: await measureSearch(quick ? 1000 : 10_000_000, rounds) };
  } finally {
    servers.close();
  }
}

function tables({ children, carve, pages, scrapes, search }: Result): Table[] {
  const count = formatNumber(children, 0);
  return [
    {
      title: `Carving a /30 beside ${count} others: decide and apply, without HTTP and disk`,
      head: ['', 'µs', '÷ allocation'],
      rows: [
        ['an allocation', formatSpread(carve.allocate, 1), '1'],
        ...carve.carve.map(({ strategy, time, ratio }) => [strategy, formatSpread(time, 1), formatSpread(ratio, 1)]),
        ['an allocation in a network with metadata', '', formatSpread(carve.metadata, 2)],
      ],
      notes: [
        'Each in turn, and taken back. Every other /30 is free. Median (lowest–highest).',
        `A network without metadata and allocations takes ${formatNumber(carve.memory, 0)} bytes of the heap.`,
      ],
    },
    {
      title: `Carving a /30 beside ${count} others: the whole request, with HTTP and the journal`,
      head: ['', 'CPU µs of the server', '÷ allocation'],
      rows: pages.requests.map(({ name, cpu, ratio }) => [name, formatSpread(cpu, 0), formatSpread(ratio, 2)]),
      notes: ['One connection. An allocation is POST /api/v1/allocations.'],
    },
    {
      title: `Pages of 1,000 entries of ${count} networks, over HTTP`,
      head: ['', 'CPU ms of the server'],
      rows: [
        ...Object.keys(PLACES).map((place, nth) => [
          `the tree, at its ${place}`,
          formatSpread(pages.tree[nth] ?? { median: Number.NaN, min: 0, max: 0 }, 1),
        ]),
        ['free blocks', formatSpread(pages.free, 1)],
      ],
      notes: [`The event loop was blocked for ${formatNumber(pages.hold, 0)} ms at most, garbage collection included.`],
    },
    {
      title: 'A scrape of /metrics',
      head: ['networks', 'CPU ms of the server', 'KiB'],
      rows: scrapes.map(({ networks, cpu, bytes }) => [
        formatNumber(networks, 0),
        formatSpread(cpu, 1),
        formatNumber(bytes / 1024, 0),
      ]),
      notes: ['Above 1,000 networks, addresses are counted by tenant.'],
    },
    {
      title: `A search among ${formatNumber(search.allocations, 0)} allocations, without HTTP`,
      head: ['', 'ms'],
      rows: search.searches.map(({ name, time }) => [name, formatSpread(time, 1)]),
      notes: ['Until the first 20 results, for a caller that sees all networks.'],
    },
  ];
}

export const tree: Suite<Result> = { measure, tables, plots: () => [] };
