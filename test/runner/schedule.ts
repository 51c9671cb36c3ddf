import { type Batch, isInTime } from './plan.ts';

export interface Capacity {
  readonly processes: number;
  /** How many of the processes may be heavy. */
  readonly heavy: number;
}

/** One process more than there are cores, because many tests wait for processes, timers, and disks. */
export function capacityOf(cores: number): Capacity {
  return { processes: cores + 1, heavy: Math.max(1, Math.floor(cores / 2)) };
}

/**
 * Runs the batches in their order, and leaves out the files whose time has passed. A heavy batch goes ahead whenever there is room
 * for one, because the heavy batches would otherwise remain at the end and run one at a time.
 *
 * @param run resolves with the files of its batch that must still run
 */
export async function schedule(
  batches: readonly Batch[],
  capacity: Capacity,
  run: (batch: Batch) => Promise<Batch>,
  signal: AbortSignal,
): Promise<void> {
  const isHeavy = (batch: Batch) => batch.some((task) => task.isHeavy);
  const running = new Map<Batch, Promise<void>>();
  let waiting = batches;
  for (;;) {
    waiting = signal.aborted ? [] : waiting.map((batch) => batch.filter(isInTime)).filter((batch) => batch.length > 0);
    const hasHeavyRoom = [...running.keys()].filter(isHeavy).length < capacity.heavy;
    const next = (hasHeavyRoom ? waiting.find(isHeavy) : undefined) ?? waiting.find((batch) => !isHeavy(batch));
    if (next !== undefined && running.size < capacity.processes) {
      waiting = waiting.filter((batch) => batch !== next);
      const ended = run(next).then((rest) => {
        running.delete(next);
        waiting = [rest, ...waiting];
      });
      running.set(next, ended);
    } else if (running.size > 0) await Promise.race(running.values());
    else return;
  }
}
