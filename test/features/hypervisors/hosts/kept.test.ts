import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { KeptBy } from '../../../../src/api/schemas/hosts.ts';
import { startSite } from './site.ts';

/** 10.9.0.2 of the deleted `vm1` is held for `hv1`. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  await hv1.declare(1);
  await site.admin.vms.delete('vm1');
  const [id = ''] = await hv1.held(1);
  return { ...site, hv1, hv2, id };
}

describe('what a host keeps', () => {
  it("a host's details show why each address is still held and which VMs are missing, as of the agent's last report", async (t) => {
    const { admin, hv1, id } = await start(t);
    const shown = async () => {
      const { holds, missing_vms } = await admin.hosts.get('hv1');
      return [holds, missing_vms];
    };
    const hold = { id, vrf: 'default', ip: '10.9.0.2', vm_id: 'vm1', kept_by: null, snapshot: null };
    const missing = [{ vm_id: 'vm7', remedy: 'Run ippool vm delete vm7' }];
    await hv1.report({ kept: [{ id, by: 'snapshot', name: 'monday' }], missing });
    assert.deepEqual(await shown(), [[{ ...hold, kept_by: 'snapshot', snapshot: 'monday' }], missing]);
    await hv1.report({ kept: [{ id: 'res_ended', by: 'saved' }] });
    assert.deepEqual(await shown(), [[hold], []]);
  });

  it('a host can report 1,000 held addresses and 1,000 missing VMs at once, each with a long explanation', async (t) => {
    const { hv1 } = await start(t);
    const numbers = Array.from({ length: 1000 }, (_, index) => index);
    const kept = numbers.map((number) => ({ id: `res_${number}`, by: 'snapshot' as const, name: 'n'.repeat(100) }));
    const missing = numbers.map((number) => ({ vm_id: `vm${number}`, remedy: 'r'.repeat(400) }));
    assert.equal((await hv1.report({ kept, missing })).missing_vms?.length, 1000);
  });

  for (const dormant of ['saved', 'snapshot'] as const) {
    it(`a deleted VM with a held address can start on another host once its old host reports the guest as inactive ("${dormant}")`, async (t) => {
      const { hv1, hv2, id } = await start(t);
      for (const by of [undefined, 'running', 'migration', 'unchecked'] satisfies (KeptBy | undefined)[]) {
        await hv1.report({ kept: by ? [{ id, by }] : [] });
        await assert.rejects(hv2.declare(1), { code: 'host_mismatch' }, by);
      }
      await hv1.report({ kept: [{ id, by: dormant }] });
      assert.equal((await hv2.declare(1)).dhcp[0]?.ip, '10.9.0.2');
      await assert.rejects(hv1.declare(1), { code: 'host_mismatch' });
    });
  }
});
