import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { nicOf, startSite } from './site.ts';

const MICRO = { cidr: '10.200.0.0/24', name: 'micro', unique_mac: true };

describe('an agent and a network with a subnet for each VM', () => {
  it('an agent does not serve a network with per-VM subnets, and reports a problem if its configuration names that network', async (t) => {
    const { admin, agentOf } = await startSite(t);
    await admin.networks.add({ ...MICRO, subnet_length: 30 });
    const agent = await agentOf('hv1', { networks: ['lan', 'micro'] });
    const [named] = (await agent.report()).bindings;
    assert.equal(named?.networks.length, 1);
    assert.match(
      named.problems.join(),
      /10\.200\.0\.0\/24 cannot be served by DHCP, because each of its VMs gets its own subnet/,
    );
    const [all] = (await agent.report({ bindings: [{}] })).bindings;
    assert.deepEqual([all?.networks, all?.problems], [named.networks, []]);
    await assert.rejects(agent.declare(1, { nics: [nicOf(1, 'micro')] }), { message: /own subnet/ });
  });

  it('a network cannot be switched to per-VM subnets (subnet_length) while it has a held address', async (t) => {
    const { admin, register } = await startSite(t);
    await admin.networks.add({ ...MICRO, gateway: 'none' });
    const agent = await register(1, { networks: ['micro'] });
    await agent.declare(1, { nics: [nicOf(1, 'micro')] });
    await admin.vms.delete('vm1');
    await assert.rejects(admin.networks.update('micro', { subnet_length: 30 }), {
      code: 'network_in_use',
      message: /The agent on hv1 /,
    });
  });
});
