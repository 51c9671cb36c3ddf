// Cuts a guest off in several ways, with real libvirtd and the firewall rules that it writes. Each test repairs its fault.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { brokenLinks, mac } from './checks.ts';

describe('why and doctor on a hypervisor', { skip: missingHypervisor() }, () => {
  let host: Hypervisor;
  before(async () => (host = await Hypervisor.make()));
  after(() => host.stop());

  const whySays = (text: string) => host.machine.until(`ippool why my_vm | tee why.log | grep -E '${text}'`);
  /** The stand-in for systemctl does not run libvirtd. */
  async function restartLibvirtd(): Promise<void> {
    await host.run('pid=$(cat /run/libvirtd.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 0.1; done');
    await host.startLibvirtd();
  }

  it('name the next command before the setup', async () => {
    assert.match(await host.run('ippool doctor'), /→ .*ippool setup libvirt.*\n\nippool is not set up/);
  });

  it("find nothing wrong with a NAT network under Docker's policy", async () => {
    await host.run(
      'echo 1 > /proc/sys/net/bridge/bridge-nf-call-iptables; iptables -P FORWARD DROP; ippool setup libvirt',
    );
    await host.define({ name: 'my_vm', nics: nicXml('network', 'ippool', mac(1)) });
    await host.run('virsh start my_vm');
    await host.lease('ippool0', mac(1));
    const { stdout } = await host.machine.run('ippool doctor');
    assert.match(stdout, /^ok +DHCP .*\nok +Firewall +ippool0: its rules allow DNS, bridged traffic, and NAT/m);
    assert.match(stdout, /^ok +Ports +checked 1 port/m);
  });

  it('name dropped traffic and missing NAT', async () => {
    await host.run('iptables -F FORWARD');
    await whySays('broken +Host +Firewall on ippool0: bridged traffic is dropped');
    await host.run('iptables -P FORWARD ACCEPT; iptables -t nat -F');
    assert.match((await brokenLinks(host)).join('\n'), /^Firewall: ippool0: there is no NAT rule.*$/);
    await restartLibvirtd();
    await whySays('^No ');
  });

  it('name the commands for dnsmasq, and a port on no bridge', async () => {
    await host.run('virsh net-destroy ippool');
    await whySays('Start it with: .*virsh net-start ippool && systemctl restart libvirtd');
    await host.run('virsh net-start ippool');
    await whySays('port vnet0 is on no bridge');
    assert.match((await brokenLinks(host)).join('\n'), /^Ports: The port vnet0 is on no bridge/m);
    await restartLibvirtd();
    await whySays('ok +dnsmasq');
  });

  it('find the VM by its DNS name, for which a second network in the DNS domain answers too', async () => {
    await host.run('ippool setup libvirt --name second --cidr 10.21.0.0/24');
    await host.machine.until('nslookup -type=A my-vm.vm.internal 10.21.0.1 | grep -w 10.20.0.2');
    assert.match((await host.machine.run('ippool why my-vm.vm.internal')).stdout, /ok +DNS name/);
  });

  it('name an agent that has just stopped, which the service still takes for online', async () => {
    const { code, stdout } = await host.machine.run('systemctl stop ippool-agent; ippool why my_vm');
    assert.match(stdout, /broken +Agent +The agent on \S+ does not answer\n.*ippool doctor/);
    assert.doesNotMatch(stdout, /Offers/);
    assert.equal(code, 1);
    // An agent without a hook has no socket, so its silence means nothing.
    const withoutHook = JSON.stringify({ host: 'hv1', bindings: [{ networks: ['ippool'], dnsmasq: '/run/dhcp' }] });
    await host.run(`cp /etc/ippool/agent.json saved.json; echo '${withoutHook}' > /etc/ippool/agent.json`);
    assert.match((await host.machine.run('ippool why my_vm')).stdout, /ok +Agent/);
    await host.run('cp saved.json /etc/ippool/agent.json; systemctl start ippool-agent');
  });
});
