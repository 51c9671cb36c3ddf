import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { RUN_SETUP } from '../../support/programs/cache.ts';
import { NETWORK } from '../sample.ts';
import type { Servers } from '../servers.ts';
import type { Progress } from '../suite.ts';
import { Load, PATHS } from './paths.ts';

/** The instructions of one request, by the name of its path. */
export type Counts = Record<string, number>;

/** The shares of each path's warm-up. The paths take turns, so that the optimized code has seen all of them. */
const TURNS = [0.1, 0.4, 0.5];
/** Of each path. Only about one bulk request in six comes within 1% of the lowest count. */
const SAMPLES = 24;

const NODE_ARGS = [
  '--single-threaded',
  '--predictable',
  // An eighth of the defaults, so that the code is optimized after an eighth of the requests.
  '--invocation-count-for-maglev=50',
  '--invocation-count-for-turbofan=375',
  // Otherwise V8 copies its builtins to memory that valgrind has to watch for changes.
  '--no-short-builtin-calls',
  // Garbage collections are rare, and none spreads over several samples.
  '--min-semi-space-size=16',
  '--no-incremental-marking',
  `--import=${new URL('slow-timers.mjs', import.meta.url).href}`,
];

/**
 * Starts a server under callgrind, and counts the instructions that all its threads execute in user space for a request of each path.
 * Timers, the compiler, and the garbage collector only add to a sample, so the result is that of the cheapest sample.
 *
 * @param quick one sample of each path, without a warm-up
 * @param build another built checkout
 */
export async function countInstructions(
  servers: Servers,
  { quick, build }: { readonly quick: boolean; readonly build?: string },
  progress: Progress,
): Promise<Counts> {
  if (spawnSync('valgrind', ['--version']).status !== 0) throw new Error(`valgrind is missing. ${RUN_SETUP}`);
  const pipes = `--vgdb-prefix=${join(servers.folder, 'vgdb')}`;
  const output = `--callgrind-out-file=${join(servers.folder, 'callgrind')}`;
  const wrapper = ['valgrind', '--quiet', '--tool=callgrind', '--instr-atstart=no', '--separate-recs=1', pipes, output];
  const server = await servers.start('ippool', {
    args: ['--network', NETWORK],
    pin: false,
    nodeArgs: NODE_ARGS,
    wrapper,
    build,
  });
  const control = async (...command: string[]) =>
    (await promisify(execFile)('vgdb', [pipes, `--pid=${server.pid}`, ...command])).stdout;
  const executed = async () => totalOf(await control('status', 'internal'));
  const load = new Load(server);
  try {
    for (const share of quick ? [] : TURNS) {
      progress('warming up');
      for (const path of PATHS) {
        await load.connect(path);
        await load.send(path, path.warmUp * share);
      }
    }
    await control('instrumentation', 'on');
    const counts: Counts = {};
    for (const path of PATHS) {
      progress(`counting ${path.name}`);
      await load.connect(path);
      const costs: number[] = [];
      for (let before = await executed(); costs.length < (quick ? 1 : SAMPLES);) {
        await load.send(path, path.sample);
        const after = await executed();
        costs.push((after - before) / path.sample);
        before = after;
      }
      counts[path.name] = Math.min(...costs);
    }
    return counts;
  } finally {
    load.close();
    await server.kill();
  }
}

/** Adds the instructions of all threads in callgrind's status. */
function totalOf(status: string): number {
  const threads = [...status.matchAll(/^events-\d+: (\d+)/gm)];
  if (threads.length === 0) throw new Error(`callgrind reported no counts: ${status}`);
  return threads.reduce((sum, [, count]) => sum + Number(count), 0);
}
