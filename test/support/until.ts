import { inspect } from 'node:util';
import { LIMIT_MS } from './limit.ts';

// These are taken before any test mocks them, so that polling always runs in real time.
const { setImmediate, setTimeout } = globalThis;
const now = performance.now.bind(performance);

export interface Polling {
  /** The pause between two attempts. By default it grows from 20 to 250 ms, so that a long wait is cheap. */
  readonly everyMs?: number;
  /** The default is {@link LIMIT_MS}. Shorten it only to assert a time limit. A running attempt is never interrupted. */
  readonly limitMs?: number;
  /** Describes the last state in the failure, for example with a log. */
  readonly details?: () => string | Promise<string>;
}

/** Polls in every turn of the event loop, to catch a state that lasts only one turn. */
export const EVERY_TURN: Polling = { everyMs: 0 };

type Truthy<T> = Exclude<Awaited<T>, false | 0 | '' | null | undefined>;
type Condition<T> = [condition: () => T, polling?: Polling];

/**
 * Polls a condition, and returns its first truthy result. An error in the condition ends the wait at once.
 * A failure shows the optional description, or else the source of the condition.
 */
export async function until<T>(...args: Condition<T> | [what: string, ...Condition<T>]): Promise<Truthy<T>> {
  const [condition, polling = {}] = (typeof args[0] === 'string' ? args.slice(1) : args) as Condition<T>;
  const { everyMs, limitMs = LIMIT_MS, details } = polling;
  const end = now() + limitMs;
  for (let pauseMs = 20; ; pauseMs = Math.min(1.1 * pauseMs, 250)) {
    const returned = condition();
    // A needless `await` would let the observed work schedule its next turn ahead of ours.
    const result = typeof returned === 'object' ? await returned : returned;
    if (result) return result as Truthy<T>;
    if (now() >= end) {
      const last = details ? await details() : `Last result: ${inspect(result)}`;
      throw new Error(`Timed out after ${limitMs} ms waiting until: ${String(args[0])}\n${last}`);
    }
    await new Promise((resolve) => (everyMs === 0 ? setImmediate(resolve) : setTimeout(resolve, everyMs ?? pauseMs)));
  }
}

/** Repeats an assertion or a call until it does not throw, and returns its result, even a falsy one. */
export async function eventually<T>(attempt: () => T, polling: Polling = {}): Promise<Awaited<T>> {
  let cause: unknown;
  const succeeds = async () => {
    try {
      return { result: await attempt() };
    } catch (error) {
      cause = error;
      return undefined;
    }
  };
  const details = async () => `Last error: ${String(cause)}\n${(await polling.details?.()) ?? ''}`;
  try {
    return (await until(String(attempt), succeeds, { ...polling, details })).result;
  } catch (timeout) {
    // The runner looks for addresses in the compared values, to decide whether a file may get a second attempt.
    const { actual, expected } = Object(cause) as { actual?: unknown; expected?: unknown };
    throw Object.assign(timeout as Error, { cause, actual, expected });
  }
}

/**
 * Waits until no work is scheduled for another turn of the event loop, such as the next slice of a long job. It does not wait for
 * timers or I/O. Two concurrent calls would wait for each other.
 */
export async function untilLoopIdle(): Promise<void> {
  await new Promise(setImmediate); // pending promises may still schedule work
  await until('the event loop is idle', () => !process.getActiveResourcesInfo().includes('Immediate'), EVERY_TURN);
}
