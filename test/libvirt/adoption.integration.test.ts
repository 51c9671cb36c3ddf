// The domains of these tests run no system. A DHCP client with the same MAC stands in for each guest.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { PASTED_WRAPPER } from '../docs/pasted-blocks.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { assertRefused, brokenLinks, mac, stateOf } from './checks.ts';

const skip = missingHypervisor();
const PACKAGE = '/usr/local/lib/node_modules/ippool';
const SEEN = '192.168.122.10';

describe('ippool setup libvirt --adopt', { skip }, () => {
  let host: Hypervisor;
  let untouched: string;
  let leased: string | undefined;
  before(async () => {
    host = await Hypervisor.make();
    host.write(
      'default.xml',
      `<network><name>default</name><forward mode="nat"/><bridge name="virbr0" stp="off"/>
        <metadata><note xmlns="urn:example">a &amp; b</note></metadata>
        <ip address="192.168.122.1" netmask="255.255.255.0"><dhcp><range start="192.168.122.100" end="192.168.122.199"/>
          <host mac="${mac(2)}" ip="192.168.122.20"/><host mac="${mac(9)}" ip="192.168.122.100"/></dhcp></ip></network>`,
    );
    await host.run('virsh net-define default.xml; virsh net-start default; virsh net-autostart default');
    for (const [index, name] of ['running', 'stopped', 'fresh'].entries()) {
      await host.define({ name, nics: nicXml('network', 'default', mac(index + 1)) });
    }
    // The guest has a lease, but uses another address.
    leased = await host.lease('virbr0', mac(1));
    await host.run(`ip neighbor flush dev virbr0; ip neighbor add ${SEEN} lladdr ${mac(1)} dev virbr0`);

    // The earlier hook has recorded another address than the guest has.
    await host.machine.start('ippool serve --network 192.168.122.0/24', 'ippool.log');
    await host.machine.until('ippool status');
    await host.run(`install -D ${PACKAGE}/config/vm-hook.sh /etc/libvirt/hooks/qemu
      printf '#!/bin/sh\\n' | install -D /dev/stdin /etc/libvirt/hooks/qemu.d/own; kill -HUP $(cat /run/libvirtd.pid)
      virsh net-list; virsh start running; ippool list | grep 192.168.122.2`);
    untouched = await stateOf(host);
  });
  after(() => host.stop());

  it("setup libvirt refuses to adopt an existing network if a script mixes ippool's old hook with other commands, or a guest uses another VM's address", async () => {
    await host.run(`printf 'logger start\\n/opt/vm-hook.sh "$@"\\n' > /etc/libvirt/hooks/qemu.d/mixed`);
    await assertRefused(host, '--adopt default', 1, /qemu\.d\/mixed calls vm-hook\.sh among other things/);
    await host.run('rm /etc/libvirt/hooks/qemu.d/mixed; ippool allocate --vm other --ip 192.168.122.20');
    await assertRefused(host, '--adopt default', 1, /stopped uses 192\.168\.122\.20 .* to other/);
    await host.run('ippool release --vm other');
  });

  it('setup libvirt recognizes the shipped wrapper and a pasted one, also with its own variables and the script in /usr/local/bin', async (t) => {
    t.after(() => host.run('rm /etc/libvirt/hooks/qemu.d/wrapper'));
    const current = readFileSync('config/libvirt/wrapper.sh', 'utf8');
    const former = '#!/bin/sh\nexport IPPOOL_VM_NETWORK=default   # or another\nexec /usr/local/bin/vm-hook.sh "$@"\n';
    for (const text of [current, PASTED_WRAPPER, former]) {
      host.write('wrapper', text);
      const steps = await host.run(`install wrapper /etc/libvirt/hooks/qemu.d
        ippool setup libvirt --adopt default --dry-run`);
      assert.match(steps, /Move \/etc\/libvirt\/hooks\/qemu\.d\/wrapper to/);
    }
  });

  it("if dnsmasq refuses ippool's configuration while a libvirt network is adopted, the network keeps running with its own DHCP", async () => {
    // A dnsmasq that fails only with the agent's files, as under a security policy that hides them.
    await host.run(`mv /usr/sbin/dnsmasq /usr/libexec/dnsmasq
      printf '%s\\n' '#!/bin/sh' 'if grep -qs -- ippool.conf "\${1#*=}"; then echo denied >&2; exit 1; fi' 'exec /usr/libexec/dnsmasq "$@"' > /usr/sbin/dnsmasq
      chmod +x /usr/sbin/dnsmasq`);
    const { code, stderr } = await host.machine.run('ippool setup libvirt --adopt default');
    await host.run('mv /usr/libexec/dnsmasq /usr/sbin/dnsmasq');
    assert.equal(code, 1);
    assert.match(stderr, /net-start failed: .*denied/);
    assert.match(await host.run('ip -o link show master virbr0; test -e /etc/libvirt/hooks/qemu'), /vnet/);
    assert.equal(await host.lease('virbr0', mac(9)), '192.168.122.100');
  });

  it("when setup libvirt puts an existing network under ippool's control, every VM keeps its address, and running VMs stay connected", async () => {
    const output = await host.run('virsh net-autostart --disable default; ippool setup libvirt --adopt default');
    await host.run(/does not start at boot.* run: (.*)/.exec(output)?.[1] ?? assert.fail(output));
    assert.match(await host.run('ip -o link show master virbr0'), /vnet/);
    await host.run('virsh start stopped; virsh start fresh');
    assert.equal(await host.lease('virbr0', mac(1)), SEEN);
    assert.equal(await host.lease('virbr0', mac(2)), '192.168.122.20');
    const fresh = await host.lease('virbr0', mac(3));
    const allocations = JSON.parse(await host.run('ippool list --json'));
    assert.deepEqual(Object.fromEntries(allocations.map(({ ip, hostname }) => [ip, hostname])), {
      [SEEN]: 'running',
      '192.168.122.20': 'stopped',
      [String(fresh)]: 'fresh',
    });
    assert.deepEqual(await host.resolve('192.168.122.1', 'running'), [SEEN]);
    const reservations = JSON.parse(await host.run('ippool reservation list --network default --json'));
    for (const ip of ['192.168.122.100', leased]) {
      assert.equal(reservations.find(({ range }) => range === ip)?.kind, 'preexisting');
    }
    assert.match(await host.run('ippool setup libvirt --adopt default'), /^Nothing to do\./);
    assert.deepEqual(await brokenLinks(host), []);
  });

  it("setup libvirt --adopt replaces ippool's older hook script, so that stopping a VM no longer releases its address", async () => {
    assert.equal(await host.run('cd /etc/libvirt/hooks; echo qemu* qemu.d/*'), 'qemu.d qemu.d/ippool qemu.d/own\n');
    assert.match(await host.run('virsh destroy stopped; ippool list'), /192\.168\.122\.20 /);
  });

  it("setup libvirt --undo returns a libvirt network that existed before ippool, and the host's hook scripts, to their original state", async () => {
    await host.run('touch /var/lib/ippool-agent/notes; ippool setup libvirt --undo; rm /var/lib/ippool-agent/notes');
    assert.equal(await stateOf(host), untouched);
    assert.match(await host.run('ip -o link show master virbr0'), /vnet/);
    assert.equal(await host.lease('virbr0', mac(9)), '192.168.122.100');
    assert.doesNotMatch(await host.run('virsh destroy running >&2; ippool list'), /running/);
  });
});
