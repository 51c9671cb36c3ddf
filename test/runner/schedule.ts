import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Batch, costOfBatch, isHeavy } from './plan.ts';

/** How long the processors are watched, and the part of a core that must stay idle meanwhile to make room for another batch. */
const WATCH_MS = 1000;
const MIN_IDLE_CORES = 0.3;

export interface Capacity {
  readonly cores: number;
  /** So many processes run whatever they use. It is one more than there are cores, because every test waits at times. */
  readonly minProcesses: number;
  /** A limit for the moment when all files that were waiting become busy at once. */
  readonly maxProcesses: number;
  /** How many of the processes may be heavy. */
  readonly maxHeavy: number;
  /** Watches the processors for a moment, and resolves with whether they had time to spare. */
  readonly staysIdle: () => Promise<boolean>;
}

export interface Work {
  /** Resolves with the files that must still run. */
  readonly run: (batch: Batch) => Promise<Batch[]>;
  /** After it has aborted, no batch starts. */
  readonly signal: AbortSignal;
}

export function capacityOf(cores: number): Capacity {
  return {
    cores,
    minProcesses: cores + 1,
    maxProcesses: 3 * cores,
    maxHeavy: cores,
    staysIdle: () => staysIdle(cores),
  };
}

/**
 * Runs the batches in their order. The next one starts when the cores that it uses, by its costs, fit beside those of the running
 * batches, or when the processors turn out to be idle. A heavy batch that has no room lets the others pass.
 */
export async function schedule(batches: readonly Batch[], capacity: Capacity, work: Work): Promise<void> {
  const running = new Map<Batch, Promise<false>>();
  let waiting = batches;
  let isIdle = false;
  for (;;) {
    if (work.signal.aborted) waiting = [];
    const others = [...running.keys()];
    const next = nextOf(waiting, others, capacity);
    if (next !== undefined && (isIdle || fits(next, others, capacity))) {
      waiting = waiting.filter((batch) => batch !== next);
      const ended = work.run(next).then((rest) => {
        running.delete(next);
        waiting = [...rest, ...waiting];
        return false as const;
      });
      running.set(next, ended);
      isIdle = false;
    } else if (running.size === 0) {
      return;
    } else {
      isIdle = await Promise.race([...running.values(), ...(next === undefined ? [] : [capacity.staysIdle()])]);
    }
  }
}

function nextOf(waiting: readonly Batch[], running: readonly Batch[], capacity: Capacity): Batch | undefined {
  const runsAlone = (batch: Batch) => batch.some(({ repeatedAfter }) => repeatedAfter !== undefined);
  if (running.length >= capacity.maxProcesses) return undefined;
  const hasHeavyRoom = running.filter((batch) => batch.some(isHeavy)).length < capacity.maxHeavy;
  const next = waiting.find((batch) => !runsAlone(batch) && (hasHeavyRoom || !batch.some(isHeavy)));
  return next ?? (running.length === 0 ? waiting[0] : undefined);
}

function fits(next: Batch, running: readonly Batch[], { cores, minProcesses }: Capacity): boolean {
  const used = [next, ...running].map(costOfBatch).reduce((sum, { cpu, elapsed }) => sum + cpu / elapsed, 0);
  return running.length < minProcesses || used <= cores;
}

/** This counts busy time rather than idle time, because a container sees all processors of its host, and may use only some. */
async function staysIdle(cores: number): Promise<boolean> {
  const busyMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
  const before = busyMs();
  const started = performance.now();
  await sleep(WATCH_MS, undefined, { ref: false });
  return cores - (busyMs() - before) / (performance.now() - started) >= MIN_IDLE_CORES;
}
