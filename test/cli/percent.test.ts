import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

describe('how full a network is', () => {
  it('is rounded as in the console on a terminal, and stays a plain number in a pipe', async (t) => {
    const service = await startService();
    t.after(() => service.stop());
    const client = new Client({ server: service.url });
    await client.networks.add({ cidr: '10.1.0.0/16', name: 'almost' });
    await client.allocations.create({ network: 'almost', vm_id: 'most', count: 65_533 });
    const output = async (command: string, options = {}) =>
      (await ippool([command, '--server', service.url], options)).stdout;
    for (const command of ['stats', 'report', 'status'])
      assert.match(await output(command, { columns: 200 }), />99\.9/, command);
    assert.match(await output('stats'), / 100\.0% /);
  });
});

describe('a count above 2^53 in the report', () => {
  it('is a number with its digits beside it in JSON, and has all digits in a table', async (t) => {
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
