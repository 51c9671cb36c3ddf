import { mock } from 'node:test';

type MockTimers = typeof mock.timers;

/**
 * Lets `clearTimeout` and `clearInterval` cancel real timers while they are mocked. Node's mocks ignore such timers, which then fire.
 *
 * No test can avoid this, because the sockets of the previous test may close after it has begun. `fetch` then clears its keep-alive
 * timer.
 */
export function keepRealTimersClearable(): void {
  const clearReal = clearTimeout;
  const sample = setTimeout(() => undefined);
  clearReal(sample);

  const prototype = Object.getPrototypeOf(mock.timers) as { enable: MockTimers['enable'] };
  const { enable } = prototype;
  prototype.enable = function (options) {
    const before = { clearTimeout, clearInterval };
    enable.call(this, options);
    for (const name of ['clearTimeout', 'clearInterval'] as const) {
      const clearMock = globalThis[name];
      if (clearMock === before[name]) continue;
      // Resetting the mock restores the original function.
      globalThis[name] = (timer) => (timer instanceof sample.constructor ? clearReal : clearMock)(timer);
    }
  };
}
