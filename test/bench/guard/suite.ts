import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { loadedByPlainStart } from '../../support/loaded.ts';
import { shippedNode } from '../footprint/programs.ts';
import { CONNECTIONS } from '../instructions/count.ts';
import { countRound, RELEASE } from '../instructions/suite.ts';
import type { Options } from '../options.ts';
import { measurePool, measureSubnets } from '../scale/pool.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { type Figure, isWithin, lowest, ratioOf } from './figure.ts';

/** By connections: 3% above the ratios of `npm run bench -- instructions`. Lower them when the path gets cheaper. */
const REQUEST_LIMITS = { 1: 1.2, 64: 1.145 };
/** What a plain start loads today. Raise these only for code that every server needs; put the rest behind an `import()`. */
const START = { files: 52, KiB: 2916, packages: 83 };
const BULK = 10_000;
/** For Node.js 24, where the usual ratio is 8 to 10. It depends on the version, because the speed of JSON does. */
const BULK_LIMIT = 11;

/**
 * Detects whether something has become more expensive, relative to a reference on the same machine. Exits with 1 if it has.
 * Only the start, the steps, and the instructions are independent of the load, so nothing else should run on the machine meanwhile.
 */
export const guard: Suite<readonly Figure[]> = {
  async measure(given, progress) {
    const options = { ...given, rounds: 1, seconds: 0.5 };
    const figures = [
      ...(await plainStart(progress)),
      ...steps(progress),
      ...(await lowest(() => request(options, progress))),
      ...(await lowest(() => lastAddress({ ...options, batches: 100, realInLarge: 200_000 }, progress))),
      ...(await lowest(() => subnet({ ...options, batches: 100, realInLarge: 100_000 }, progress))),
      ...(await lowest(() => addressOfBulk(options, progress))),
    ];
    if (!figures.every(isWithin)) process.exitCode = 1;
    return figures;
  },
  tables: (figures) => [
    {
      title: 'Costs relative to a reference',
      head: ['what', 'ratio', 'limit', ''],
      rows: figures.map((figure) => [
        figure.what,
        formatNumber(ratioOf(figure), 3),
        String(figure.limit),
        isWithin(figure) ? 'ok' : 'TOO EXPENSIVE',
      ]),
      notes: [],
    },
  ],
  plots: () => [],
};

/** The code that a server without optional features loads, relative to {@link START}. */
async function plainStart(progress: Progress): Promise<Figure[]> {
  progress('starting a server');
  const { files, bytes, packages } = await loadedByPlainStart();
  const loaded = { files: files.length, KiB: Math.round(bytes / 1024), packages: packages.length };
  return (['files', 'KiB', 'packages'] as const).map((unit) => ({
    what: `${loaded[unit]} ${unit} that a plain start loads, to ${START[unit]}`,
    cost: loaded[unit],
    beside: START[unit],
    limit: unit === 'packages' ? 1 : 1.1,
  }));
}

/** The cheap cases of the suite `growth`, counted in steps. */
function steps(progress: Progress): Figure[] {
  progress('counting steps');
  const program = fileURLToPath(new URL('../growth/count-steps.ts', import.meta.url));
  const output = execFileSync(process.execPath, ['--import', 'tsx', program], { encoding: 'utf8' });
  return (JSON.parse(output) as Figure[]).map((figure) => ({ ...figure, what: `steps of ${figure.what}` }));
}

/** Instructions of a durable allocation over HTTP, relative to an earlier release. Both run on Node.js 24. */
async function request(options: Options, progress: Progress): Promise<Figure[]> {
  const { own, other } = await countRound(['own', 'other'], { ...options, against: undefined, quick: false }, progress);
  return CONNECTIONS.map((connections) => ({
    what: `instructions of a durable allocation on ${connections} connection(s), to release ${RELEASE}`,
    cost: own?.[connections] ?? Number.NaN,
    beside: other?.[connections] ?? Number.NaN,
    limit: REQUEST_LIMITS[connections],
  }));
}

/** Time of an allocation in a nearly full network, relative to an empty one. */
function lastAddress(options: Options, progress: Progress): Figure[] {
  progress('allocating the last address');
  const [small, smallFull, large, largeFull] = measurePool(options);
  return [
    [small, smallFull],
    [large, largeFull],
  ].map(([empty, full]) => ({
    what: `an allocation in ${full?.name ?? ''}, to ${empty?.name ?? ''}`,
    cost: full?.allocate.min ?? Number.NaN,
    beside: empty?.allocate.min ?? Number.NaN,
    limit: 2,
  }));
}

/** Time of an allocation in a network with a subnet for each VM, relative to an ordinary one with as many VMs. */
function subnet(options: Options, progress: Progress): Figure[] {
  progress('allocating subnets');
  const [ordinary, own] = measureSubnets(options);
  const what = `an allocation in ${own?.name ?? ''}, to ${ordinary?.name ?? ''}`;
  return [{ what, cost: own?.allocate.min ?? Number.NaN, beside: ordinary?.allocate.min ?? Number.NaN, limit: 2 }];
}

/** CPU time per address in a bulk request, relative to parsing and writing the same JSON. Both run on Node.js 24. */
function addressOfBulk({ folder }: Options, progress: Progress): Figure[] {
  progress('sending bulk requests');
  const program = fileURLToPath(new URL('time-bulk.ts', import.meta.url));
  const output = execFileSync(shippedNode(), ['--import', 'tsx', program, String(BULK), folder], { encoding: 'utf8' });
  const what = `CPU of an address of ${formatNumber(BULK, 0)} in a request, to its JSON`;
  return (JSON.parse(output) as Figure[]).map(({ cost, beside }) => ({ what, cost, beside, limit: BULK_LIMIT }));
}
