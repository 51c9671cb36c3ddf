// What a host in a container cannot show: AppArmor's denials, and lost writes. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { mac } from '../../libvirt/checks.ts';
import { INSTALL_WRAPPER, WRITE_SETTINGS } from '../../docs/pasted-blocks.ts';
import { sharedPackage } from '../../package/shared.ts';
import { shellBlocks } from '../../support/page.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { complaints, define, failure, lease, scriptBelow } from '../libvirt.ts';
import { EMULATED_LIMIT_MS, EmulatedHost, missingEmulatedHost } from './emulated-host.ts';

const ALLOW_DNSMASQ = scriptBelow('AppArmor', 'docs/reference/dnsmasq.md');
const [BRIDGE, [SERVE], [DNSMASQ, , ALLOCATE]] = shellBlocks('docs/guides/dhcp-dns.md', '## Boot a VM', 'shell');
const [[, SETUP]] = shellBlocks('docs/start/first-vm.md', '## 1. Set up the host', 'shell');

/** For the next hour, only what a program syncs reaches the disk. With an interval of 0, the kernel would still write files back. */
const STOP_WRITEBACK = `sysctl vm.dirty_writeback_centisecs=360000 vm.dirty_expire_centisecs=360000
  mount -o remount,commit=3600 /; sync`;

if (IS_FULL_SIZE) describe('a Debian 13 with its own kernel', { skip: missingEmulatedHost() }, testOnOwnKernel);

