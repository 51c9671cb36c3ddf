import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startSite } from './site.ts';

/** Returns a function that sends the report of a node whose cluster consists of pve1 and pve2. */
async function start(t: TestContext) {
  const { agentOf } = await startSite(t);
  return async (node: string, domain: string) =>
    (await agentOf(node + domain)).report({ peers: [`pve1${domain}`, `pve2${domain}`] });
}

describe('Proxmox nodes with different domains', () => {
  it('a Proxmox node that is registered under another DNS domain than its peers is reported as a problem, not treated as dead', async (t) => {
    const report = await start(t);
    await report('pve2', '.example.org');
    const { peers, problems } = await report('pve1', '');
    assert.deepEqual(peers, { pve1: 'inactive', pve2: 'inactive' });
    assert.match(String(problems), /pve2 .* registered as pve2\.example\.org/);
  });

  it('Proxmox nodes of different clusters may have different DNS domains', async (t) => {
    const report = await start(t);
    for (const node of ['pve1', 'pve2']) await report(node, '.example.org');
    const { peers, problems } = await report('pve1', '');
    assert.deepEqual([peers, problems], [{ pve1: 'active', pve2: 'dead' }, []]);
  });
});
