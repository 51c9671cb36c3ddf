// The programs that read a guest's configuration, in a chroot with a network namespace of its own.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { renderConfig } from '../../../../src/features/hypervisors/guest/render.ts';
import { Chroot, missingChroot } from '../../../support/programs/chroot.ts';
import { address, FULL_VM, MACS, simpleVm } from './vms.ts';

function assertLines(text: string, expected: readonly string[]): void {
  const lines = text.split('\n').map((line) => line.trim());
  for (const line of expected) assert.ok(lines.includes(line), `${line} is missing from:\n${text}`);
}

describe('the consumers of a guest configuration', { skip: missingChroot('guest') }, () => {
  let chroot: Chroot;
  before(async () => {
    chroot = await Chroot.start({ name: 'guest', network: 'own' });
    // The packages are only unpacked, so nothing has indexed their libraries, or added the owner of networkd's files.
    await chroot.run('ldconfig -X');
    await chroot.run('echo systemd-network:x:998:998::/: >> /etc/passwd; echo systemd-network:x:998: >> /etc/group');
  });
  after(() => chroot.stop());

  /** Checks the .network files that a program has made of {@link FULL_VM}. */
  function assertNetworkd(first: string, second: string): void {
    assertLines(first, ['Address=10.1.0.2/24', 'Address=fd00:1::2/64', 'Gateway=10.1.0.1', 'Gateway=fd00:1::1']);
    assertLines(first, ['Domains=no', 'MTUBytes=1400']);
    assert.match(first, new RegExp(`MACAddress=${MACS[0]}[^]*DNS=10.9.0.53[^]*fd00:9::53`));
    assertLines(second, ['Name=no', 'Address=10.2.0.2/25', 'Destination=10.8.0.0/16', 'Gateway=10.2.0.1']);
    assert.equal(second.match(/Gateway=/g)?.length, 1, second);
  }

  it("cloud-init's net-convert accepts the guest configuration for networkd and ifupdown", async () => {
    chroot.write('network-config', renderConfig(FULL_VM, 'cloud-init').text);
    const convert = 'cloud-init devel net-convert --network-data network-config --kind yaml --distro debian';
    await chroot.run(`for kind in networkd eni; do ${convert} --directory $kind --output-kind $kind; done`);
    const read = (name: string) => chroot.run(`cat networkd/etc/systemd/network/*-${name}.network`);
    const first = await read('eth0');
    assertNetworkd(first, await read('no'));
    assert.doesNotMatch(first, /Destination=::\/64/);
    const eni = await chroot.run('cat eni/etc/network/interfaces.d/*');
    assertLines(eni, ['iface no inet static', 'address 10.1.0.2/24', 'gateway 10.1.0.1', 'gateway fd00:1::1']);
  });

  it('cloud-init takes the gateways of the format cloud-init-routes from its default routes', async () => {
    chroot.write('routes', renderConfig(FULL_VM, 'cloud-init-routes').text);
    const convert = 'cloud-init devel net-convert --network-data routes --kind yaml --distro debian';
    await chroot.run(`${convert} --directory routed --output-kind networkd`);

    const read = (name: string) => chroot.run(`cat routed/etc/systemd/network/*-${name}.network`);
    const first = await read('eth0');
    assertNetworkd(first, await read('no'));
    assertLines(first, ['Destination=0.0.0.0/0']);
  });

  it('cloud-init and netplan make a VLAN of eth0.20 if it has the MAC of eth0', async () => {
    const nics = [
      { name: 'eth0', mac: MACS[0], addresses: [address('10.1.0.2', 24)] },
      { name: 'eth0.20', mac: MACS[0], addresses: [address('10.2.0.2', 24)] },
    ];
    const vm = { ...simpleVm(null), nics };

    chroot.write('vlan-config', renderConfig(vm, 'cloud-init').text);
    const convert = 'cloud-init devel net-convert --network-data vlan-config --kind yaml --distro debian';
    await chroot.run(`${convert} --directory vlan-eni --output-kind eni`);
    const eni = await chroot.run('cat vlan-eni/etc/network/interfaces.d/*');
    assertLines(eni, ['iface eth0.20 inet static', 'address 10.2.0.2/24', 'vlan-raw-device eth0']);

    chroot.write('vlan.yaml', renderConfig(vm, 'netplan').text);
    await chroot.run('install -D -m 600 vlan.yaml vlan/etc/netplan/ippool.yaml');
    assert.equal(await chroot.run('netplan generate --root-dir /tmp/vlan 2>&1'), '');
    const files = await chroot.run('cat vlan/run/systemd/network/*');
    assertLines(files, ['Kind=vlan', 'Id=20', 'VLAN=eth0.20', 'Address=10.2.0.2/24']);
  });

  it('cloud-init reads host names such as "no" and "4711" from the generated meta-data as strings', async () => {
    const names = ['ignore', '4711', '12h', 'no', '1.5', '0x10', '2026-01-01'];
    for (const name of names) {
      chroot.write(`${name}-meta-data`, renderConfig(simpleVm(name), 'meta-data').text);
      for (const file of ['user-data', 'vendor-data']) chroot.write(`${name}-${file}`, '');
    }
    const script = `import json, sys; from cloudinit.util import read_seeded
print(json.dumps([read_seeded("file:///tmp/" + name + "-")[0] for name in sys.argv[1:]]))`;
    const read: unknown = JSON.parse(await chroot.run(`python3 -c '${script}' ${names.join(' ')}`));
    assert.deepEqual(
      read,
      names.map((name) => ({ 'instance-id': '4711', 'local-hostname': name })),
    );
  });

  it('netplan generates the same addresses and routes from the guest configuration, without a warning', async () => {
    chroot.write('ippool.yaml', renderConfig(FULL_VM, 'netplan').text);
    await chroot.run('install -D -m 600 ippool.yaml root/etc/netplan/ippool.yaml');
    assert.equal(await chroot.run('netplan generate --root-dir /tmp/root 2>&1'), '');
    const read = (name: string) => chroot.run(`cat root/run/systemd/network/*-${name}.network`);
    const first = await read('eth0');
    assertNetworkd(first, await read('no'));
    assertLines(first, ['Destination=0.0.0.0/0', 'Destination=::/0']);
  });

  it("klibc's ipconfig configures the interface from the generated kernel parameter", async () => {
    const vm = { ...FULL_VM, nics: [...simpleVm(null, 'k0').nics, FULL_VM.nics[1]!] };
    await chroot.run('ip link add k0 type bridge');
    // Only a VM with several NICs names the device.
    for (const each of [{ ...vm, hostname: '4711' }, simpleVm('no', 'other'), simpleVm('a,b:c d')]) {
      const { text } = renderConfig(each, 'kernel-ip', { nic: each.nics[0]!.name });
      await chroot.run(`ip address flush k0; /usr/lib/klibc/bin/ipconfig -t 30 ${text.trim()}`);
      assert.match(
        await chroot.run('ip -4 address show k0; ip route'),
        /inet 10\.1\.0\.2\/24[^]*default via 10\.1\.0\.1 dev k0/,
      );
      const name = each.hostname!.includes(',') ? '' : each.hostname;
      assertLines(await chroot.run('cat /run/net-k0.conf'), [
        `HOSTNAME='${name}'`,
        "IPV4DNS0='10.9.0.53'",
        "IPV4DNS1='10.9.0.54'",
      ]);
    }
    const addresses = [address('203.0.113.7', 32, { ntp_servers: ['10.9.0.123'] })];
    const { text, warnings } = renderConfig({ ...vm, nics: [{ name: 'k0', mac: null, addresses }] }, 'kernel-ip');
    await chroot.run(`ip address flush k0; /usr/lib/klibc/bin/ipconfig -t 30 ${text.trim()}`);
    assert.match(await chroot.run('ip -4 address show k0'), /inet 203\.0\.113\.7\/24/);
    assert.match(warnings.join(), /has no \/32/);
  });
});
