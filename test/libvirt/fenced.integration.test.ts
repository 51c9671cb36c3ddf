// Debian's VirtualDomain resource agent with real libvirt, called as Pacemaker calls it. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { brokenLinks } from './checks.ts';
import { domainOf, macOf, refusal, Site, uuidOf } from './site.ts';
import { missingUpgrade, switchTo } from './upgrade.ts';

const IP = '10.50.0.100';
const skip = missingUpgrade() || missingProgram(() => cached('resource-agents'));

function virtualDomain(action: 'start' | 'stop' | 'monitor'): string {
  const root = `${cached('resource-agents')}/usr/lib/ocf`;
  const parameters = ['config=$PWD/vm1.xml', 'hypervisor=qemu:///system', 'force_stop=true', 'CRM_meta_timeout=90000'];
  const environment = `OCF_ROOT=${root} OCF_RESOURCE_INSTANCE=vm1 ${parameters.map((each) => `OCF_RESKEY_${each}`).join(' ')}`;
  return `mkdir -p /run/resource-agents; ${environment} ${root}/resource.d/heartbeat/VirtualDomain ${action}`;
}

describe('a VM of a fenced group', { skip }, () => {
  let site: Site;
  let isFenced = false;
  before(async () => {
    site = await Site.makeWithoutKeepDhcp();
    await site.serve();
    await site.setUp(`${IP}-10.50.0.199`);
    for (const host of site.hosts) {
      // The resource agent needs these programs.
      await host.run('for name in egrep tty which; do ln -s "$(command -v busybox)" bin/$name; done');
      await host.define(domainOf(1));
      await host.run('virsh dumpxml vm1 > vm1.xml');
    }
    await site.hv1.run(virtualDomain('start'));
    await site.ippool('fenced-group set ha --hosts hv1,hv2 --vms vm1');
    // Until the agent has reported the guest, a refusal does not say that the VM is running.
    await site.until(`vms/${uuidOf(1)}/why`, '.links[] | select(.link == "start") | .status == "ok"');
  });
  after(() => (isFenced ? site.hv1.stop() : site.stop()));

  it('"ippool doctor" reports a VM that has libvirt\'s autostart enabled although a cluster manager such as Pacemaker controls it', async () => {
    await site.hv2.run('virsh autostart vm1');
    assert.match((await brokenLinks(site.hv2)).join('\n'), /^Failover: vm1 is in a fenced group and has autostart/m);
    await site.hv2.run('virsh autostart --disable vm1');
  });

  it('a running VM under a cluster manager cannot be started a second time on another host, even if its own host runs the previous agent', async () => {
    await switchTo(site.hv1, { agent: 'previous', hook: 'new' });
    assert.match(await refusal(site.hv2, virtualDomain('start')), /host hv1, where it is still running/);
  });

  it('a VM in a fenced failover group keeps its address when the cluster manager stops it and starts it on another host', async () => {
    await site.hv1.run(virtualDomain('stop'));
    await site.until(`vms/${uuidOf(1)}`, '.host == null');
    assert.deepEqual(await site.addressesOf(1), [IP]);
    await site.hv2.run(virtualDomain('start'));
    await site.settledOn(1, 'hv2');
  });

  it("after a VM's host has been fenced, the cluster manager can start the VM on another host with the same address", async () => {
    await site.hv2.stop();
    isFenced = true;
    await site.hv1.run(`${virtualDomain('start')}; ${virtualDomain('monitor')}`);
    await site.settledOn(1, 'hv1');
    assert.equal(await site.hv1.lease('br0', macOf(1)), IP);
  });
});
