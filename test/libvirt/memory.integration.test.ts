// Real guests whose memory outlives their QEMU process. The network is full, so vm2 on hv2 starts as soon as an address of vm1 is free.
// Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { compared, domainOf, HOOK, macOf, nicOf, refusal, Site, uuidOf } from './site.ts';

const FIRST = '10.50.0.100';
const SECOND = '10.50.0.101';
const THIRD = '10.50.0.102';
const FOURTH = '10.50.0.103';
const VM = `vms/${uuidOf(1)}`;
const TARGET = 'qemu+tcp://hv2/system';

describe('the memory of a guest', { skip: missingHypervisor() }, () => {
  let site: Site;
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    site = await Site.make();
    ({ hv1, hv2 } = site);
    await site.serve();
    await site.setUp(`${FIRST}-${FIRST}`);
    await hv2.define(domainOf(2));
    await hv1.defineGuest(domainOf(1));
    await hv1.run('virsh start vm1');
    await hv1.ping(FIRST);
  });
  after(() => site.stop());

  async function addressesInGuest(ip = FIRST): Promise<string[]> {
    await hv1.ping(ip);
    return (await hv1.inGuest(ip, 'ip -4 address')).match(/(?<=inet )10\.[\d.]+/g) ?? [];
  }

  async function assertNothingIsFree(): Promise<void> {
    assert.match(await refusal(hv2, 'virsh start --paused vm2'), /ippool: Network 10\.50\.0\.0\/24 is full/);
  }

  const keptBy = (reason: string) => site.until('hosts/hv1', `.holds | length > 0 and all(.kept_by == "${reason}")`);
  const widenRangeTo = (last: string) => site.ippool(`network update 10.50.0.0/24 --range ${FIRST}-${last}`);

  /** An operator wrongly declares hv1 dead, and vm2 gets one of the addresses that it held. */
  async function loseHolds(): Promise<void> {
    await hv1.run('systemctl stop ippool-agent');
    await site.api('POST', 'hosts/hv1/declare-dead?force=true');
    await hv2.run('virsh start --paused vm2');
    await hv1.run('systemctl start ippool-agent');
  }

  describe('in a migration that fails', () => {
    before(() => hv2.defineGuest(domainOf(1)));
    after(() => hv2.run('virsh undefine vm1'));

    it('after a failed live migration, the target host refuses to start the VM, which still runs on the source', async () => {
      // libvirt notices that the name is taken after it has called the hook `migrate`, and calls no other hook.
      const failure = await refusal(hv1, `virsh migrate --live --dname vm2 vm1 ${TARGET}`);
      assert.match(failure, /already (?:defined|exists)/);
      assert.equal((await site.api('GET', VM)).migrating_to, 'hv2');

      assert.match(await refusal(hv2, 'virsh start vm1'), /ippool: The addresses of this VM belong to host hv1/);
      await site.settledOn(1, 'hv1');
      assert.deepEqual(await addressesInGuest(), [FIRST]);
    });

    it("after virsh migrate --offline, the target host refuses to start the VM a second time, even if its agent misses libvirt's events", async (t) => {
      const events = `$(pgrep --parent $(cat ippool-agent.service.pid) --full 'event --all')`;
      await hv2.run(`kill -STOP ${events}`);
      t.after(() => hv2.run(`kill -CONT ${events}`));
      await hv1.run(`virsh migrate --offline --persistent vm1 ${TARGET}`);
      assert.match(await refusal(hv2, 'virsh start vm1'), /ippool: The addresses of this VM belong to host hv1/);
      await site.settledOn(1, 'hv1');
    });
  });

  describe('that is saved', () => {
    async function saveAndDelete(): Promise<void> {
      await hv1.run('virsh managedsave vm1');
      await site.api('DELETE', VM);
      await keptBy('saved');
    }

    it('if a guest is suspended to disk and its record in ippool is deleted, no other VM gets its address, and the guest resumes with it', async () => {
      await saveAndDelete();
      assert.match(await site.ippool('host show hv1'), new RegExp(`${FIRST} .*the saved guest`));
      await assertNothingIsFree();

      await hv1.run('virsh start vm1');
      assert.deepEqual(await addressesInGuest(), [FIRST]);
      assert.deepEqual(await site.addressesOf(1), [FIRST]);
    });

    it('if the address of a guest that is suspended to disk has gone to another VM, the guest resumes only after "ippool force"', async () => {
      await saveAndDelete();
      await loseHolds();
      assert.deepEqual(await site.addressesOf(2), [FIRST]);
      await widenRangeTo(SECOND);

      const message = await refusal(hv1, 'virsh start vm1');
      assert.match(message, new RegExp(`ippool: The saved guest would resume with ${FIRST}.*ippool force`));
      await hv1.run(`${HOOK} force vm1; virsh start vm1`);
      assert.deepEqual(await addressesInGuest(), [FIRST]);
    });
  });

  describe('in a snapshot', () => {
    // The addresses of the two NICs. FIRST is given out last if an agent has seen the forced guest use it, so their order varies.
    let kept = '';
    let unplugged = '';
    const detach = async () => {
      await hv1.run(`virsh detach-interface vm1 bridge --mac ${macOf(11)} --persistent`);
      await hv1.machine.until(`! virsh dumpxml vm1 | grep ${macOf(11)}`);
      await compared(hv1, 'vm1');
    };

    before(async () => {
      await hv1.run('virsh destroy vm1; virsh undefine vm1; qemu-img create -f qcow2 /var/lib/vm1.qcow2 16M');
      await hv2.run('virsh destroy vm2');
      await site.api('DELETE', `vms/${uuidOf(2)}`);
      await site.released(1);
      await site.ippool('network update 10.50.0.0/24 --strategy lowest');
      await hv1.defineGuest({ ...domainOf(1), nics: nicOf(1) + nicOf(11), image: '/var/lib/vm1.qcow2' });
      await hv1.run('virsh start vm1');
      [kept = '', unplugged = ''] = await site.addressesOf(1);
      assert.deepEqual([kept, unplugged].sort(), [FIRST, SECOND]);
      await hv1.ping(kept);
      await hv1.inGuest(kept, 'ip link set eth1 up; udhcpc -q -i eth1 -s /configure');
    });

    it("a detached NIC's address goes to no other VM while a memory snapshot has the NIC, and the VM gets the address back on a revert", async () => {
      await hv1.run(`virsh snapshot-create-as vm1 'two NICs'`);
      await detach();
      assert.deepEqual(await addressesInGuest(kept), [kept]);
      await assertNothingIsFree();

      await hv1.run(`virsh snapshot-revert vm1 'two NICs'`);
      assert.deepEqual(await addressesInGuest(kept), [kept, unplugged]);
      assert.deepEqual(await site.addressesOf(1), [kept, unplugged]);
    });

    it('a released address is not given to another VM while a libvirt memory snapshot contains it', async () => {
      await detach();
      await hv1.run('virsh destroy vm1');
      await site.ippool(`release ${unplugged}`);
      await keptBy('snapshot');
      assert.match(await site.ippool('host show hv1'), new RegExp(`${unplugged} .*the snapshot two NICs`));
      await assertNothingIsFree();
    });

    it('reverting a VM to a memory snapshot is refused if an address in the snapshot now belongs to another VM', async () => {
      await loseHolds();
      assert.deepEqual(await site.addressesOf(2), [unplugged]);
      await widenRangeTo(FOURTH);

      const message = await refusal(hv1, `virsh snapshot-revert vm1 'two NICs'`);
      assert.match(message, new RegExp(`ippool: The memory in the snapshot "two NICs" has ${unplugged}`));
      await hv1.run(`virsh snapshot-delete vm1 'two NICs'`);
      await compared(hv1, 'vm1');
      // Even a revert that is refused brings back the snapshot's definition, with its second NIC.
      await hv1.run(`virsh start --paused vm1; virsh domiflist vm1 | grep ${macOf(11)}`);
      assert.deepEqual(await site.addressesOf(1), [kept, THIRD]);
    });

    it('reverting a VM to an earlier snapshot does not release the address of a NIC that is still in its managedsave image', async () => {
      await hv1.run(`virsh snapshot-create-as vm1 earlier`);
      await hv1.run(`virsh attach-interface vm1 bridge br0 --model virtio --mac ${macOf(12)} --live`);
      await site.until(VM, '.nics | length == 3');
      await hv1.run(`virsh managedsave vm1; virsh snapshot-revert vm1 earlier --force`);
      await compared(hv1, 'vm1');
      assert.deepEqual(await site.addressesOf(1), [kept, THIRD, FOURTH]);
    });
  });
});
