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
    await host.run('(echo flush ruleset; nft list ruleset) > saved.nft; nft -f saved.nft');
    assert.equal(await host.run('iptables-legacy -t mangle -S | grep -c "br0 .*CHECKSUM"'), '1\n');
    assert.deepEqual(await brokenLinks(host), []);

    // A user has turned the unit off. It stays off although the upgrade rewrites an older setup.json.
    const unit = 'ippool-checksum@br0.service';
    await host.run(`systemctl stop ${unit}`);
    for (const edit of ['.version = 3', 'del(.version)']) {
      await host.run(
        `jq '${edit}' /etc/ippool/setup.json > edited; cp edited /etc/ippool/setup.json; ippool setup upgrade`,
      );
      assert.equal(
        await host.run(`jq .version /etc/ippool/setup.json; ! systemctl is-active ${unit} > /dev/null`),
        '4\n',
      );
    }
  },
);
