import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { nic, startVmSite } from './site.ts';

const NAMES = { hostname: 'web', description: 'The shop', aliases: ['www'], ptr: 'mail.example.com' };
const ETH1 = nic('eth1', { networks: ['wan'] });

const namesOf = ({ hostname, description, aliases, ptr }: Vm) => ({ hostname, description, aliases, ptr });

describe("a VM's names and description", () => {
  it('a NIC that is added keeps them when the first address is released', async () => {
    const { declare, post, vm } = await startVmSite();
    const { nics } = await declare('web', [nic('eth0')], NAMES);
    await declare('web', [nic('eth0'), ETH1]);
    await post(`/allocations/${nics[0]!.addresses[0]!.allocation_id}/release`);

    const after = await vm('web');
    assert.deepEqual([after.nics.length, namesOf(after)], [1, NAMES]);
  });

  const REMOVALS = {
    'lists only the other NIC': { nics: [ETH1] },
    'removes it': { nic_changes: { remove: ['eth0'] } },
  };
  for (const [title, body] of Object.entries(REMOVALS)) {
    it(`they outlast the only NIC that has them if an edit ${title}`, async () => {
      const { declare, give, put } = await startVmSite();
      await declare('web', [nic('eth0')], NAMES);
      await give({ vm_id: 'web', nic: 'eth1', network: 'wan' });

      const { body: after } = await put('web', body);
      assert.deepEqual([after.nics.length, namesOf(after)], [1, NAMES]);
    });
  }

  it('an edit that removes a NIC can remove them too', async () => {
    const { declare } = await startVmSite();
    await declare('web', [nic('eth0'), ETH1], NAMES);
    const after = await declare('web', [ETH1, nic('eth2')], { description: null, ptr: null });
    assert.deepEqual(namesOf(after), { ...NAMES, description: undefined, ptr: undefined });
  });
});