function testOnOwnKernel(): void {
  let host: EmulatedHost;
  before(async () => {
    host = await EmulatedHost.make({ 'ippool.deb': await sharedPackage() });
    await host.run('dpkg --no-triggers --install /srv/ippool.deb');
    assert.equal(await newDenials(), '');
  });
  after(() => host?.stop());

  /** What AppArmor has refused since the last call. A profile in complain mode would log ALLOWED. */
  const newDenials = () => host.run(`dmesg --read-clear | grep -E 'apparmor="(DENIED|ALLOWED)"' || true`);
  afterEach(async () => assert.equal(await newDenials(), ''));

  async function addresses(): Promise<Record<string, string>> {
    const allocations = JSON.parse(await host.run('ippool list --json'));
    return Object.fromEntries(allocations.map(({ hostname, ip }) => [hostname, ip]));
  }

  const allocationIds = () => host.run(`curl -fsS http://127.0.0.1:8080/api/v1/allocations | jq -er '.[].id'`);

  async function assertEnforced(...pidFiles: string[]): Promise<void> {
    for (const file of pidFiles) {
      assert.match(await host.run(`cat /proc/$(cat ${file})/attr/current`), / \(enforce\)$/m, file);
    }
  }

  it("AppArmor keeps a dnsmasq without setup from ippool's folder, until the manual's rules are added", async () => {
    await host.run(`${BRIDGE.join('\n')}; systemd-run --unit trial ${SERVE}`);
    await host.until('ippool status', EMULATED_LIMIT_MS);
    assert.match(await failure(host, DNSMASQ), /Permission denied/);
    assert.match(await newDenials(), /ippool\.conf/);

    await host.run([ALLOW_DNSMASQ, DNSMASQ, ALLOCATE.replace(/--mac .*/, `--mac ${mac(9)}`)].join('\n'));
    assert.equal(await lease(host, 9, 'br0'), '10.88.0.2');
    await assertEnforced('/var/lib/ippool-dnsmasq/pid');

    // Setup must not profit from these rules.
    await host.run(`systemctl stop trial; kill $(cat /var/lib/ippool-dnsmasq/pid); ip link delete br0
      rm -r /var/lib/ippool /var/lib/ippool-dnsmasq /etc/apparmor.d/local/usr.sbin.dnsmasq
      apparmor_parser --replace /etc/apparmor.d/usr.sbin.dnsmasq`);
  });

  it('a guest starts through the shipped wrapper, and keeps its address until it is undefined', async () => {
    await host.run(
      `systemctl start ippool; cd /usr/lib/ippool\n${WRITE_SETTINGS}${INSTALL_WRAPPER}virsh net-start default`,
    );
    await define(host, 8, 'network', 'default');

    await host.run('virsh start --paused vm8');
    await assertEnforced('/run/libvirtd.pid', '/run/libvirt/qemu/vm8.pid');
    assert.deepEqual(await addresses(), { vm8: '172.16.0.2' });
    await host.run('ls /var/lib/ippool-vm-hook/*/*/*,172.16.0.2,*.json');

    await host.run('virsh managedsave vm8; virsh start vm8; virsh destroy vm8');
    assert.deepEqual(await addresses(), { vm8: '172.16.0.2' });

    await define(host, 7, 'network', 'default');
    await host.run('virsh dumpxml vm7 > vm7.xml; virsh undefine vm7; virsh undefine vm8');
    await host.run('virsh create --paused vm7.xml; virsh destroy vm7');
    assert.deepEqual(await addresses(), {});
    await define(host, 8, 'network', 'default');
  });

  it('as the manual says, libvirt may not run the script from /usr/local/bin or /usr/lib/ippool', async () => {
    const script = '/etc/libvirt/hooks/vm-hook.sh';
    await host.run(`mv ${script} /usr/local/bin`);
    for (const folder of ['/usr/local/bin', '/usr/lib/ippool/config']) {
      assert.match(await failure(host, `ln -sf ${folder}/vm-hook.sh ${script}; virsh start vm8`), /Permission denied/);
      assert.ok((await newDenials()).includes(`name="${folder}/vm-hook.sh"`));
    }
    await host.run(
      `mv /usr/local/bin/vm-hook.sh ${script}; virsh undefine vm8; virsh net-destroy default; systemctl stop ippool`,
    );
  });

  it('setup libvirt replaces the wrapper, and a guest on its NAT network gets its address by DHCP', async () => {
    assert.match(await host.run(SETUP), /Move \/etc\/libvirt\/hooks\/qemu to/);
    await define(host, 1, 'network', 'ippool');
    await host.run('virsh start --paused vm1');

    assert.equal(await lease(host, 1, await natBridge()), '10.20.0.2');
    await assertEnforced('/run/libvirt/network/ippool.pid');
  });

  async function natBridge(): Promise<string> {
    return /^Bridge: +(\S+)/m.exec(await host.run('virsh net-info ippool'))![1];
  }

  it('after a power cut that loses writes just after a new VM has started, every VM comes back with its address', async () => {
    for (const number of [2, 3]) await define(host, number, 'network', 'ippool');
    await host.run(`virsh autostart vm1; ${STOP_WRITEBACK}; echo unsynced > canary; virsh start --paused vm2`);
    const acknowledged = await allocationIds();
    assert.equal(await newDenials(), '');
    await host.cutPower();

    await host.boot();
    await host.run('test ! -s canary');
    // The agent would bring back a lost address, but under another ID.
    assert.deepEqual(await allocationIds(), acknowledged);
    // vm3 starts first, so it would get the address of vm2 if that were lost.
    await host.run('virsh suspend vm1; virsh start --paused vm3; virsh start --paused vm2');

    const expected = { vm1: '10.20.0.2', vm2: '10.20.0.3', vm3: '10.20.0.4' };
    assert.deepEqual(await addresses(), expected);
    const bridge = await natBridge();
    for (const number of [1, 2, 3]) assert.equal(await lease(host, number, bridge), expected[`vm${number}`]);
  });

  it('a guest on a plain bridge gets its address by DHCP, and doctor finds no fault', async () => {
    await host.run(`ip link add br0 up address 02:00:00:00:00:01 type bridge; ip address add 10.1.0.11/24 dev br0
      ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.11 --keep-dhcp`);
    await define(host, 4, 'bridge', 'br0');
    await host.run('virsh start --paused vm4');

    assert.equal(await lease(host, 4, 'br0'), '10.1.0.100');
    await assertEnforced('/var/lib/ippool-dnsmasq/bridge-br0/pid');
    assert.equal(await complaints(host), '');
  });
}
