import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { RUN_SETUP } from '../../support/programs/cache.ts';
import { NETWORK } from '../sample.ts';
import type { BenchServer, Kind, Servers } from '../servers.ts';
import { Wire } from '../wire.ts';

export const CONNECTIONS = [1, 64] as const;

/** The instructions of one request, by the number of connections. */
export type Counts = Record<(typeof CONNECTIONS)[number], number>;

/** For each number of connections: the requests of the warm-up, and the samples. */
export const SIZES = {
  full: { warmUp: 1_280, samples: 24 },
  quick: { warmUp: 0, samples: 1 },
};

/** The minimum number of requests in a sample. Most samples should contain no timer and no garbage collection. */
const SAMPLE = 8;
/** The server is about a hundred times slower than usual, and compiles on its main thread. */
const TIMEOUT_MS = 120_000;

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
 * Starts a server under callgrind, and counts the instructions that all its threads execute in user space for an allocation. Timers, the
 * compiler, and the garbage collector only add to a sample, so the result is that of the cheapest sample.
 *
 * @param build another built checkout
 */
export async function countInstructions(
  servers: Servers,
  { warmUp, samples }: typeof SIZES.full,
  kind: Kind,
  build?: string,
): Promise<Counts> {
  if (spawnSync('valgrind', ['--version']).status !== 0) throw new Error(`valgrind is missing. ${RUN_SETUP}`);
  const pipes = `--vgdb-prefix=${join(servers.folder, 'vgdb')}`;
  const output = `--callgrind-out-file=${join(servers.folder, 'callgrind')}`;
  const wrapper = ['valgrind', '--quiet', '--tool=callgrind', '--instr-atstart=no', '--separate-recs=1', pipes, output];
  const server = await servers.start(kind, {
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
    // In turns, so that the optimized code has seen both loads.
    for (const share of [0.1, 0.4, 0.5]) {
      for (const connections of CONNECTIONS) {
        await load.connect(connections);
        await load.send(warmUp * share);
      }
    }
    await control('instrumentation', 'on');
    const counts = {} as Counts;
    for (const connections of CONNECTIONS) {
      await load.connect(connections);
      const requests = Math.max(connections, SAMPLE);
      const costs: number[] = [];
      for (let before = await executed(); costs.length < samples;) {
        await load.send(requests);
        const after = await executed();
        costs.push((after - before) / requests);
        before = after;
      }
      counts[connections] = Math.min(...costs);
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

/** Allocations for new VMs, in waves of one request on each connection. */
class Load {
  readonly #server: BenchServer;
  #wires: Wire[] = [];
  /** All IDs have the same length. */
  #vm = 100_000;

  constructor(server: BenchServer) {
    this.#server = server;
  }

  async connect(connections: number): Promise<void> {
    this.close();
    const url = new URL(this.#server.url);
    this.#wires = await Promise.all(Array.from({ length: connections }, () => Wire.open(url, TIMEOUT_MS)));
  }

  async send(requests: number): Promise<void> {
    for (let sent = 0; sent < requests; sent += this.#wires.length) {
      // The server finds the whole wave at once, so the scheduler does not decide how many requests share a sync.
      if (this.#wires.length > 1) process.kill(this.#server.pid, 'SIGSTOP');
      const wave = this.#wires.map((wire) => this.#allocate(wire));
      if (this.#wires.length > 1) process.kill(this.#server.pid, 'SIGCONT');
      await Promise.all(wave);
    }
  }

  close(): void {
    for (const wire of this.#wires) wire.close();
  }

  async #allocate(wire: Wire): Promise<void> {
    const vm = this.#vm++;
    const { status, text } = await wire.ask('POST', '/ip/allocate', { vm_id: `vm-${vm}`, hostname: `host-${vm}` });
    if (status !== 201) throw new Error(`expected status 201, but received ${status}: ${text}`);
  }
}
