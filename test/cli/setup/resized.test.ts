import assert from 'node:assert/strict';
import { it } from 'node:test';
import { networkSetupSteps } from '../../../src/cli/setup/networks.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';

it('setup makes a new network keep released addresses for their VMs for a day, and leaves an existing network alone', async (t) => {
  const { admin } = await startLan(t);
  await admin.networks.update('10.9.0.0/29', { sticky_seconds: 0 });
  const networks = [{ cidr: '10.9.0.0/29' }, { cidr: '10.8.0.0/29' }];
  const segment = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks };
  for (const step of networkSetupSteps(segment, await admin.networks.list(), admin)) await step.run();
  const stickyOf = async ({ cidr }) => (await admin.networks.get(cidr)).sticky_seconds;
  assert.deepEqual(await Promise.all(networks.map(stickyOf)), [0, 86_400]);
});

it('setup refuses a network that gives each VM its own subnet, before anything changes', async (t) => {
  const { admin } = await startLan(t);
  const network = await admin.networks.add({ cidr: '10.8.0.0/24', subnet_length: 30 });
  const segment = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks: [{ cidr: network.cidr }] };
  assert.throws(() => networkSetupSteps(segment, [network], admin), { code: 'usage', message: /its own subnet/ });
});

it('repeating setup does not recreate a network with its original CIDR after the network has been resized', async (t) => {
  const { admin } = await startLan(t);
  await admin.networks.resize('lan', { cidr: '10.9.0.0/24' });
  const networks = [{ cidr: '10.9.0.0/29' }, { cidr: '10.8.0.0/29' }];
  const segment = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks };
  const texts = networkSetupSteps(segment, await admin.networks.list(), admin).map(({ text }) => text);
  assert.deepEqual(texts, ['Create the ippool network 10.8.0.0/29']);
});
