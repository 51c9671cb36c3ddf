import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { NODE } from '../../../../src/features/cluster/log/names.ts';
import { Registration } from '../../../../src/features/cluster/log/registration.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';

const NOON = Date.parse('2026-07-01T12:00:00Z');
const RENEW_MS = 5000;
const POLL_MS = 500;
const HOUR_MS = 3_600_000;

/** A registration beside other nodes, which have published their clocks once. @param age how long ago, in milliseconds */
async function place(t: TestContext, { others = ['one', 'two'], age = 0 } = {}) {
  t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
  const shelf = new Shelf();
  const machine = { now: NOON, elapsed: 0 };
  const publish = (clock: number) =>
    others.forEach((node) => shelf.change({ put: [[NODE + node, JSON.stringify({ clock })]] }));
  publish(NOON - age);
  const warnings: string[] = [];
  const registration = new Registration({
    engine: new MemoryEngine(shelf),
    node: 'me',
    self: { name: 'me', hasEnded: () => false },
    format: 1,
    oldestFormat: 1,
    ending: () => undefined,
    now: () => machine.now,
    clock: () => machine.elapsed,
    log: (level, _, message) => level === 'warn' && warnings.push(message),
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
  const confirmTime = async () => {
    const confirmed = registration.confirmTime().then(() => true);
    while (!(await Promise.race([confirmed, settled()]))) t.mock.timers.tick(POLL_MS);
  };
  return { machine, publish, pass, beside, confirmTime, warnings };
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

  for (const others of [['one'], ['one', 'two']]) {
    it(`a starting node ignores the clocks that ${others.length} of the other nodes published before the cluster stopped`, async (t) => {
      const { beside, confirmTime, pass, warnings } = await place(t, { others, age: HOUR_MS });
      await confirmTime();
      assert.deepEqual(beside(), [0, 0]);
      await pass(RENEW_MS);
      assert.deepEqual([beside(), warnings], [[0, 0], []]);
    });

    it(`a starting node whose clock is ahead adopts the time once ${others.length} of the other nodes have published it again`, async (t) => {
      const { beside, confirmTime, publish } = await place(t, { others, age: HOUR_MS });
      publish(NOON - HOUR_MS);
      await confirmTime();
      assert.deepEqual(beside(), [-HOUR_MS, -HOUR_MS]);
    });
  }

  it("a node uses its own clock if the only other node's was published a few seconds ago", async (t) => {
    const { beside } = await place(t, { others: ['one'], age: RENEW_MS });
    assert.deepEqual(beside(), [0, -RENEW_MS]);
  });
});

const settled = () => new Promise((resolve) => setImmediate(resolve));
