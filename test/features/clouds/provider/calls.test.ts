import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { CallLimiter } from '../../../../src/features/clouds/provider/calls.ts';
import { ProviderError, type ProviderFailure } from '../../../../src/base/provider-error.ts';
import { testContext } from './context.ts';
import { never } from './reading.ts';

const hang = () => new Promise<never>(() => undefined);

describe('calls of a provider', () => {
  const attempts: Record<ProviderFailure, number> = { throttled: 4, transient: 4, denied: 1, gone: 1 };
  for (const [failure, count] of Object.entries(attempts) as [ProviderFailure, number][]) {
    it(`a call to a cloud provider that fails with a "${failure}" error ends after attempt ${count}`, async () => {
      const context = testContext();
      const call = context.call('List', never(), () => Promise.reject(new ProviderError(failure, 'no')));
      await assert.rejects(call, { failure });
      assert.deepEqual(context.attempts, Array(count).fill({ operation: 'List', outcome: failure }));
    });
  }

  it("retries of a throttled cloud call back off exponentially up to a maximum, and honor the provider's Retry-After", async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const calls = new CallLimiter({ random: () => 0.5, backOffMs: 100, maxBackOffMs: 300, attempts: 6 });
    const retryAfter = [undefined, undefined, undefined, 100, 600];
    const times: number[] = [];
    let now = 0;
    const call = calls.call('List', never(), () =>
      Promise.reject(new ProviderError('throttled', 'no', retryAfter[times.push(now) - 1])),
    );
    const refused = assert.rejects(call, { failure: 'throttled' });
    while (now < 1500) {
      await turn();
      now += 50;
      t.mock.timers.tick(50);
    }
    assert.deepEqual(times, [0, 50, 150, 300, 550, 1300]);
    await refused;
  });

  it("the retry of a throttled cloud call honors the provider's Retry-After, up to a maximum of 15 minutes", async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const retryAfterMinutes = [5, 1440, 0];
    const minutes: number[] = [];
    let now = 0;
    const call = new CallLimiter({ random: () => 0, attempts: 3 }).call('List', never(), () =>
      Promise.reject(new ProviderError('throttled', 'no', retryAfterMinutes[minutes.push(now) - 1]! * 60_000)),
    );
    const refused = assert.rejects(call, { failure: 'throttled' });
    while (now < 30) {
      await turn();
      now++;
      t.mock.timers.tick(60_000);
    }
    assert.deepEqual(minutes, [0, 5, 20]);
    await refused;
  });

  it('a provider call is aborted if it takes too long', async () => {
    const context = testContext({ limits: { timeoutMs: 1 } });
    await assert.rejects(context.call('List', never(), hang), { failure: 'transient' });
  });

  it('the number of concurrent provider requests is limited, and aborting a request lets a waiting request start', async () => {
    const context = testContext({ limits: { concurrency: 2 } });
    const begun: number[] = [];
    const controllers = [0, 1, 2, 3].map(() => new AbortController());
    const calls = controllers.map(({ signal }, at) =>
      context.call('List', signal, () => (begun.push(at), hang())).catch((reason: unknown) => reason),
    );
    await turn();
    assert.deepEqual(begun, [0, 1]);
    for (const at of [2, 0]) controllers[at]?.abort(at);
    await turn();
    assert.deepEqual(begun, [0, 1, 3]);
    for (const at of [1, 3]) controllers[at]?.abort(at);
    assert.deepEqual(await Promise.all(calls), [0, 1, 2, 3]);
  });

  it('an aborted provider call stops its back-off at once', async () => {
    const controller = new AbortController();
    const context = testContext({ limits: { maxBackOffMs: 1e9 } });
    const call = context.call('List', controller.signal, () => Promise.reject(new ProviderError('throttled', '', 1e9)));
    await turn();
    controller.abort('cancelled');
    await assert.rejects(call, (reason) => reason === 'cancelled');
  });
});
