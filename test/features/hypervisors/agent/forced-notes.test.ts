import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { startLan } from './service.ts';
import { Hypervisor, withoutProcess } from './site.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';

describe('a start that the hook has forced without the agent', () => {
  it('the guest can renew a held address that dnsmasq was still serving for its VM', async (t) => {
    const { admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1'), dnsmasqOf: withoutProcess }).start();
    await hv.agent.starts.start({ ...hv.vm(1), id: UUID });
    await admin.vms.delete(UUID);
    await hv.caughtUp();
    await hv.stop();
    const served = hv.lines('dhcp');
    assert.match(served.join(), /10\.9\.0\.2/);

    const notes = join(hv.settings.state_dir, 'forced');
    mkdirSync(notes, { recursive: true });
    writeFileSync(join(notes, UUID), '');
    await hv.start();
    await hv.caughtUp();
    assert.equal(hv.agent.records.find(UUID)?.isForced, true);
    assert.deepEqual(hv.lines('dhcp'), served);
  });
});
