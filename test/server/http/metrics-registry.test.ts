import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { registryOf } from '../../../src/server/http/metrics/registry.ts';

it('the metrics registry does not keep a discarded service object from being garbage collected', async () => {
  const scrapeOnce = async () => {
    const service = { value: 7 };
    const registry = await registryOf([
      { name: 'size', help: 'Size', type: 'gauge', read: () => [{ labels: {}, value: service.value }] },
    ]);
    assert.match(await registry.metrics(), /^nodejs_heap_size_used_bytes \d+$[^]*^size 7$/m);
    return new WeakRef(service);
  };
  const service = await scrapeOnce();
  await turn();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  assert.equal(service.deref(), undefined);
});

it("the metrics registry neither reports nor samples the event loop's utilization", async (t) => {
  const timers = t.mock.method(globalThis, 'setInterval');
  const registry = await registryOf([]);
  assert.doesNotMatch(await registry.metrics(), /utilization/);

  const frequent = timers.mock.calls.filter(({ arguments: [, ms] }) => ms < 86_400_000);
  assert.deepEqual(frequent, []);
});
