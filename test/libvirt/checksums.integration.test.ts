import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { brokenLinks } from './checks.ts';

it(
  "the DHCP checksum rule that setup libvirt installs does not keep the host's nftables ruleset from being saved and reloaded",
  { skip: missingHypervisor() },
  async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run(`ln -sf iptables-nft /usr/sbin/iptables
    ip link add br0 up type bridge; ip link add eth0 up master br0 type veth peer name far0; ip link set far0 up
    ip address add 10.1.0.11/24 dev br0
    ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --keep-dhcp`);
    const assertLoads = async () => {
      await host.run('(echo flush ruleset; nft list ruleset) > saved.nft; nft -f saved.nft');
      assert.equal(await host.run('iptables-legacy -t mangle -S | grep -c "br0 .*CHECKSUM"'), '1\n');
    };
    await assertLoads();

    // The unit of release 0.3.0.
    const unit = 'ippool-checksum@br0.service';
    await host.run(`systemctl stop ${unit}; sed -i s/=-iptables-legacy/=-iptables/ /etc/systemd/system/ippool-checksum@.service
    systemctl start ${unit}; nft list ruleset > saved.nft`);
    assert.match((await host.machine.run('nft --check -f saved.nft')).stderr, /xtables/);
    await host.run('ippool setup upgrade');
    await assertLoads();
    assert.deepEqual(await brokenLinks(host), []);

    // A user has turned the unit off, and added the rule by hand.
    const rule = 'POSTROUTING -t mangle -o br0 -p udp --dport 68 -j CHECKSUM --checksum-fill';
    await host.run(`systemctl stop ${unit}; iptables-nft -A ${rule}; ippool setup upgrade; iptables-nft -C ${rule}`);

    // The unit stays off although the upgrade rewrites setup.json. Only a file without a version is older than the unit.
    const stateAfterUpgrade = (edit: string) =>
      host.run(`jq '${edit}' /etc/ippool/setup.json > edited; cp edited /etc/ippool/setup.json
      ippool setup upgrade > /dev/null; jq .version /etc/ippool/setup.json
      if systemctl is-active ${unit} > /dev/null; then echo on; else echo off; fi`);
    assert.equal(await stateAfterUpgrade('.version = 3'), '4\noff\n');
    assert.equal(await stateAfterUpgrade('del(.version)'), '4\non\n');
    await host.run(`systemctl stop ${unit}; iptables-nft -C ${rule} || iptables-nft -A ${rule}`);

    // The unit runs, but its rule never appears, as on a kernel without the legacy tables.
    await host.run(`systemctl start ${unit}; iptables-legacy -D ${rule}
    printf '#!/bin/sh\\n[ "$4" != --check ]\\n' > failing; chmod +x failing
    rm /usr/sbin/iptables-legacy; cp failing /usr/sbin/iptables-legacy
    ippool setup upgrade; iptables-nft -C ${rule}`);
  },
);
