// `ippool force` with real libvirt and dnsmasq. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { domainOf, HOOK, macOf, refusal, SERVER, Site, uuidOf } from './site.ts';
import { missingUpgrade, switchTo } from './upgrade.ts';

const FIRST = '10.50.0.100';
const SECOND = '10.50.0.101';
const CARD = '/sys/class/net/card0';

describe('ippool force', { skip: missingUpgrade() }, () => {
  let site: Site;
  let hv1: Hypervisor;
  before(async () => {
    site = await Site.makeWithoutKeepDhcp();
    ({ hv1 } = site);
    // Nothing can be added to sysfs, so a folder of links takes the place of /sys/class.
    await hv1.run(`mkdir /run/sys; mount -t sysfs none /run/sys; mount -t tmpfs none /sys/class
      ln -s /run/sys/class/* /sys/class; rm -f /sys/class/dmi /sys/class/net
      mkdir -p /sys/class/dmi/id ${CARD}/device; ln -s /run/sys/class/net/* /sys/class/net
      echo ${uuidOf(99)} > /sys/class/dmi/id/product_uuid
      echo 0 > ${CARD}/addr_assign_type; echo 00:00:5e:00:53:01 > ${CARD}/address`);
    await site.serve();
    hv1.write('forward.xml', '<network><name>forward</name><forward mode="bridge"/><bridge name="br0"/></network>');
    await hv1.run(`ippool setup libvirt --bridge br0 --server ${SERVER} --range ${FIRST}-10.50.0.110 --gateway 10.50.0.1
      echo IPPOOL_HOOK_WAIT=0 >> /etc/ippool/hook.conf; virsh net-create forward.xml`);
    await hv1.define(domainOf(1));
    await hv1.define({ ...domainOf(2), nics: nicXml('network', 'forward', macOf(2)) });
    await hv1.define(domainOf(3));
    await hv1.run('for vm in vm1 vm2; do virsh start --paused $vm; virsh destroy $vm; done');
  });
  after(() => site.stop());

  const refused = async (number: number) => {
    const text = await refusal(hv1, `virsh start --paused vm${number}`);
    assert.match(
      text,
      new RegExp(`If the VM starts anyway, [^.]+\\. To accept that, run: ippool force ${uuidOf(number)}`),
    );
    return text;
  };

  it("if a host's network card is replaced while the service is down, its VMs start only after ippool force --new-hardware", async () => {
    await site.stopService();
    await hv1.run(`echo 00:00:5e:00:53:02 > ${CARD}/address; systemctl restart ippool-agent`);
    assert.match(await refused(1), /ippool force --new-hardware/);
    await hv1.run('ippool force --new-hardware; virsh start --paused vm1; virsh start --paused vm2');
    assert.equal(await hv1.lease('br0', macOf(2)), SECOND);
  });

  it('while the agent and the service are down, ippool force permits one start of a VM, but not the next', async () => {
    await hv1.run('virsh destroy vm1; virsh destroy vm2; systemctl stop ippool-agent');
    assert.match(await refusal(hv1, `${HOOK} force vm`), /no domain named "vm"/);
    for (const number of [1, 2]) {
      await refused(number);
      assert.match(
        await hv1.run(`ippool force vm${number}; virsh start --paused vm${number}`),
        /static or saved guest/,
      );
    }
    assert.equal(await hv1.lease('br0', macOf(1)), FIRST);
    await hv1.run('virsh destroy vm1; virsh destroy vm2');
    await refused(1);
  });

  it('"ippool force" lets a VM that has no IP yet start while the service is down', async () => {
    await hv1.run('systemctl start ippool-agent');
    await refused(3);
    assert.match(await hv1.run('ippool force vm3; virsh start --paused vm3'), /no address on record/);
  });

  it('VM starts that were forced while the service was down appear in the audit log once it is back', async () => {
    await site.serve();
    await site.until('hosts/hv1', '.problems | any(test("ippool host replace hv1"))');
    await site.ippool('host replace hv1 --force');
    await site.until('audit?action=start_forced', 'length == 3');
  });

  it('a VM that is force-started on another host during a service outage is assigned to that host afterwards, and keeps its address', async () => {
    const { hv2 } = site;
    await hv2.run(`ippool setup libvirt --bridge br0 --server ${SERVER}`);
    await hv2.define(domainOf(1));
    await hv1.run('virsh start --paused vm1');
    await site.stopService();
    await hv1.run('systemctl stop ippool-agent; virsh destroy vm1');
    assert.match(await hv2.run('ippool force vm1; virsh start --paused vm1'), /no address on record/);

    await site.serve();
    await site.settledOn(1, 'hv2');
    await hv1.run('systemctl start ippool-agent');
    assert.match(await refused(1), /belong to host hv2/);
    // Once hv1 has confirmed its hold, only hv2 serves the address.
    await site.until('hosts', 'all(.held_addresses == 0)');
    assert.equal(await hv2.lease('br0', macOf(1)), FIRST);
    await hv2.run('virsh destroy vm1; systemctl stop ippool-agent');
  });

  describe('in a full network', () => {
    before(() => site.ippool(`network update 10.50.0.0/24 --range ${FIRST}-${SECOND} --keep-allocations`));

    for (const [number, agent, hook] of [
      [4, 'previous', 'new'],
      [5, 'new', 'previous'],
    ] as const) {
      it(`"ippool force" permits a single start of a VM that was refused in a full network (agent version: ${agent}, hook version: ${hook})`, async () => {
        await switchTo(hv1, { agent, hook });
        await hv1.define(domainOf(number));
        await refused(number);
        await hv1.run(`${HOOK} force vm${number}; virsh start --paused vm${number}; virsh destroy vm${number}`);
        await refused(number);
      });
    }
  });
});
