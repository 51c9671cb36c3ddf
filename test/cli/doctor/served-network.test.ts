import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkServedNetwork } from '../../../src/cli/doctor/served-network.ts';
import { ok, problem } from '../../../src/cli/doctor/diagnosis.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';

it('doctor reports a full network that the summary omits, but not a quota of 0', async (t) => {
  const { admin } = await startLan(t);
  const check = (name: string) => checkServedNetwork(admin, name, 'default', '');
  await admin.networks.add({ name: 'closed', cidr: '10.2.0.0/24', unique_mac: true, max_addresses: 0 });
  for (let n = 1; n <= 11; n++) {
    await admin.networks.add({ name: `net${n}`, cidr: `10.1.${n}.0/24`, unique_mac: true, max_addresses: 1 });
    await admin.ip.allocate({ network: `net${n}`, vm_id: `vm${n}` });
  }

  const text = "net11 has room for 0 more VMs, limited by the network's quota";
  assert.deepEqual(await check('net11'), problem('Addresses', text, 'ippool check'));
  const closed = "closed has 254 free, and room for 0 more VMs, limited by the network's quota";
  assert.deepEqual(await check('closed'), ok('Addresses', closed));
});
