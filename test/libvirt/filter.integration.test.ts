import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { assertRefused, brokenLinks, CAP_KILL, capabilitiesOf, mac } from './checks.ts';

const SHARED = '--bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --keep-dhcp';

it(
  'setup libvirt adds and removes the nftables rules for --filter and --keep-dhcp as these options are turned on and off',
  { skip: missingHypervisor() },
  async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run('nft add table bridge other');
    const traces = () => host.run('nft list tables bridge; find /etc/systemd/system -name ippool-agent.service.d');
    const doctor = () => host.run('ippool doctor | grep "Port filter"');

    await host.run('ippool setup libvirt');
    assert.match(await doctor(), /only reports/);
    await host.run('ippool setup libvirt --filter off');
    assert.equal(await traces(), 'table bridge other\n');
    await host.run('ippool setup libvirt --filter enforce');
    assert.match(await doctor(), /blocks/);
    assert.match(await traces(), /table bridge ippool/);

    await assertRefused(host, '--keep-dhcp', 2, /--keep-dhcp needs --bridge/);
    await assertRefused(host, '--keep-dhcp --adopt default', 2, /cannot be combined with --adopt/);
    await host.run(`ip link add br0 up type bridge; ip link add eth0 up master br0 type veth peer name far0; ip link set far0 up
    ip address add 10.1.0.11/24 dev br0; ippool setup libvirt ${SHARED} --filter off`);
    const settings = () => host.run('jq -c "[.bindings[].keep_dhcp]" /etc/ippool/agent.json');
    await host.run('ippool setup libvirt --filter off');
    assert.equal(await settings(), '[null,true]\n');
    assert.match(await traces(), /table bridge ippool_dhcp/);
    assert.match(
      await host.run('ippool doctor | grep DHCP'),
      /br0: the replies of other servers are dropped for 0 NICs/,
    );
    await host.run('ippool setup libvirt --no-keep-dhcp --no-dedicated-domain');
    assert.equal(await settings(), '[null,null]\n');
    assert.equal(await traces(), 'table bridge other\n');
    await host.run('ippool setup libvirt --keep-dhcp --filter report');
    await host.run('ippool setup libvirt --undo');
    assert.equal(await traces(), 'table bridge other\n');

    // Without nftables, a network has no filter, and its VMs start.
    await host.run('rm /usr/sbin/nft');
    await assertRefused(host, '--filter report', 1, /nft is not installed/);
    await host.run('ippool setup libvirt');
    assert.equal(await host.run('jq .bindings[].filter /etc/ippool/agent.json'), 'null\n');
    assert.equal(await capabilitiesOf(host, 'ippool-agent'), CAP_KILL);
    await host.define({ name: 'vm1', nics: nicXml('network', 'ippool', mac(1)) });
    await host.run('virsh start --paused vm1');
    assert.deepEqual(await brokenLinks(host), []);
    assert.match(await host.run(`ippool setup libvirt ${SHARED}`), /can still answer .* Install the package nftables/);
    assert.match((await brokenLinks(host)).join(), /other DHCP servers can answer the VMs: nft is not installed/);
  },
);
