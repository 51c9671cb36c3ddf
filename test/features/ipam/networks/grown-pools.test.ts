import assert from 'node:assert/strict';
import { it } from 'node:test';
import { newNetworkOf } from '../../../../src/server/http/requests/network-body.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { createTestApp } from '../../../support/app.ts';
import { ipOf, rejects, requestOf, SCOPE } from '../../../support/service.ts';

// The addresses that a network gains below its first one have negative offsets.
it('a request for a named pool gets no address outside that pool after the network is enlarged toward lower addresses', async () => {
  const { networks, allocations } = await createTestApp();
  const pools = [{ name: 'vip', range: '10.0.0.200-10.0.0.209' }];
  await networks.add(SCOPE, newNetworkOf({ cidr: '10.0.0.128/25', cooldown_seconds: 600, pools }), 'lab');
  await networks.update(SCOPE, 'lab', { cidr: parseCidr('10.0.0.0/24') });
  const allocate = (more: object) => allocations.allocate(SCOPE, requestOf('vm-1', { network: 'lab', ...more }));
  await rejects(allocate({ pool: 'vip', ip: '10.0.0.5' }), 'invalid_address');
  await allocate({ ip: '10.0.0.5' });
  await allocations.releaseByIp(SCOPE, { ip: '10.0.0.5' });
  assert.equal(ipOf(await allocate({ pool: 'vip' })), '10.0.0.200');
});
