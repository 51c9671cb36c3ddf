import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { RECOVERY_MS, STALL_MS, StallWatch } from '../../../src/server/http/stalls.ts';

const CLOSED = { writable: false };

function startWatch(t: TestContext) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  let now = 0;
  const nodeTiming = { idleTime: 0 };
  const watch = new StallWatch({ now: () => now, nodeTiming });
  watch.start();

  return {
    watch,
    pause: (ms: number) => (now += ms),
    run: (ms: number, state: 'idle' | 'busy') => {
      for (let passed = 0; passed < ms; passed++) {
        now++;
        if (state === 'idle') nodeTiming.idleTime++;
        t.mock.timers.tick(1);
      }
    },
    dropsRelease: async (socket = CLOSED) => {
      const sender = watch.senderOn(socket);
      await sender.refresh();
      return sender.hasGivenUp();
    },
  };
}

describe('StallWatch', () => {
  it('a healthy server neither delays nor drops a release whose sender does not wait', (t) => {
    const { watch, run } = startWatch(t);
    run(5000, 'idle');
    const sender = watch.senderOn(CLOSED);
    assert.equal(sender.refresh(), undefined);
    assert.equal(sender.hasGivenUp(), false);
  });

  it('after a pause, abandoned releases are dropped until the server has been idle', async (t) => {
    const { pause, run, dropsRelease } = startWatch(t);
    pause(STALL_MS + 1);
    assert.equal(await dropsRelease(), true);
    assert.equal(await dropsRelease({ writable: true }), false);

    run(2 * RECOVERY_MS, 'busy');
    assert.equal(await dropsRelease(), true);
    run(RECOVERY_MS + 1, 'idle');
    assert.equal(await dropsRelease(), false);
  });

  it('an abandoned release that has waited inside a running server is dropped', (t) => {
    const { watch, run } = startWatch(t);
    const sender = watch.senderOn(CLOSED);
    run(STALL_MS + 1, 'idle');
    assert.equal(sender.hasGivenUp(), true);
  });

  it('a pending release waits for its connection once after each pause', (t) => {
    const { watch, pause } = startWatch(t);
    const sender = watch.senderOn(CLOSED);
    for (let pauses = 0; pauses < 2; pauses++) {
      pause(STALL_MS + 1);
      assert.ok(sender.refresh());
      assert.equal(sender.refresh(), undefined);
    }
  });
});
