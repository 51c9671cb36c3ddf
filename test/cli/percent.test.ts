import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

describe('how full a network is', () => {
  it("an almost full network's utilization is shown as >99.9% in a terminal, but as 100.0% in a pipe", async (t) => {
    const service = await startService();
    t.after(() => service.stop());
    const client = new Client({ server: service.url });
    await client.networks.add({ cidr: '10.1.0.0/16', name: 'almost' });
    await client.allocations.create({ network: 'almost', vm_id: 'most', count: 65_533 });
    const output = async (command: string, options = {}) =>
      (await ippool([command, '--server', service.url], options)).stdout;
    for (const command of ['stats', 'report', 'status']) {
      assert.match(await output(command, { columns: 200 }), />99\.9/, command);
    }
    assert.match(await output('stats'), / 100\.0% /);
  });
});

describe('a count above 2^53 in the report', () => {
  it('ippool report keeps every digit of an address count above 2^53, in CSV and in the JSON field total_exact', async (t) => {
    const service = await startService();
    t.after(() => service.stop());
    await new Client({ server: service.url }).networks.add({ cidr: 'fd00::/64', name: 'v6' });
    const output = async (...flags: string[]) => (await ippool(['report', ...flags, '--server', service.url])).stdout;
    const [small, large] = JSON.parse(await output('--json')) as Record<string, unknown>[];
    assert.deepEqual([small?.total, small?.total_exact], [256, undefined]);
    assert.deepEqual([large?.total, large?.total_exact], [2 ** 64, '18446744073709551616']);
    assert.equal(typeof large?.available, 'number');
    assert.match(await output('-o', 'csv'), /,18446744073709551616,/);
  });
});
