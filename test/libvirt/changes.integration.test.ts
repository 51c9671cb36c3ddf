// A real guest through a change of its address, a deletion, and the death of its host. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { compared, domainOf, macOf, refusal, Site, uuidOf } from './site.ts';

const OLD = '10.50.0.100';
const NEW = '10.50.0.101';

describe('a running guest', { skip: missingHypervisor() }, () => {
  let site: Site;
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    site = await Site.make();
    ({ hv1, hv2 } = site);
    await site.serve();
    await site.setUp(`${OLD}-${OLD}`);
    await hv2.define(domainOf(2));
    await hv1.defineGuest(domainOf(1));
    await hv1.run('virsh start vm1');
    await hv1.ping(OLD);
    // The network has only these two addresses, so vm2 starts as soon as one of them is free.
    await site.ippool(`network update 10.50.0.0/24 --range ${OLD}-${NEW}`);
  });
  after(() => site.stop());

  const held = (ip: string) => site.until('hosts/hv1', `[.holds[]? | [.ip, .kept_by]] == [["${ip}", "running"]]`);
  const nothingHeld = () => site.until('hosts/hv1', '.held_addresses == 0');
  const addressesInGuest = async (ip: string) =>
    (await hv1.inGuest(ip, 'ip -4 address')).match(/(?<=inet )10\.[\d.]+/g);

  it("after a running VM's address is changed in ippool, no other VM gets the old address while the guest is using it", async () => {
    assert.match(await site.ippool(`vm set ${uuidOf(1)} --ip ${NEW} --replace`), /stays held/);
    await compared(hv1, 'vm1');
    await held(OLD);
    assert.deepEqual(await addressesInGuest(OLD), [OLD]);
    assert.match(await refusal(hv2, 'virsh start --paused vm2'), /is full/);
  });

  it("after a running VM's address is changed in ippool, the old address becomes free once the guest gets the new one by DHCP", async () => {
    // The signal makes udhcpc renew its lease now, instead of after half the lease time.
    await hv1.inGuest(
      OLD,
      'setsid sh -c "while sleep 5; [ ! -e /enough ]; do killall -USR1 udhcpc; done" < /dev/null > /dev/null 2>&1 &',
    );
    await nothingHeld();
    // A renewal would be refused while the next test has deleted the VM.
    await hv1.inGuest(NEW, 'touch /enough');
    assert.deepEqual(await addressesInGuest(NEW), [NEW]);
    await hv2.run('virsh start --paused vm2');
    assert.deepEqual(await site.addressesOf(2), [OLD]);
  });

  it('a running guest keeps its address when its record in ippool is deleted and then restored', async () => {
    await site.ippool(`vm delete ${uuidOf(1)}`);
    await held(NEW);
    assert.match(await site.ippool('vm restore vm1'), new RegExp(`hv1\n.*${NEW}/24, MAC ${macOf(1)}`));
    await nothingHeld();
    assert.deepEqual(await addressesInGuest(NEW), [NEW]);
  });

  it("ippool vm move refuses a VM that may be running, until the VM's host is declared dead", async () => {
    await assert.rejects(site.ippool('vm move vm1 --to hv2'), /may be running on host hv1/);
    await hv1.run('systemctl stop ippool-agent; virsh destroy vm1');
    await site.ippool('host declare-dead hv1 --force');
    assert.match(await site.ippool('vm move --from hv1 --to hv2'), /\(vm1\) moved from hv1 to hv2/);
    await hv2.define(domainOf(1));
    await hv2.run('virsh start --paused vm1');
    assert.deepEqual(await site.addressesOf(1), [NEW]);
  });
});
