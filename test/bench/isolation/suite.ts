import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type Growth, HEAP_MIB, measureGrowth } from './growth.ts';
import { type Cost, type Input, measureInputs } from './inputs.ts';
import { providerSamples } from './providers.ts';
import { readsOf } from './reads.ts';
import { requestsOf, type Samples } from './sample.ts';
import { startSite } from './site.ts';
import { failureOf, Meter, type Outcome, type Wait } from './waits.ts';
import { writesOf } from './writes.ts';

/** With this many networks, requests are as large as the API allows. With fewer, they are smaller in proportion. */
const FULL_SIZE = 100_000;
/** Allocations in each network. The network `large` has one more for each, which makes ten times as many as networks. */
const EACH = 9;
const GOAL_MS = 50;
// Names that --only can select, in addition to those of requests.
const GROWTH = 'empty networks';
const COMPACTION = 'compaction of the journal';
const INPUTS = 'sizes';

type Row = Outcome & { readonly name: string };

interface Result {
  readonly networks: number;
  readonly growth: Growth | undefined;
  readonly rows: readonly Row[];
  readonly inputs: readonly Input[];
  /** Operations that the site does not have, each with the reason. */
  readonly omitted: readonly string[];
}

function samplesOf(share: number): Samples {
  const part = (limit: number) => Math.ceil(share * limit);
  return { ...writesOf(part), ...readsOf(part), ...providerSamples(part) };
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  const { networks, only, rounds, quick, folder } = options;
  const isChosen = (name: string) => only?.test(name) ?? true;
  const share = Math.min(1, networks / FULL_SIZE);
  const chosen = requestsOf(samplesOf(share)).filter(({ name }) => isChosen(name));
  const requests = chosen.filter(({ sample }) => sample.omitted === undefined);
  const omitted = chosen.flatMap(({ name, sample }) =>
    sample.omitted === undefined ? [] : `${name} (${sample.omitted})`,
  );
  const rows: Row[] = [];
  let previous = performance.now();
  const add = (name: string, outcome: Outcome) => {
    rows.push({ name, ...outcome });
    const seconds = formatNumber((performance.now() - previous) / 1000, 1);
    previous = performance.now();
    progress(`${name}, after ${seconds} s: ${'failure' in outcome ? outcome.failure : summaryOf(outcome)}`);
  };
  /** Runs one part with servers of its own. If it fails, the others still have their results. */
  const attempt = async <T>(name: string, part: (servers: Servers) => Promise<T>): Promise<T | undefined> => {
    const servers = new Servers(folder);
    progress(name);
    try {
      return await part(servers);
    } catch (error) {
      add(name, failureOf(error));
      return undefined;
    } finally {
      servers.close();
    }
  };

  const growth = isChosen(GROWTH)
    ? await attempt(GROWTH, (servers) => measureGrowth(servers, { networks }, rounds, quick ? 1 : 50))
    : undefined;
  const inputs = isChosen(INPUTS)
    ? await attempt(INPUTS, (servers) => measureInputs(servers, samplesOf, share, quick, progress))
    : [];
  const compacts = isChosen(COMPACTION);
  if (requests.length > 0 || compacts) {
    await attempt('writing the networks and their allocations', async (servers) => {
      const meter = new Meter(
        await startSite(servers, { networks, each: EACH, large: networks, compacts, isComplete: true }),
        quick,
      );
      previous = performance.now();
      if (compacts) add(COMPACTION, await meter.compaction());
      for (const request of requests) add(request.name, await meter.request(request));
    });
  }
  return { networks, growth, inputs: inputs ?? [], rows, omitted };
}

function summaryOf({ block, gc, cpu }: Wait): string {
  return `${formatNumber(block, 0)} ms, of which ${formatNumber(100 * gc, 0)} % GC; ${formatNumber(cpu, 0)} ms in all`;
}

function growthTable(networks: number, growth: Growth): Table {
  return {
    title: `The cost of ${formatNumber(networks, 0)} empty networks`,
    head: ['', 'measured', 'goal'],
    rows: [
      ['CPU of allocate and release ÷ with one network', formatSpread(growth.cpu, 2), '1.1'],
      ['bytes for a network', formatNumber(growth.memory, 0), '2,048'],
      [`export and backup in a heap of ${HEAP_MIB} MiB`, growth.isBackedUp ? 'yes' : 'no', 'yes'],
    ],
    notes: [],
  };
}

function inputsTable(inputs: readonly Input[]): Table {
  const cells = (cost: Cost) =>
    'failure' in cost ? [cost.failure, ''] : [formatNumber(cost.cpu, 0), formatNumber(cost.bytes / 2 ** 20, 0)];
  return {
    title: `Large requests in a heap of ${HEAP_MIB} MiB`,
    head: ['request', 'a tenth: CPU ms', 'MiB', 'whole: CPU ms', 'MiB'],
    rows: inputs.map(({ name, usual, tenfold }) => [name, ...cells(usual), ...cells(tenfold)]),
    notes: ['Memory is the largest growth of the heap and of buffers between two turns, including garbage.'],
  };
}

function waitsTable({ networks, rows, omitted }: Result): Table {
  const measured = rows.flatMap((row) => ('failure' in row ? [] : row)).sort((a, b) => b.block - a.block);
  const failed = rows.flatMap((row) => ('failure' in row ? `Not measured: ${row.name} (${row.failure})` : []));
  const slow = measured.filter(({ block }) => block > GOAL_MS);
  const site = `${formatNumber(networks, 0)} networks and ${formatNumber((EACH + 1) * networks, 0)} allocations`;
  return {
    title: `Allocations during other requests, with ${site}`,
    head: [
      'request',
      'longest block, CPU ms',
      'of which GC, %',
      'longest allocation, ms',
      'baseline, ms',
      'CPU in all, ms',
    ],
    rows: measured.map(({ name, block, gc, wait, baseline, cpu }) => [
      name,
      ...[block, 100 * gc, wait, baseline, cpu].map((value) => formatNumber(value, 0)),
    ]),
    notes: [
      `${slow.length} of ${measured.length} requests block the event loop for more than ${GOAL_MS} ms. Each was sent once.`,
      'The longest allocation also includes waits for locks and for the disk, and is meaningful only on an idle machine.',
      'The baseline is the longest allocation just before the request, with nothing else running.',
      ...omitted.map((text) => `Omitted: ${text}`),
      ...failed,
    ],
  };
}

function tables(result: Result): Table[] {
  const { networks, growth, inputs } = result;
  return [
    ...(growth ? [growthTable(networks, growth)] : []),
    ...(inputs.length > 0 ? [inputsTable(inputs)] : []),
    waitsTable(result),
  ];
}

/** How long other requests hold up a hook, and what many networks and large requests cost. */
export const isolation: Suite<Result> = { measure, tables };
