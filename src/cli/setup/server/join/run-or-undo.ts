import { once } from 'node:events';
import type { SetupProgress } from '../../progress.ts';
import { planOf, setupRefusal, type SetupStep } from '../../steps.ts';

const INTERRUPTED = 'The setup was interrupted';
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

type Signals = Record<'on' | 'off', (signal: (typeof SIGNALS)[number], listener: () => void) => unknown>;

/** Runs the steps of a join. After a failure, and also after Ctrl-C or a lost terminal, it calls `undo` before it throws. */
export async function runOrUndo(
  steps: readonly SetupStep[],
  progress: Pick<SetupProgress, 'run'>,
  undo: () => Promise<void>,
  signals: Signals = process,
): Promise<void> {
  const stop = new AbortController();
  const interrupt = () => stop.abort();
  const interruption = once(stop.signal, 'abort').then(() => Promise.reject(new Error(INTERRUPTED)));
  const guarded = steps.map(({ text, run }) => ({ text, run: () => (stop.signal.aborted ? interruption : run?.()) }));
  for (const signal of SIGNALS) signals.on(signal, interrupt);
  try {
    await Promise.race([progress.run(planOf(guarded)), interruption]);
  } catch (error) {
    const { message, cause } = error as Error;
    // Ctrl-C also kills any program that a step is running, so report the interruption instead of that program's failure.
    const reason = stop.signal.aborted ? INTERRUPTED : cause instanceof Error ? cause.message : message;
    const outcome = await undo().then(
      () => 'The cluster has the same nodes as before. To try again, repeat the command',
      (failure: unknown) => (failure as Error).message,
    );
    throw setupRefusal(`${reason.trim().replace(/\.$/, '')}. ${outcome}`);
  } finally {
    for (const signal of SIGNALS) signals.off(signal, interrupt);
  }
}
