// The generic hook under two real libvirt daemons. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor, PACKAGE } from '../support/programs/hypervisor.ts';
import { domainOf, macOf, SERVER, Site, uuidOf } from './site.ts';

describe('two libvirt hosts with the generic hook', { skip: missingHypervisor() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.makeEmpty();
    await site.serve({ flags: '--data data --network 10.50.0.96/27 --strategy lowest' });
    for (const host of site.hosts) {
      await host.run(
        `echo export IPPOOL_URL=${SERVER} > /etc/ippool-hook.env; ${PACKAGE}/config/hook-host.sh install libvirt`,
      );
      await host.run('pid=$(cat /run/libvirtd.pid); kill $pid; while kill -0 $pid; do sleep 0.1; done');
      await host.startLibvirtd();
    }
  });
  after(() => site?.stop());

  const offer = (host: Hypervisor) => host.run(`${PACKAGE}/config/hook-host.sh offer`);
  const placeOf = async (number: number) => {
    const { host, migrating_to } = await site.api('GET', `vms/${uuidOf(number)}`);
    return [host, migrating_to ?? undefined, ...(await site.addressesOf(number))];
  };

  it('an imported guest keeps its record through a shutdown, and after it is undefined', async () => {
    const { hv1 } = site;
    hv1.write('guests.csv', `vm_id,ip,mac,description\n${uuidOf(1)},10.50.0.120,${macOf(1)},static in the guest\n`);
    await site.ippool('import guests.csv');
    await hv1.define(domainOf(1));
    await hv1.run('virsh start --paused vm1; virsh destroy vm1; virsh undefine vm1');
    await offer(hv1);

    assert.deepEqual(await site.addressesOf(1), ['10.50.0.120']);
    assert.match(await site.ippool('show 10.50.0.120'), /static in the guest/);
  });

  it('a saved guest wakes with its address, which no other VM has got meanwhile', async () => {
    const { hv1 } = site;
    for (const number of [2, 3]) await hv1.define(domainOf(number));
    await hv1.run('virsh start --paused vm2; virsh managedsave vm2; virsh start --paused vm3');
    assert.deepEqual([await site.addressesOf(2), await site.addressesOf(3)], [['10.50.0.98'], ['10.50.0.99']]);

    await hv1.run('virsh start vm2');
    assert.deepEqual(await placeOf(2), ['hv1', undefined, '10.50.0.98']);
  });

  it('a failed start on its former host releases nothing of a guest that has migrated', async () => {
    const { hv1 } = site;
    await hv1.run('virsh migrate --live --persistent vm2 qemu+tcp://10.50.0.12/system tcp://10.50.0.12');
    assert.deepEqual(await placeOf(2), ['hv2', undefined, '10.50.0.98']);

    // These hosts share no disk whose lock could fail the start, so a missing bridge does.
    await hv1.run('virsh dumpxml vm2 | sed s/br0/missing/ > broken.xml; virsh define broken.xml; ! virsh start vm2');
    await hv1.run('virsh undefine vm2');
    await offer(hv1);
    assert.deepEqual(await placeOf(2), ['hv2', undefined, '10.50.0.98']);
  });

  it('a domain moves cold, keeps its address through a new name, and releases it once its last host undefines it', async () => {
    const { hv1, hv2 } = site;
    await hv1.run('virsh destroy vm3');
    await hv2.define(domainOf(3));
    await hv2.run('virsh start --paused vm3');
    assert.deepEqual(await placeOf(3), ['hv2', undefined, '10.50.0.99']);

    await hv1.run('virsh undefine vm3');
    await hv2.run('virsh destroy vm3; virsh domrename vm3 renamed');
    for (const host of site.hosts) await offer(host);
    assert.deepEqual(await placeOf(3), ['hv2', undefined, '10.50.0.99']);

    await hv2.run('virsh undefine renamed; virsh destroy vm2; virsh start --paused vm2');
    assert.deepEqual(await site.addressesOf(3), []);
  });

  it('undefining a domain together with its managed save releases its address', async () => {
    const { hv1 } = site;
    await hv1.define(domainOf(4));
    await hv1.run('virsh start --paused vm4; virsh managedsave vm4; virsh undefine --managed-save vm4');
    await offer(hv1);
    assert.deepEqual(await site.addressesOf(4), []);
  });

  it('a transient domain gets its address back when it is restored, and releases it when it stops', async () => {
    const { hv2 } = site;
    await hv2.run('virsh undefine vm2; virsh save vm2 /var/tmp/vm2.save; virsh restore /var/tmp/vm2.save');
    assert.deepEqual(await placeOf(2), ['hv2', undefined, '10.50.0.98']);

    await hv2.run('virsh destroy vm2');
    assert.deepEqual(await site.addressesOf(2), []);
  });
});
