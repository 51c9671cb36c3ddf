import assert from 'node:assert/strict';
import { until } from '../support/until.ts';
import { Caller } from './caller.ts';

const TTL = 2;
/** The service has this process's clock, but it rounds, and it follows the elapsed time between two readings. */
const TOLERANCE_MS = 1000;

interface HookOptions {
  /** Called when the service has answered that it is not ready. */
  readonly onRefusal?: () => void;
  readonly toleranceMs?: number | undefined;
}

/**
 * Asks for a short lease from now on, as a hook does that was started together with the service, and releases it again. Asserts that the
 * times of the lease agree with the true clock.
 */
export async function assertEarlyLease(url: string, options: HookOptions = {}): Promise<void> {
  const { onRefusal, toleranceMs = TOLERANCE_MS } = options;
  const caller = new Caller(url);
  try {
    const attempt = async () => {
      const began = Date.now();
      const answer = await caller.lease('early', TTL).catch(() => undefined);
      if (answer?.status === 503) onRefusal?.();
      return answer !== undefined && answer.status !== 503 && { ...answer, began, ended: Date.now() };
    };
    const { status, body, began, ended } = await until('the hook gets an answer', attempt, { everyMs: 2 });
    assert.equal(status, 201, JSON.stringify(body));
    const times = [Date.parse(String(body.allocated_at)), Date.parse(String(body.expires_at)) - TTL * 1000];
    assert.ok(
      times.every((time) => time >= began - toleranceMs && time <= ended + toleranceMs),
      `a request at ${new Date(began).toISOString()} got ${JSON.stringify(body)}`,
    );
    await caller.release('early');
  } finally {
    caller.close();
  }
}
