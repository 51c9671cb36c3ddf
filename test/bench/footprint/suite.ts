import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { cleanNode, programsOf, shippedNode } from './programs.ts';
import { idle, koa, list, peak, type Reading } from './rounds.ts';

interface Footprint {
  readonly version: string;
  readonly readings: readonly Reading[];
}

const PARTS = { idle, list, peak, koa };

/** What ippool costs beside bare programs: on the Node.js that it ships with, and on the one that runs the benchmark. */
export const footprint: Suite<readonly Footprint[]> = {
  async measure(options, progress) {
    const footprints: Footprint[] = [];
    for (const node of new Set([shippedNode(), ...(options.quick ? [] : [process.execPath])])) {
      footprints.push(await measureOn(node, options, progress));
    }
    return footprints.filter(({ readings }) => readings.length > 0);
  },
  tables: (footprints) =>
    footprints.map(({ version, readings }) => ({
      title: `Footprint on Node.js ${version}`,
      head: ['what', 'ippool', 'baseline', 'ratio', 'goal'],
      rows: [...new Map(readings.map(({ what, goal }) => [what, goal]))].map(([what, goal]) => [
        what,
        ...cellsOf(readings.filter((reading) => reading.what === what)),
        String(goal),
      ]),
      notes: ["The baselines are a node:http server, a node:http GET, and a server of only Koa's three packages."],
    })),
};

async function measureOn(
  node: string,
  { folder, rounds, quick, only }: Options,
  progress: Progress,
): Promise<Footprint> {
  const servers = new Servers(folder, cleanNode(node));
  try {
    const programs = programsOf(node, servers.makeFolder());
    // An installation by npm fills its compile cache at the first start.
    await (await servers.start('ippool', { command: programs.ippool, pin: false })).stop();
    const readings: Reading[] = [];
    for (let round = 1; round <= rounds; round++) {
      for (const [name, measure] of Object.entries(PARTS)) {
        const part = `${name} on ${programs.version}`;
        if (only?.test(part) === false) continue;
        progress(`${part}, round ${round} of ${rounds}`);
        readings.push(...(await measure({ servers, programs, quick })));
      }
    }
    return { version: programs.version, readings };
  } finally {
    servers.close();
  }
}

function cellsOf(rounds: readonly Reading[]): string[] {
  return [
    formatSpread(spreadOf(rounds.map(({ own }) => own)), 0),
    formatSpread(spreadOf(rounds.map(({ bare = Number.NaN }) => bare)), 0),
    formatSpread(spreadOf(rounds.map(({ own, bare = Number.NaN }) => own / bare)), 2),
  ];
}
