import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import client from 'prom-client';
import { registryOf } from '../../src/http/metrics/registry.ts';

const typesIn = (text: string) => text.split('\n').filter((line) => /^# TYPE (?!nodejs_active_\w+_total)/.test(line));

describe('the metrics of the process', () => {
  it("are prom-client's default metrics, although their modules are loaded one by one", async () => {
    const register = new client.Registry();
    client.collectDefaultMetrics({ register });
    const text = await (await registryOf([])).metrics();
    assert.deepEqual(typesIn(text).sort(), typesIn(await register.metrics()).sort());
    assert.ok(Number(/^process_cpu_seconds_total (\S+)$/m.exec(text)?.[1]) > 0);
  });
});
