// Which disappearances of a domain count as deletions. The domains run no system. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { compared, domainOf, HOOK, macOf, refusal, Site, uuidOf } from './site.ts';

const MARKERS = '/var/lib/ippool-agent/stopped';

describe('a domain that is gone', { skip: missingHypervisor() }, () => {
  let site: Site;
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    site = await Site.make();
    ({ hv1, hv2 } = site);
    await site.serve();
    await site.setUp('10.50.0.100-10.50.0.199');
    for (const host of site.hosts) await host.define({ name: 'unbound', nics: '' });
  });
  after(() => site.stop());

  /** Starts a domain on hv1. @returns its addresses */
  async function start(number: number): Promise<string[]> {
    await hv1.define(domainOf(number));
    await hv1.run(`virsh start --paused vm${number}`);
    return addressesOf(number);
  }

  /** The same for a transient domain. */
  async function create(number: number): Promise<string[]> {
    await hv1.define(domainOf(number));
    await hv1.run(`virsh undefine vm${number}; virsh create --paused domain.xml`);
    return addressesOf(number);
  }

  async function addressesOf(number: number): Promise<string[]> {
    const ips = await site.addressesOf(number);
    assert.equal(ips.length, 1);
    return ips;
  }

  async function restartLibvirtd(meanwhile: string): Promise<void> {
    await hv1.run(`pid=$(cat /run/libvirtd.pid); kill $pid; while kill -0 $pid; do sleep 0.1; done; ${meanwhile}`);
    await hv1.startLibvirtd();
  }

  const missing = (...numbers: number[]) =>
    site.until('hosts/hv1', `[.missing_vms[].vm_id] | sort == ${JSON.stringify(numbers.map(uuidOf))}`);

  it('a libvirt domain keeps its address if its XML file is missing when libvirtd restarts, but virsh undefine releases the address', async () => {
    const ips = [await start(1), await start(2)];
    await hv1.run(`virsh 'destroy vm1; destroy vm2'`);
    await compared(hv1, 'unbound');
    await restartLibvirtd('mkdir away; mv /etc/libvirt/qemu/vm*.xml away');
    await missing(1, 2);
    await compared(hv1, 'unbound');
    assert.deepEqual([await addressesOf(1), await addressesOf(2)], ips);
    assert.match(await site.ippool('host show hv1'), new RegExp(`most domains .*ippool forget ${uuidOf(1)}`));

    await restartLibvirtd('mv away/* /etc/libvirt/qemu');
    await missing();
    await hv1.run('virsh undefine vm1');
    await site.released(1);
    assert.deepEqual(await addressesOf(2), ips[1]);
    await hv1.run('virsh undefine vm2');
    await site.released(2);
  });

  it('a VM that is removed from one libvirt host with virsh undefine and then defined on another host gets the same address again', async () => {
    const adopted = { network: '10.50.0.0/24', ip: '10.50.0.38', vm_id: uuidOf(11), nic: 'eth0', mac: macOf(11) };
    await site.api('POST', 'allocations', { ...adopted, host: 'hv1', outside_ranges: true });
    for (const number of [10, 11]) {
      const ips = await start(number);
      await hv1.run(`virsh 'destroy vm${number}; undefine vm${number}'`);
      await site.released(number);
      await hv2.define(domainOf(number));
      await hv2.run(`virsh start --paused vm${number}`);
      assert.deepEqual(await addressesOf(number), number === 11 ? [adopted.ip] : ips);
      await hv2.run(`virsh 'destroy vm${number}; undefine vm${number}'`);
      await site.released(number);
    }
  });

  it('doctor suggests --sticky if a network does not keep released addresses for their former VMs, without changing its exit code', async () => {
    const before = await hv1.machine.run('ippool doctor');
    assert.doesNotMatch(before.stdout, /--sticky/);
    await site.ippool('network update 10.50.0.0/24 --sticky 0');
    const { code, stdout } = await hv1.machine.run('ippool doctor');
    assert.match(stdout, /^ok +Addresses +in 10\.50\.0\.0\/24, [^]*ippool network update \S+ --sticky 24h/m);
    assert.equal(code, before.code);
  });

  it("a transient libvirt domain's address is released as soon as the domain is destroyed, but not by virsh save", async () => {
    const ips = await create(3);
    await hv1.run('virsh save vm3 /var/lib/vm3.save');
    await missing(3);
    await hv1.run('virsh restore --running /var/lib/vm3.save');
    // The file counts until the agent has seen the guest run.
    await compared(hv1, 'unbound');
    await missing();
    assert.deepEqual(await addressesOf(3), ips);

    await hv1.run('virsh destroy vm3');
    await site.released(3);
    assert.match(await refusal(hv1, 'virsh restore /var/lib/vm3.save'), /ippool: This guest would resume with/);
  });

  it('a libvirt domain that vanished while the agent was down keeps its address until an operator runs ippool forget', async () => {
    const ips = await create(4);
    await hv1.run('systemctl stop ippool-agent; virsh destroy vm4');
    assert.equal(await hv1.run(`ls ${MARKERS}`), `${uuidOf(4)}\n`);
    await hv1.run('systemctl start ippool-agent');
    await missing(4);
    assert.deepEqual(await addressesOf(4), ips);
    assert.equal(await hv1.run(`ls ${MARKERS}`), '');

    await hv1.run(`${HOOK} forget ${uuidOf(4)}`);
    await site.released(4);
  });

  it("a transient libvirt domain's address is released when its host reboots", async () => {
    await create(9);
    await hv1.machine.until(`grep transientInBoot /var/lib/ippool-agent/vms/${uuidOf(9)}.json`);
    await hv1.run(`systemctl stop ippool-agent; virsh destroy vm9; rm ${MARKERS}/*
      sed -i "s/$(cat /proc/sys/kernel/random/boot_id)/earlier/" /var/lib/ippool-agent/vms/*.json
      systemctl start ippool-agent`);
    await site.released(9);
  });

  it('after virsh migrate --offline, a VM is assigned to the target host and starts there with the same address', async () => {
    const ips = await start(5);
    await hv1.run('virsh destroy vm5');
    await compared(hv1, 'vm5');
    await hv1.run('virsh migrate --offline --persistent --undefinesource vm5 qemu+tcp://hv2/system');
    await site.settledOn(5, 'hv2');
    await hv2.run('virsh start --paused vm5');
    assert.deepEqual(await addressesOf(5), ips);
  });

  it('a hanging virsh query about a vanished libvirt domain does not block the hooks of other VMs', async () => {
    await start(7);
    await hv1.define(domainOf(8));
    // The agent finds this virsh first. It hangs until it is removed.
    hv1.write('virsh', '#!/bin/sh\nwhile [ -e /usr/sbin/virsh ]; do sleep 0.2; done\nexec /usr/bin/virsh "$@"\n');
    await hv1.run('install virsh /usr/sbin');
    for (const command of [
      'destroy vm7',
      'undefine vm7',
      'start --paused vm8',
      'managedsave vm8',
      'start --paused vm8',
    ]) {
      await hv1.run(`/usr/bin/virsh ${command}`);
    }
    await addressesOf(7);
    await hv1.run('rm /usr/sbin/virsh');
    await site.released(7);
  });

  it("during a service outage, a host does not start a VM that migrated away while the host's agent was down", async () => {
    await start(6);
    await hv1.run('systemctl stop ippool-agent; virsh migrate --live --persistent vm6 qemu+tcp://hv2/system');
    await site.settledOn(6, 'hv2');
    await site.stopService();
    // After a restart, libvirtd no longer knows why the domain has stopped, so only the hook's marker is left.
    await restartLibvirtd('true');
    await hv1.run('systemctl start ippool-agent');
    await compared(hv1, 'vm6');
    assert.match(await refusal(hv1, 'virsh start --paused vm6'), /ippool: .*Without the service/);
  });
});
