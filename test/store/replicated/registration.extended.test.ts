import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { NODE } from '../../../src/store/replicated/names.ts';
import { Registration } from '../../../src/store/replicated/registration.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';

const NOON = Date.parse('2026-07-01T12:00:00Z');
const RENEW_MS = 5000;

/** A registration beside two other nodes, which have published their clocks once. */
async function place(t: TestContext) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const shelf = new Shelf();
  const machine = { now: NOON, elapsed: 0 };
  const publish = (clock: number) =>
    ['one', 'two'].forEach((node) => shelf.change({ put: [[NODE + node, JSON.stringify({ clock })]] }));
  publish(NOON);
  const registration = new Registration({
    engine: new MemoryEngine(shelf),
    node: 'me',
    self: { name: 'me', hasEnded: () => false },
    format: 1,
    ending: () => undefined,
    now: () => machine.now,
    clock: () => machine.elapsed,
    log: () => undefined,
  });
  t.after(() => registration.close());
  registration.open(() => ({}));
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += RENEW_MS) {
      machine.elapsed += RENEW_MS;
      machine.now += RENEW_MS;
      t.mock.timers.tick(RENEW_MS);
      await settled();
    }
  };
  await settled();
  /** The time of most clocks, and of the slowest one, beside that of this machine. */
  const beside = () => [registration.time - machine.now, registration.slowest - machine.now];
  return { machine, publish, pass, beside };
}

describe('Registration', () => {
  it("a node estimates another node's clock by adding the elapsed time to the last timestamp that the other node published", async (t) => {
    const { beside, pass, publish } = await place(t);
    await pass(60_000);
    assert.deepEqual(beside(), [0, 0]);
    publish(NOON); // a minute later
    await pass(RENEW_MS);
    assert.deepEqual(beside(), [-60_000 - RENEW_MS, -60_000 - RENEW_MS]);
  });

  it("a node's estimate of other nodes' clocks does not jump when its own clock is set forward", async (t) => {
    const { beside, pass, machine } = await place(t);
    await pass(RENEW_MS);
    machine.now += 86_400_000;
    assert.deepEqual(beside(), [-86_400_000, -86_400_000]);
    await pass(RENEW_MS);
    assert.deepEqual(beside(), [-86_400_000, -86_400_000]);
  });
});

const settled = () => new Promise((resolve) => setImmediate(resolve));
