// Joins hosts to a service with its own CA. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { assertFails, makeNode, reconciled } from '../proxmox/node.ts';
import { domainOf, macOf } from './site.ts';
import { folderOf, missingUpgrade } from './upgrade.ts';

const FILES = 'find /etc/ippool /etc/systemd/system -type f -exec cksum {} + 2>/dev/null | sort';

describe('ippool setup --join', { skip: missingUpgrade() }, () => {
  /** It also runs the service. */
  let pve1: Hypervisor;
  let hv2: Hypervisor;
  let line: string;
  const admin = async (words: string) =>
    (
      await pve1.run(
        `IPPOOL_TOKEN=$(cat token) ippool ${words} --server https://127.0.0.1:8080 --cacert data/tls/ca.pem`,
      )
    ).trim();
  async function serve(): Promise<void> {
    await pve1.machine.start(
      `sh -c 'echo $$ > pid; exec ippool serve --host 0.0.0.0 --data data --tls-auto'`,
      'service.log',
    );
    await pve1.machine.until('curl --silent --fail --cacert data/tls/ca.pem https://127.0.0.1:8080/readyz');
  }

  before(async () => {
    pve1 = await makeNode('pve1');
    hv2 = await Hypervisor.make('hv2');
    await Hypervisor.connect([pve1, hv2], ['10.50.0.11/24', '10.50.0.12/24']);
    await pve1.run('ippool token create root --role admin --db data --quiet > token');
    await serve();
    await admin('network add 10.50.0.0/24 --name lan --gateway 10.50.0.1 --range 10.50.0.100-10.50.0.199');
    await hv2.define(domainOf(1));
    // The domain has no system, so a namespace answers in its place. hv2 has never talked to it.
    await hv2.run(`virsh start vm1; ip netns add guest
      ip link add guest up master br0 type veth peer name eth0 address ${macOf(1)} netns guest
      ip -n guest link set eth0 up; ip -n guest address add 10.50.0.20/24 dev eth0`);
    hv2.write('leases', `0 ${macOf(9)} 10.50.0.100 * *\n`);
    line = `${await admin('host add hv2 --network lan')} --leases leases`;
  });
  after(() => Promise.all([pve1.stop(), hv2.stop()]));

  it('setup --join changes no file in a dry run, or if the join secret was issued for a different network', async () => {
    const files = await hv2.run(FILES);
    assert.match(await hv2.run(`${line} --dry-run --no-sweep`), /vm1 .*nothing found/);
    assert.match(
      await hv2.run(`${line} --dry-run`),
      /Join https:\/\/10\.50\.0\.11:8080 as hv2[^]*Allocate 10\.50\.0\.20 to vm1/,
    );
    await assertFails(hv2, `${line} --vrf red`, /is for 10\.50\.0\.0\/24, not for any subnet of the bridge br0/);
    await assertFails(hv2, line.replaceAll(/--(?:bridge|leases) \w+/g, ''), /which the libvirt network ippool needs/);
    assert.equal(await hv2.run(FILES), files);
  });

  it('a failed setup --join can be repeated on the same host, but its join secret is refused on any other host', async () => {
    await assertFails(hv2, `mkdir -p /etc/ippool/.agent.token.tmp; ${line}`, /repeat the command/);
    await assertFails(pve1, line.replace('libvirt', 'proxmox'), /has already been used/);
    await hv2.run(`rmdir /etc/ippool/.agent.token.tmp; ${line}; ip link delete guest`);
    assert.equal(await hv2.lease('br0', macOf(1)), '10.50.0.20');
    assert.deepEqual(
      JSON.parse(await admin('token list --json')).map(({ name }) => name),
      ['root', 'hv2'],
    );
    assert.match(await hv2.run(line), /^Nothing to do/m);
  });

  it("after the service's CA is lost and recreated, a host's old join command is refused, and a new one works", async () => {
    await pve1.run('kill $(cat pid)');
    await pve1.machine.until('! kill -0 $(cat pid)');
    await pve1.run('rm -r data/tls');
    await serve();
    await assertFails(hv2, line, /the join secret was not sent.*another fingerprint/);
    const again = await admin('host add hv2');
    assert.match(again, /^ippool setup libvirt --join /);
    await hv2.run(again);
    await hv2.define(domainOf(2));
    await hv2.run('virsh start vm2');
    assert.deepEqual(
      [await hv2.lease('br0', macOf(1)), await hv2.lease('br0', macOf(2))],
      ['10.50.0.20', '10.50.0.101'],
    );
  });

  it('if setup libvirt --join fails halfway through adding a second network to a host, new VMs keep starting there, and a retry succeeds', async () => {
    const dhcp = `<dhcp><range start="10.60.0.100" end="10.60.0.199"/><host mac="${macOf(8)}" ip="10.60.0.100"/></dhcp>`;
    hv2.write(
      'nat.xml',
      `<network><name>nat</name><forward/><ip address="10.60.0.1" prefix="24">${dhcp}</ip></network>`,
    );
    await hv2.run('virsh net-define nat.xml');
    const adopt = 'ippool setup libvirt --adopt nat --join';
    const refusal = await hv2.run(`${adopt} ${await admin('host add hv2 --quiet')} 2>&1 || true`);
    const creation = 'network add 10.60.0.0/24 --vrf host-hv2 --gateway 10.60.0.1 --range 10.60.0.100-10.60.0.199';
    assert.ok(refusal.includes(creation), refusal);
    await admin(creation);
    const again = `${adopt} ${await admin('host add hv2 --network lan,10.60.0.0/24 --quiet')}`;

    await assertFails(hv2, `mkdir /etc/ippool/.setup.json.tmp; ${again}`, /repeat the command/);
    await hv2.define(domainOf(4));
    await hv2.run(`virsh start vm4; rmdir /etc/ippool/.setup.json.tmp; ${again}`);
    await hv2.define({ name: 'vm5', nics: nicXml('network', 'nat', macOf(5)) });
    await hv2.run('virsh net-start nat || true; virsh start vm5');
    assert.match(await admin('list --network 10.60.0.0/24 --vrf host-hv2'), /10\.60\.0\.101/);
    await hv2.run('virsh destroy vm5');
  });

  it('setup proxmox --join-file copies the port filter and DHCP settings from the hosts that already serve the network', async () => {
    await hv2.run('ippool setup libvirt --bridge br0 --keep-dhcp --filter enforce --force');
    const settings = { filter: 'enforce', keep_dhcp: false, all_guests: true };
    const report = { bindings: [{ networks: ['lan'] }], settings: [{ binding: 0, ...settings }] };
    await pve1.run(
      `curl --fail --cacert data/tls/ca.pem --oauth2-bearer $(cat token) -X PUT --json '${JSON.stringify(report)}' https://127.0.0.1:8080/api/v1/hosts/pve2`,
    );
    await admin('host add pve1 --network lan --quiet > secret');
    await pve1.run(`qm create 100 --name web --net0 virtio=${macOf(3)},bridge=br0 --ipconfig0 ip=10.50.0.30/24`);
    assert.match(
      await pve1.run('ippool setup proxmox --bridge br0 --join-file secret'),
      /Allocate 10\.50\.0\.30 to web[^]*this host uses --all-guests --keep-dhcp --filter enforce/,
    );
    const { status, networks } = JSON.parse(await admin('host show pve1 --json'));
    assert.deepEqual([status, networks[0].settings], ['online', { ...settings, keep_dhcp: true }]);
    await pve1.run(`pct create 200 --net0 name=eth0,bridge=br0,hwaddr=${macOf(6)},ip=dhcp,type=veth; pct start 200`);
    await reconciled(pve1);
    assert.match((await pve1.lease('br0', macOf(6))) ?? '', /^10\.50\.0\.1\d\d$/);
  });

  it('undoing setup --join leaves no file behind', async () => {
    await hv2.run('ippool setup libvirt --undo --force');
    assert.equal(await hv2.run('ls -A /etc/ippool'), '');
  });

  it('a hypervisor with the previous release can join a network of a service that runs the current version', async () => {
    await admin('host declare-dead hv2 --force');
    await admin('network update lan --range 10.50.0.12-10.50.0.20,10.50.0.30,10.50.0.100-10.50.0.199');
    await hv2.install(folderOf('previous'));
    await hv2.define(domainOf(7));
    hv2.write('leases', `0 ${macOf(7)} 10.50.0.70 * *\n`);
    assert.match(
      await hv2.run(`${await admin('host add hv2 --network lan')} --leases leases`),
      /Exclude this host's own address[^]*Allocate 10\.50\.0\.70 to vm7[^]*Revoke the join secret/,
    );
  });
});
