import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RefusedAgents } from '../../../src/server/http/refused-agents.ts';
import { problemMetric } from '../../../src/server/wiring/problem-metric.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { startSite } from '../../support/site.ts';

const DUPLICATE = [{ labels: { code: 'duplicate_mac', severity: 'error' }, value: 1 }];

async function start() {
  const site = await startSite();
  const { health, pool, clock } = site;
  const warnings: string[] = [];
  const log = { warn: (text: string) => void warnings.push(text) };
  const sources = { useCases: site, health, pool, log, cluster: undefined, refusedAgents: new RefusedAgents() };
  const shareMac = async () => {
    for (const vm_id of ['a', 'b']) {
      await site.post('/allocations', { network: 'default', vm_id, mac: '52:54:00:00:00:01' });
    }
  };
  return { site, shareMac, warnings, read: problemMetric(sources, LIMIT_MS, () => clock.now).read };
}

describe('the gauge of problems', () => {
  it('scrapes count the problems at most every 30 seconds', async () => {
    const { site, shareMac, read } = await start();
    assert.deepEqual(await read(), []);

    await shareMac();
    site.pass(29_999);
    assert.deepEqual(await read(), []);
    site.pass(1);
    assert.deepEqual(await read(), DUPLICATE);
  });

  it('a count of problems that fails is logged, and ends no alarm', async () => {
    const { site, shareMac, warnings, read } = await start();
    await shareMac();
    await read();

    site.pass(30_000);
    site.summaries.of = () => Promise.reject(new Error('no quorum'));
    assert.deepEqual([await read(), await read()], [DUPLICATE, DUPLICATE]);
    assert.deepEqual(warnings, ['could not update ippool_problems: Error: no quorum']);
  });

  it('a scrape gets the previous count of problems if a new count hangs', async (t) => {
    const { site, shareMac, read } = await start();
    await shareMac();
    await read();

    site.pass(30_000);
    site.summaries.of = () => new Promise(() => undefined);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const late = read();
    t.mock.timers.tick(LIMIT_MS);
    assert.deepEqual([await late, await read()], [DUPLICATE, DUPLICATE]);
  });
});
