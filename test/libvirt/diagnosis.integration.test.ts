// Cuts a guest off in several ways, with real libvirtd and the firewall rules that it writes. Each test repairs its fault.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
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

  it('on a host where ippool is not set up, "ippool doctor" suggests running "ippool setup libvirt"', async () => {
    assert.match(await host.run('ippool doctor'), /→ .*ippool setup libvirt.*\n\nippool is not set up/);
  });

  it('"ippool doctor" finds no firewall problem in a libvirt NAT network when the FORWARD policy is DROP, as Docker sets it', async () => {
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

  it('ippool why reports a firewall that drops bridged traffic, and doctor reports a missing NAT rule', async () => {
    await host.run('iptables -F FORWARD');
    await whySays('broken +Host +Firewall on ippool0: bridged traffic is dropped');
    await host.run('iptables -P FORWARD ACCEPT; iptables -t nat -F');
    assert.match((await brokenLinks(host)).join('\n'), /^Firewall: ippool0: there is no NAT rule.*$/);
    await restartLibvirtd();
    // The domain has no disk, so no guest answers the probe.
    await whySays('^ippool.s part is in order, but the guest does not answer at 10.20.0.2.$');
  });

  it('"ippool why" and doctor explain a stopped dnsmasq and a guest port without a bridge, and print the repair commands', async () => {
    await host.run('virsh net-destroy ippool');
    await whySays('Start it with: .*virsh net-start ippool && systemctl restart libvirtd');
    await host.run('virsh net-start ippool');
    await whySays('port vnet0 is on no bridge');
    assert.match((await brokenLinks(host)).join('\n'), /^Ports: The port vnet0 is on no bridge/m);
    await restartLibvirtd();
    await whySays('ok +dnsmasq');
  });

  it('ippool why finds a VM by its DNS name, which also resolves from a second network with the same DNS domain', async () => {
    await host.run('ippool setup libvirt --name second --cidr 10.21.0.0/24');
    await host.machine.until('nslookup -type=A my-vm.vm.internal 10.21.0.1 | grep -w 10.20.0.2');
    assert.match((await host.machine.run('ippool why my-vm.vm.internal')).stdout, /ok +DNS name/);
  });

  it('"ippool why" reports that a stopped agent does not answer, even before the service lists the agent as offline', async () => {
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

  describe('on a shared LAN', () => {
    let lan: Lan;
    const why = () => host.machine.run('ippool why web1');
    /** An unanswered probe changes no exit code. */
    async function assertAnswers(pattern: RegExp): Promise<void> {
      const { code, stdout, stderr } = await why();
      assert.match(stdout + stderr, pattern);
      assert.doesNotMatch(stdout, /Asked from|Gateway/, 'scripts read this output');
      assert.equal(code, 0, stdout);
    }

    // A device of the LAN stands in for the system of the guest.
    before(async () => {
      await host.run('ip link add br0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev br0');
      lan = await Lan.attach(host, { prefix: '10.1.0' });
      await host.run('ippool setup libvirt --bridge br0 --gateway 10.1.0.1 --range 10.1.0.100-10.1.0.199');
      await host.define({ name: 'web1', nics: nicXml('bridge', 'br0', mac(2)) });
      await host.run('virsh start web1');
      await lan.plugIn('web1', mac(2));
      await lan.stopDhcp();
      assert.equal(await lan.lease('web1'), '10.1.0.100');
      await host.machine.until('ippool why web1 | grep "has leased"');
    });

    it('"ippool why" probes the guest and the gateway, and says which has stopped responding', async () => {
      await assertAnswers(
        new RegExp(`ok +Guest +10.1.0.100 answers on br0, from ${mac(2)}\n +ok +Gateway +10.1.0.1 answers`),
      );
      // The host still has both in its neighbor table.
      await host.run('ip link set lan-router nomaster');
      await assertAnswers(/ok +Guest.*\n +unknown +Gateway +10.1.0.1 does not answer on br0\n.*uplink/);
      await host.run('ip link set lan-router master br0');
      await lan.run('web1', 'ip address flush dev eth0');
      await assertAnswers(/unknown +Guest +10.1.0.100 does not answer on br0\n.*\n +ok +Gateway/);
    });

    it('ippool why says that a guest is paused', async () => {
      await host.run('virsh suspend web1');
      await assertAnswers(/does not answer on br0. The guest is paused\n.*virsh resume web1/);
      await host.run('virsh resume web1');
    });

    it('"ippool why" does not probe a VM\'s address if the address is in a different VRF from the host\'s network', async () => {
      await host.run(`ippool network add 10.1.0.0/24 --name twin --vrf other
        ippool allocate --network twin --vrf other --vm $(virsh domuuid web1) --nic twin --ip ${lan.laptopIp}`);
      const { probes } = JSON.parse((await host.machine.run('ippool why web1 --json')).stdout);
      assert.deepEqual(
        probes.map(({ ip }) => ip),
        ['10.1.0.100', lan.routerIp],
      );
      await host.run(`ippool release ${lan.laptopIp} --vrf other; ippool network delete twin --vrf other --force`);
    });

    it('ippool why names another device that responds in place of the guest', async () => {
      await lan.run('laptop', 'ip address add 10.1.0.100/24 dev eth0');
      const { code, stdout } = await why();
      assert.match(stdout, /broken +Last seen +Another device \(3c:\S+\) answers at 10.1.0.100/);
      assert.equal(code, 1);
      await lan.run('laptop', 'ip address del 10.1.0.100/24 dev eth0');
    });

    it('if the router\'s DHCP server gives a guest a different address than ippool allocated, "ippool why" names that server', async () => {
      await lan.startDhcp(`--dhcp-host=${mac(2)},10.1.0.97`);
      const dnsmasq = '$(cat /var/lib/ippool-dnsmasq/bridge-br0/pid)';
      await host.run(`kill -STOP ${dnsmasq}`);
      assert.equal(await lan.lease('web1').finally(() => host.run(`kill -CONT ${dnsmasq}`)), '10.1.0.97');
      const cause = 'should have 10.1.0.100, but the DHCP server 10.1.0.1 gave it 10.1.0.97';
      await host.machine.until(`sleep 1; ippool status | grep '${cause}. Run ippool setup libvirt --keep-dhcp'`);
      assert.match((await why()).stdout, new RegExp(`broken +Lease +The guest ${cause}`));
      await host.run('ippool setup libvirt --keep-dhcp');
      await host.machine.until(`sleep 1; ippool status | grep '${cause}. hv1 has --keep-dhcp'`);
      await host.run(
        'nft list table bridge ippool_leases > saved; nft delete table bridge ippool_leases; nft -f saved',
      );
    });

    it('"ippool why" reports no problem once a VM\'s address in ippool is changed to the one that the router\'s DHCP server gave the guest', async () => {
      const { vm_id } = JSON.parse(await host.run('ippool vm show web1 --json'));
      await host.run(`ippool vm set ${vm_id} --ip 10.1.0.97 --replace`);
      await host.machine.until(`sleep 1; ippool why web1 | grep 'The DHCP server 10.1.0.1 has leased 10.1.0.97'`);
      await assertAnswers(/ok +dnsmasq +Leaves 10.1.0.97 to the other DHCP server.*ok +Guest +10.1.0.97 answers/s);
      assert.doesNotMatch(await host.run('ippool status'), /10.1.0.97/);
    });
  });
});
