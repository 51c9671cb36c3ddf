// Runs docs/guides/everyday-tasks.md with two real libvirtd, agents, and dnsmasq. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { scriptOf } from '../docs/guide-script.ts';
import { followOn } from '../docs/terminal.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { macOf, nicOf, uuidOf } from './site.ts';

const SERVER = 'http://10.1.0.12:8080';
const IPPOOL = `IPPOOL_SERVER=${SERVER} ippool`;
const WEB1 = { name: 'web1', uuid: '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301', nics: nicOf(1) };
const REBUILT_WEB1 = { ...WEB1, uuid: uuidOf(2) };

describe('the everyday tasks', { skip: missingHypervisor() }, () => {
  const script = scriptOf('docs/guides/everyday-tasks.md');
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    hv1 = await Hypervisor.make('hv1');
    hv2 = await Hypervisor.make('hv2');
    await Hypervisor.connect([hv1, hv2], ['10.1.0.11/24', '10.1.0.12/24']);
    await Lan.attach(hv1, { prefix: '10.1.0' });
    await hv2.machine.start('ippool serve --host 10.1.0.12 --insecure-no-auth', 'ippool.log');
    await hv1.machine.until(`curl --silent --fail ${SERVER}/readyz`);
    const settings = '--gateway 10.1.0.1 --range 10.1.0.100-10.1.0.199 --unique-mac --domain vm.test';
    await hv2.run(`${IPPOOL} network add 10.1.0.0/24 --name lan ${settings}`);
    for (const host of [hv1, hv2]) await host.run(`${IPPOOL} setup libvirt --bridge br0 --keep-dhcp`);
    await hv1.define(WEB1);
    await hv1.run('virsh start web1');
  });
  after(() => Promise.all([hv1.stop(), hv2.stop()]));

  /** Follows the guide up to and including the command with this text. */
  async function followThrough(text: string): Promise<void> {
    const count = script.findIndex((step) => step.text.includes(text)) + 1;
    assert.ok(count > 0, `the guide has no further command with ${text}`);
    await followOn(hv2.machine, script.splice(0, count), `export IPPOOL_SERVER=${SERVER} WEB1=${WEB1.uuid}`);
  }
  const resolves = (ip: string) => hv1.machine.until(`nslookup -type=A web1.vm.test 10.1.0.11 | grep -w ${ip}`);
  const offers = (ip: string) => hv1.machine.until(`grep -rw ${ip} /var/lib/ippool-dnsmasq/*/dhcp`);
  const reservations = `${IPPOOL} reservation list --network lan`;

  it('the commands in the everyday tasks guide assign a VM to a host, after which DHCP offers the VM its address', async () => {
    assert.equal(await hv1.lease('br0', macOf(1)), '10.1.0.100');
    await followThrough('vm move db1');
    await offers('10.1.0.101');
    await hv2.machine.until(`${IPPOOL} why db1`);
  });

  it('the commands in the everyday tasks guide give a new libvirt VM the address that was chosen for it', async () => {
    await followThrough('vm set mail1');
    await hv2.define({ name: 'mail1', nics: nicXml('bridge', 'br0', '52:54:00:12:34:56') });
    await hv2.run('virsh start mail1');
    assert.equal(await hv2.lease('br0', '52:54:00:12:34:56'), '10.1.0.120');
    await hv2.run('virsh destroy mail1');
  });

  it('the commands in the everyday tasks guide give a VM a new address, and keep the old one reserved', async () => {
    await followThrough('--replace');
    await resolves('10.1.0.150');
    // The agent serves a name as soon as it hears of it, and an address only after it has asked for the VM.
    await offers('10.1.0.150');
    assert.match(await hv2.run(reservations), /10\.1\.0\.100 /);
    assert.equal(await hv1.lease('br0', macOf(1)), '10.1.0.150');
  });

  it('the commands in the everyday tasks guide bring back a deleted VM with its address', async () => {
    await followThrough('vm restore');
    await resolves('10.1.0.150');
    assert.equal(await hv1.lease('br0', macOf(1)), '10.1.0.150');
  });

  it('the command in the everyday tasks guide lets a VM keep its name and address through every rebuild', async () => {
    const deleteGuest = () => hv1.run('virsh destroy web1; virsh undefine web1');
    const createGuest = async (domain: typeof WEB1) => {
      await hv1.define(domain);
      await hv1.run('virsh start web1');
      assert.equal(await hv1.lease('br0', macOf(1)), '10.1.0.150');
      await resolves('10.1.0.150');
    };

    await deleteGuest();
    await hv2.machine.until(`${IPPOOL} address 10.1.0.150 --json | grep '"state": "free"'`);
    await followThrough('--hostname web1');
    await createGuest({ ...WEB1, uuid: uuidOf(1) });

    await deleteGuest();
    await createGuest(REBUILT_WEB1);
  });

  it('after a subnet is enlarged as in the everyday tasks guide, the added range stays reserved until every host has the new netmask', async () => {
    await followThrough('network resize');
    for (const [index, host] of [hv1, hv2].entries()) {
      assert.match(await hv2.run(reservations), /10\.1\.1\.0-/);
      const ip = `10.1.0.${11 + index}`;
      await host.machine.until('grep 255.255.254.0 /var/lib/ippool-dnsmasq/*/ippool.conf');
      await host.run(
        `ip address add ${ip}/23 dev br0; ip address del ${ip}/24 dev br0; systemctl restart ippool-dnsmasq@br0`,
      );
    }
    await hv2.machine.until(`${reservations} > reserved && grep 10.1.0.255 reserved && ! grep 10.1.1.0- reserved`);
  });

  it("the commands in the everyday tasks guide start a dead hypervisor's VM on the other hypervisor", async () => {
    await hv1.run('ip link set eth0 down; virsh destroy web1');
    // This saves waiting until the host counts as offline.
    script[0].text += ' --force';
    await followThrough('vm move --from');
    await hv2.define(REBUILT_WEB1);
    await hv2.run('virsh start web1');
    assert.equal(await hv2.lease('br0', macOf(1)), '10.1.0.150');
    assert.deepEqual(script, []);
  });
});
