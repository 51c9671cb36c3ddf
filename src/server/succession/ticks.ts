import type { PoolError } from '../../base/errors.ts';
import { toPoolError } from '../http/errors.ts';

const TICK_MS = 1000;

/** Repeats some work with a pause in between, until the signal is aborted or the work fails. The first tick is 1. */
export function everyTick(
  signal: AbortSignal,
  fatal: (error: PoolError) => void,
  work: (tick: number) => Promise<void>,
): void {
  const schedule = (tick: number) => {
    const fail = (error: unknown) => {
      if (!signal.aborted) fatal(toPoolError(error));
    };
    const run = () => {
      if (!signal.aborted) work(tick).then(() => schedule(tick + 1), fail);
    };
    setTimeout(run, TICK_MS).unref();
  };
  schedule(1);
}
