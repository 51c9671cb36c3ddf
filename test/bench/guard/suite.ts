import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { loadedByPlainStart } from '../../support/loaded.ts';
import { PATHS } from '../instructions/paths.ts';
import { countRound, referenceOf } from '../instructions/suite.ts';
import type { Options } from '../options.ts';
import { measurePool, measureSubnets } from '../scale/pool.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { type Figure, isWithin, lowest, ratioOf } from './figure.ts';

/** The instructions of a request, relative to the reference. */
const REQUEST_LIMIT = 1.03;
/** What a plain start of the reference loads. Raise these only for code that every server needs; put the rest behind an `import()`. */
const START = { files: 64, KiB: 3429, packages: 86 };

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
      ...(await lowest(() => requests({ ...options, quick: false }, progress))),
      ...(await lowest(() => lastAddress({ ...options, batches: 100, realInLarge: 200_000 }, progress))),
      ...(await lowest(() => subnet({ ...options, batches: 100, realInLarge: 100_000 }, progress))),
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

/** Instructions of each kind of request, relative to an earlier build. */
async function requests(options: Options, progress: Progress): Promise<Figure[]> {
  const { own, other } = await countRound(options, progress);
  return PATHS.map(({ name }) => ({
    what: `instructions of ${name}, to ${referenceOf(options)}`,
    cost: own[name] ?? Number.NaN,
    beside: other[name] ?? Number.NaN,
    limit: REQUEST_LIMIT,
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
