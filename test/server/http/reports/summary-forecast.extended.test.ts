import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SummaryForecast } from '../../../../src/api/schemas/summary.ts';
import { startSite } from '../../../support/site.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

describe('GET /api/v1/summary/forecast', () => {
  it('the usage forecast ranks networks by how soon they will be full, and includes only networks that the caller may see', async () => {
    const { post, get, pass, forecasts } = await startSite({ cidr: '10.0.0.0/24' });
    await post('/networks', { cidr: '10.1.0.0/26', account: 'aws:1' });
    await post('/networks', { cidr: '10.2.0.0/29' });
    const ranking = async (query = '') =>
      (await get<SummaryForecast>(`/summary/forecast${query}`)).body.networks.map(({ cidr }) => cidr);
    assert.deepEqual(await ranking(), []);
    for (let day = 0; day < 16; day++) {
      pass(DAY_MS);
      for (const network of ['default', '10.1.0.0/26']) await post('/allocations', { network, vm_id: `vm-${day}` });
    }
    assert.deepEqual(await ranking(), ['10.1.0.0/26', '10.0.0.0/24']);
    assert.deepEqual(await ranking('?account=aws:1'), ['10.1.0.0/26']);
    const scope = { actor: 'test', requestId: 'r' };
    const [all, own] = await Promise.all([
      forecasts.growth(scope, {}),
      forecasts.growth({ ...scope, networks: new Set(['default']) }, {}),
    ]);
    assert.deepEqual([all.networks.length, own.networks.length], [2, 1]);
    const { days } = (await get<SummaryForecast>('/summary/forecast?account=aws:1')).body;
    assert.deepEqual(
      days.map(({ added }) => added),
      Array.from({ length: 30 }, (_, day) => (day < 14 ? 0 : 1)),
    );
    assert.deepEqual([all.days.at(-1)?.added, own.days.at(-1)?.added], [2, 1]);
  });

  it('the forecast and the usage report list the older of two equally full networks first', async () => {
    const { add, give, get, pass } = await startSite();
    const cidrs = ['10.2.0.0/26', '10.1.0.0/26'];
    await add(cidrs[0], { site: 'older' });
    await add(cidrs[1], { site: 'newer' });
    for (let day = 0; day < 16; day++) {
      pass(DAY_MS);
      for (const network of cidrs) await give({ network, vm_id: `vm-${day}` });
    }
    const { networks } = (await get<SummaryForecast>('/summary/forecast')).body;
    const sites = (await get<{ name: string }[]>('/usage?by=site')).body.map(({ name }) => name);
    assert.deepEqual([networks.map(({ cidr }) => cidr), sites.slice(0, 2)], [cidrs, ['older', 'newer']]);
  });
});
