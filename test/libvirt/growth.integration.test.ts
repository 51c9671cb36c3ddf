import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { brokenLinks, mac } from './checks.ts';

const SETUP = 'ippool setup libvirt --name lab --cidr 10.30.1.0/24';
const RESIZE = 'ippool network resize lab --cidr 10.30.0.0/23';

it(
  'after ippool network resize and the virsh steps that it prints, a new VM gets an address in the added range of a libvirt network',
  { skip: missingHypervisor() },
  async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    const boot = async (number: number) => {
      await host.define({ name: `web${number}`, nics: nicXml('network', 'lab', mac(number)) });
      await host.run(`virsh start web${number}`);
      return host.lease('ippool0', mac(number));
    };
    await host.run(`${SETUP}; cp /etc/ippool/agent.json before.json; ippool network update lab --strategy lowest`);
    assert.match(await host.run(`${RESIZE} 2>&1`), /virsh net-edit/);
    await host.machine.until(`ippool host list --json | grep 'but the bridge has not'`);
    assert.equal(await boot(1), '10.30.1.2');

    await host.run(`virsh net-dumpxml --inactive lab | sed "s/prefix='24'/prefix='23'/" > lab.xml
    virsh net-define lab.xml; virsh net-destroy lab; virsh net-start lab; virsh destroy web1; virsh start web1`);
    await host.machine.until(`${RESIZE} --json | jq -e '.after and .growth == null'`);
    assert.equal(await boot(2), '10.30.0.1');
    assert.equal(await host.lease('ippool0', mac(1)), '10.30.1.2');
    assert.match(await host.run(SETUP), /^Nothing to do\./);
    await host.run('cmp /etc/ippool/agent.json before.json');
    assert.deepEqual(await brokenLinks(host), []);
  },
);
