// Follows docs/guides/move-a-site.md with real guests and another DHCP server. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { pageText } from '../support/page.ts';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { domainOf, macOf, refusal, SERVER, Site, uuidOf } from './site.ts';

const GUIDE = pageText('docs/guides/move-a-site.md');
const OLD_SERVER = '10.50.0.1';
const HV1 = '10.50.0.11';
const HV2 = '10.50.0.12';
/** web1 uses DHCP, db1 has a static address, and build1 is stopped and missing from the sheet. */
const WEB = '10.50.0.100';
const DB = '10.50.0.20';
const BUILD = '10.50.0.102';
const STRANGER = '10.50.0.103';

const blocksOf = (language: string) =>
  [...GUIDE.matchAll(new RegExp(`^\`\`\`${language}.*\n([^]*?)\n\`\`\`$`, 'gm'))].map(([, block = '']) => block);

/** Lines of shell that connect a machine to br0. */
const device = (name: string, ip: string) => `ip netns add ${name}
  ip link add ${name} type veth peer name eth0 netns ${name}; ip link set ${name} master br0 up
  ip -n ${name} address add ${ip}/24 dev eth0; ip -n ${name} link set eth0 up`;

const START_OLD_SERVER = `ip netns exec router dnsmasq --conf-file=/dev/null --port=0 --no-ping --user=root --pid-file=/run/old.pid \\
  --dhcp-authoritative --dhcp-sequential-ip --dhcp-range=10.50.0.100,10.50.0.199 --dhcp-leasefile=$PWD/dnsmasq.leases`;

/** Makes the guest with the MAC of db1 configure its own address, and run no DHCP client. */
const STATIC_GUEST = `cd /var/lib/guest/initrd
  sed -i '/^udhcpc/i ip link show eth0 | grep -q ${macOf(2)} && ip address add ${DB}/24 dev eth0 && wait' init
  find . | busybox cpio -o -H newc > ../initrd.cpio`;

