import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { macOf, uuidOf } from './xml.ts';

const IP = '10.9.0.5';

/** Two hosts. `vm1` runs on the first one, with an address that was imported under this ID. */
async function start(t: TestContext, vm_id: string | undefined) {
  const site = await startLan(t);
  await site.admin.import({ allocations: [{ vm_id, hostname: 'www', ip: IP, mac: macOf(1) }] });
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  assert.equal(await hv1.start(1), IP);
  return { ...site, hv1, hv2 };
}

describe('the disk of a VM from a dead host', () => {
  for (const id of [undefined, 'web1', uuidOf(1)]) {
    it(`a dead host's VM keeps its imported address when it is recreated elsewhere with the same MAC and a new UUID (imported for ${id ?? 'no VM'})`, async (t) => {
      const { admin, hv1, hv2 } = await start(t, id);
      const served = [`${macOf(1)},id:*,${IP}`];
      await hv1.stopAgent();
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.vms.move(uuidOf(1), { host: 'hv2' });
      await hv2.hv.caughtUp();
      assert.deepEqual(hv2.hv.lines('dhcp'), served);
      assert.equal(await hv2.start(2, xmlOf(2, [1])), IP);
      await hv2.reconciled();
      await eventually(async () => {
        const { problems, holds } = await admin.hosts.get('hv2');
        assert.deepEqual([problems, holds, hv2.hv.lines('dhcp')], [[], [], served]);
      });
    });
  }
});
