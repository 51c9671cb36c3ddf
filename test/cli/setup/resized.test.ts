import assert from 'node:assert/strict';
import { it } from 'node:test';
import { networkSteps } from '../../../src/cli/setup/networks.ts';
import { startLan } from '../../agent/service.ts';

it('a repeated setup does not create a network again that has been resized', async (t) => {
  const { admin } = await startLan(t);
  await admin.networks.resize('lan', { cidr: '10.9.0.0/24' });
  const networks = [{ cidr: '10.9.0.0/29' }, { cidr: '10.8.0.0/29' }];
  const segment = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks };
  const texts = networkSteps(segment, await admin.networks.list(), admin).map(({ text }) => text);
  assert.deepEqual(texts, ['Create the ippool network 10.8.0.0/29']);
});