describe('a site that moves to ippool', { skip: missingHypervisor() }, () => {
  const blocks = blocksOf('shell');
  let site: Site;
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    site = await Site.makeEmpty();
    ({ hv1, hv2 } = site);
    for (const host of site.hosts) await host.run(STATIC_GUEST);
    await hv1.run(
      `${device('router', OLD_SERVER)}; ${device('stranger', STRANGER)}; ${START_OLD_SERVER} --dhcp-host=${macOf(3)},${BUILD}`,
    );
    await hv1.defineGuest({ ...domainOf(1), name: 'web1' });
    await hv2.defineGuest({ ...domainOf(2), name: 'db1' });
    await hv1.define({ ...domainOf(3), name: 'build1' });
    await Promise.all([hv1.run('virsh start web1'), hv2.run('virsh start db1'), site.serve()]);
    // hv2 does not talk to db1, so only a sweep can find that guest.
    for (const ip of [WEB, DB]) await hv1.ping(ip);
    assert.equal(await hv1.lease('br0', macOf(3)), BUILD);
    await hv1.machine.until(`grep ${BUILD} dnsmasq.leases`);
    hv2.write('dnsmasq.leases', await hv1.run('cat dnsmasq.leases'));
    hv1.write('vms.csv', blocksOf('csv')[0]);
  });
  after(() => site.stop());

  async function runBlock(host: Hypervisor, block = assert.fail('the guide has no further block')): Promise<string> {
    const output = await host.run(`export IPPOOL_SERVER=${SERVER}\n${block}`);
    for (const [, line] of block.matchAll(/^# > (.*)/gm)) assert.ok(output.includes(line), output);
    return output;
  }

  function runOnEachHost(): Promise<string[]> {
    const block = blocks.shift();
    return Promise.all(site.hosts.map((host) => runBlock(host, block)));
  }

  /** Makes web1 renew its lease, without losing its address for a moment. Resolves with the server that has confirmed it. */
  async function renew(): Promise<string | undefined> {
    const { length } = await hv1.inGuest(WEB, 'cat /dhcp.log; kill -USR1 $(pidof udhcpc)');
    await hv1.machine.until(`exec 3<>/dev/tcp/${WEB}/23; echo 'tail -c +${length + 1} /dhcp.log' >&3; grep event <&3`);
    const log = (await hv1.inGuest(WEB, 'cat /dhcp.log')).slice(length);
    assert.doesNotMatch(log, /deconfig|nak|discover/i);
    return new RegExp(`event renew ip=${WEB} server=(\\S+) router=${OLD_SERVER} `).exec(log)?.[1];
  }

  async function assertKept(): Promise<void> {
    for (const [index, [name, ip]] of Object.entries({ web1: WEB, db1: DB, build1: BUILD }).entries()) {
      assert.deepEqual(await site.addressesOf(index + 1), [ip]);
      for (const server of [HV1, HV2]) {
        await hv1.machine.until(`nslookup -type=A ${name}.vm.example.com ${server} | grep -w ${ip}`);
      }
    }
    for (const ip of [WEB, DB]) await hv1.ping(ip);
  }

  it('the dry run in the guide to moving a site to ippool lists the current address of every VM, and allocates nothing', async () => {
    await runBlock(hv1, blocks.shift());
    const [first, second] = await runOnEachHost();
    assert.equal(first.split('\n\n')[0], blocksOf('text')[0]);
    assert.match(second, new RegExp(`db1 +${macOf(2)} +${DB} +ippool, neighbor +-`));
    assert.deepEqual(await site.addressesOf(3), []);
  });

  it('when a site moves to ippool and turns off its old DHCP server, running guests renew their DHCP leases and keep their addresses', async () => {
    const block = blocks.shift();
    for (const host of site.hosts.toReversed()) await runBlock(host, block);
    await site.settledOn(1, 'hv1');
    await site.settledOn(2, 'hv2');
    await runOnEachHost();
    await site.until('hosts', 'all(.in_step)');
    await hv1.run('kill $(cat /run/old.pid)');
    assert.equal(await renew(), HV1);
    await assertKept();
  });

  it('after a site has moved to ippool, its VMs keep their original addresses when they are restarted', async () => {
    await hv1.run('virsh destroy web1; virsh start web1; virsh start build1');
    await hv2.run('virsh destroy db1; virsh start db1');
    assert.equal(await hv1.lease('br0', macOf(3)), BUILD);
    await assertKept();
  });

  it("importing a site's original spreadsheet again does not change the address or the host of a VM that has migrated since the first import", async () => {
    const migrate = (name: string, to: string) =>
      `virsh migrate --live --persistent --undefinesource ${name} qemu+tcp://${to}/system tcp://${to}`;
    await hv1.run(migrate('web1', HV2));
    await hv2.run(migrate('db1', HV1));
    await site.settledOn(1, 'hv2');
    await site.settledOn(2, 'hv1');
    assert.match(await site.ippool('import vms.csv --map Owner=label:owner'), /2 already there/);
    await hv1.machine.until(`! grep -r ${macOf(1)} /var/lib/ippool-dnsmasq/bridge-br0/dhcp`);
    await assertKept();
    assert.equal(await renew(), HV2);
    const [{ labels, host, linked_uuid }] = JSON.parse(await site.ippool('list --vm web1 --json'));
    assert.deepEqual([labels.owner, host, linked_uuid], ['shop', 'hv2', uuidOf(1)]);
  });

  it('after a site has moved to ippool, new VMs get every free address, but not an address that an unregistered device is using', async () => {
    for (const number of [4, 5, 6, 7]) await hv1.define(domainOf(number));
    await hv1.run('for name in vm4 vm5 vm6; do virsh start --paused $name; done');
    const addresses = await Promise.all([4, 5, 6].map((number) => site.addressesOf(number)));
    assert.deepEqual(addresses.flat().sort(), ['10.50.0.101', '10.50.0.104', '10.50.0.105']);
    assert.match(await refusal(hv1, 'virsh start vm7'), /exhausted|no free|is full/i);
  });

  it('a site that has moved to ippool can switch back to its old DHCP server, and running guests keep their addresses', async () => {
    await runBlock(hv1, blocks.shift());
    await hv1.run(`rm dnsmasq.leases; ${START_OLD_SERVER} --dhcp-hostsfile=$PWD/vms.hosts`);
    await runOnEachHost();
    assert.deepEqual(blocks, []);
    assert.equal(await renew(), OLD_SERVER);
    assert.deepEqual([await hv1.lease('br0', macOf(6))], await site.addressesOf(6));
    assert.deepEqual(await site.addressesOf(1), [WEB]);
  });
});
