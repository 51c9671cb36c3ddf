import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { TimeSlicer } from '../../../../src/base/timing/time-slicer.ts';
import { createTestApp } from '../../../support/app.ts';
import { ipOf, requestOf, SCOPE } from '../../../support/service.ts';

type App = Awaited<ReturnType<typeof createTestApp>>;

const COMMIT = { isDryRun: false };
/** Allocations in each of the networks `low` and `high`. */
const EACH = 2;

async function start(): Promise<App> {
  const app = await createTestApp({ cidr: '10.0.0.0/24' });
  for (const [network, third] of [
    ['low', 0],
    ['high', 2],
  ] as const) {
    await app.networks.add(SCOPE, { cidr: parseCidr(`10.1.${third}.0/23`)! }, network);
    for (let n = 0; n < EACH; n++) {
      const ip = `10.1.${third + (n % 2)}.${10 + n}`;
      await app.allocations.allocate(SCOPE, requestOf(`web-${network}-${n}`, { network, ip }));
    }
  }
  return app;
}

const CHANGES = {
  'a network split': ({ reshaping }: App) => reshaping.split(SCOPE, 'high', { prefixLength: 24 }, COMMIT),
  'a network merge': ({ reshaping }: App) => reshaping.merge(SCOPE, 'low', { prefixLength: 22 }, COMMIT),
  'a move': ({ reshaping }: App) => reshaping.move(SCOPE, 'high', 'blue', COMMIT),
};

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

async function found({ search }: App, text: string): Promise<number> {
  const ips = (await search.search(SCOPE, text, 100)).allocations.map(ipOf);
  assert.equal(new Set(ips).size, ips.length);
  return ips.length;
}

/** Each returns how many allocations it has seen. */
const READS = {
  'a search for a text': (app: App) => found(app, 'web-'),
  'a search for an address': (app: App) => found(app, '10.1.'),
  'the usage history': async ({ usage }: App) =>
    sum((await usage.by(SCOPE, 'network', {})).map(({ steps }) => steps.at(-1)?.allocated ?? 0)),
  'the utilization report': async ({ reports }: App) => {
    let allocated = 0;
    let recent = 0;
    for await (const row of reports.utilization(SCOPE)) {
      allocated += Number(row.allocated);
      recent += row.recent;
    }
    assert.equal(recent, allocated);
    return allocated;
  },
  'a metrics scrape': async ({ addressCounts }: App) =>
    sum((await addressCounts.count(SCOPE)).map(({ allocated }) => allocated)),
  'the health check': async ({ checks }: App) => (await checks.run(SCOPE, {})).allocations,
  'the consistency check': async ({ verification }: App) => (await verification.run(SCOPE)).allocations,
};

/** Makes a read pause at every step, and runs a whole change in its first pause, then in its second one, and so on. */
async function atEachPause<T>(t: TestContext, read: (app: App) => Promise<T>, change: (app: App) => Promise<unknown>) {
  let pause = () => Promise.resolve();
  // Without t.mock, which records a stack trace for each of thousands of calls.
  const original = Object.getOwnPropertyDescriptors(TimeSlicer.prototype);
  t.after(() => Object.defineProperties(TimeSlicer.prototype, original));
  Object.assign(TimeSlicer.prototype, { isDue: () => true, pause: () => pause() });
  const results: T[] = [];
  for (let at = 0; ; at++) {
    const app = await start();
    let pauses = 0;
    pause = async () => {
      if (pauses++ === at) await change(app);
    };
    const result = await read(app);
    pause = () => Promise.resolve();
    if (pauses <= at) return results;
    results.push(result);
  }
}

describe('a read of networks that are replaced in one of its pauses', () => {
  for (const [readName, read] of Object.entries(READS)) {
    for (const [changeName, change] of Object.entries(CHANGES)) {
      it(`${readName} counts each allocation once, even if ${changeName} happens while it runs`, async (t) => {
        assert.deepEqual(new Set(await atEachPause(t, read, change)), new Set([2 * EACH]));
      });
    }
  }

  it("a query of a network's usage history returns the right count even if the network moves to another VRF during the query", async (t) => {
    const read = async ({ usage }: App) => (await usage.ofNetwork(SCOPE, 'high', {})).steps.at(-1)?.allocated;
    assert.deepEqual(new Set(await atEachPause(t, read, CHANGES['a move'])), new Set([EACH]));
  });
});
