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
