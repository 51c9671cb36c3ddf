import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { startServer } from '../support/server.ts';
import { ippool } from './in-process.ts';

describe('ippool audit in a pipe', () => {
  it("ippool audit lists the names of a network's changed fields with --json, but not in plain text written to a pipe", async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const { networks } = new Client({ server: server.url });
    await networks.update((await networks.add({ cidr: '10.184.0.0/24' })).id, { name: 'lan' });
    const command = ['audit', '--action', 'network_updated', '--server', server.url];
    const { stdout } = await ippool(command);
    assert.match(stdout, /name=lan/);
    assert.doesNotMatch(stdout, /changed/);
    assert.deepEqual(JSON.parse((await ippool([...command, '--json'])).stdout)[0].details.changed, ['name']);
  });
});
