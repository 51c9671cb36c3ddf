// Runs the commands of docs/guides/proxmox.md on a replayed node, with real dnsmasq and udhcpc. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { brokenLinks } from '../libvirt/checks.ts';
import { pageText } from '../support/page.ts';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { guideBlocks, runBlock } from './guide.ts';
import { assertFails, create, HOOK, macOf, makeNode, reconciled } from './node.ts';

const SETUP = 'ippool setup proxmox --bridge vmbr0 --range 10.1.0.100-10.1.0.199';
const FILES = 'find /etc/ippool /etc/systemd/system /var/lib/vz -type f -exec cksum {} + 2>/dev/null | sort';

describe('a Proxmox node', { skip: missingHypervisor() }, () => {
  // shared-lan.integration.test.ts runs the blocks for a cluster.
  const blocks = guideBlocks().filter((block) => !block.startsWith('# on'));
  let node: Hypervisor;
  before(async () => {
    node = await makeNode('pve1', undefined, ['virsh']);
    await node.run(`ip link add vmbr0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev vmbr0
      ip link add vmbr0v20 up address 02:00:00:00:01:20 type bridge; ip address add 10.20.0.11/24 dev vmbr0v20
      ip route add default via 10.1.0.1
      qm create 100 --name web1 --net0 virtio=${macOf(100)},bridge=vmbr0,firewall=1`);
    const lan = await Lan.attach(node, { prefix: '10.1.0', bridge: 'vmbr0' });
    await lan.stopDhcp();
    await lan.startDhcp('--domain=lan');
  });
  after(() => node.stop());

  const runNextBlock = () => runBlock(node, blocks.shift() ?? assert.fail('the guide has no further block'));
  const faults = () => brokenLinks(node, 'Proxmox');

  it('setup proxmox changes nothing in a dry run or for bad input', async () => {
    const files = await node.run(FILES);
    assert.match(await node.run(`${SETUP} --dry-run`), /Install \/var\/lib\/vz\/snippets\/ippool/);
    await assertFails(node, 'ippool setup proxmox', /--bridge is missing/);
    await assertFails(node, 'ippool setup proxmox --bridge vmbr0.20', /must be vmbr0v20/);
    await assertFails(node, `${SETUP} --host other`, /--host must be pve1/);
    await assertFails(node, `umount /etc/pve; ${SETUP}`, /Cannot read the VMs in \/etc\/pve/);
    assert.equal(await node.run(`mount --bind pve /etc/pve; ${FILES}`), files);
  });

  it("setup proxmox names a program that uses one of dnsmasq's ports, before it changes anything", async () => {
    const files = await node.run(FILES);
    const other = (flags: string) =>
      node.run(`dnsmasq --conf-file=/dev/null --leasefile-ro --pid-file=/run/other.pid ${flags}`);
    const stop = () => node.run('pid=$(cat /run/other.pid); kill $pid; while kill -0 $pid; do sleep 0.1; done');
    await other('');
    await assertFails(node, SETUP, /dnsmasq \(PID \d+.*\) has port 53 \(DNS\) on vmbr0, .* except-interface=vmbr0/);
    await stop();
    await other('--port=0 --dhcp-range=10.20.0.20,10.20.0.30');
    assert.match(await node.run(`${SETUP} --dry-run`), /has port 67/);
    await stop();
    await other('--bind-dynamic --except-interface=vmbr0 --dhcp-range=10.20.0.20,10.20.0.30');
    assert.doesNotMatch(await node.run(`${SETUP} --dry-run`), /has port/);
    await stop();
    // The sockets of a libvirt network's dnsmasq, and of systemd-resolved.
    await other('--bind-dynamic --interface=vmbr0v20 --listen-address=127.0.0.53 --dhcp-range=10.20.0.20,10.20.0.30');
    assert.doesNotMatch(await node.run(`${SETUP} --dry-run`), /has port/);
    await stop();
    assert.equal(await node.run(FILES), files);
  });

  it("a Proxmox node answers a VM's first DISCOVER, and resolves its name", async () => {
    await runNextBlock();
    assert.equal(await node.lease('vmbr0', macOf(100)), '10.1.0.100');
    assert.deepEqual(await node.resolve('10.1.0.11', 'web1.vm.example.com'), ['10.1.0.100']);
    assert.match(await node.run('ippool setup proxmox'), /^Nothing to do/);
    assert.deepEqual(await faults(), []);
    await assertFails(node, 'ippool setup libvirt', /has been set up for proxmox/);
  });

  it("the scripting example in the Proxmox guide prints a VM's address as JSON", async () => {
    await runNextBlock();
    node.write('program', /<<-END\n(.*)/.exec(pageText('docs/guides/proxmox.md'))?.[1] ?? '');
    assert.deepEqual(JSON.parse(await node.run('sh -c "$(cat program)" 100')), { ip: '10.1.0.100' });
    await runNextBlock();
  });

  it("a Proxmox NIC with a VLAN tag gets an address from that VLAN's network, and a NIC in a VLAN that ippool does not serve gets none", async () => {
    await runNextBlock();
    await node.run(`${create(120, 'bridge=vmbr0,tag=20')} --net1 e1000=${macOf(120, 1)},bridge=vmbr0,tag=30`);
    assert.equal(await node.run('qm start 120'), 'ippool: VM 120 has 10.20.0.100\n');
    assert.equal(await node.lease('vmbr0v20', macOf(120)), '10.20.0.100');
    await node.run('qm stop 120');
  });

  it("the Proxmox hookscript writes a VM's address into ipconfig0, and refuses to start a clone that has inherited that address", async () => {
    await runNextBlock();
    assert.match(await node.run('qm config 101'), /^nameserver: 10\.1\.0\.11$/m);
    assert.match(await node.run('qm config 101'), /^searchdomain: vm\.example\.com lan$/m);
    assert.doesNotMatch(await node.run(`${HOOK} 101 ipconfig 2>&1`), /warning/);
    assert.deepEqual(await node.resolve('10.1.0.11', 'db1.vm.example.com'), ['10.1.0.101']);
    assert.match(await node.run(`${HOOK} 101 show`), /^VM_NIC0_IP='?10\.1\.0\.101/m);
    await assertFails(node, 'qm clone 101 102; qm start 102', /ipconfig0 sets 10\.1\.0\.101, .* 102 ipconfig/);
    assert.match(await node.run(`${HOOK} 102 ipconfig; qm start 102; qm stop 102`), /has 10\.1\.0\.102/);
  });

  it("when the Proxmox hookscript writes an address into ipconfig0, it warns that ipconfig0 cannot carry the network's MTU", async () => {
    await node.run(`ippool network update 10.20.0.0/24 --mtu 1400
      sed "s/--header 'X-Hook-Version: 2'//" ${HOOK} > older-hook`);
    assert.match(await node.run(`${HOOK} 120 ipconfig 2>&1 >/dev/null`), /^ippool: warning: .* the MTU$/m);
    assert.match(await node.run('qm config 120'), /^ipconfig\d: ip=10\.20\.0\.100\//m);
    await assertFails(node, 'sh older-hook 120 ipconfig', /hookscript is too old/);
    await node.run('qm set 120 --delete ipconfig0');
  });

  it('the Proxmox hookscript allocates no address for templates or for containers without IP settings, and explains invalid calls', async () => {
    // The agent reports what it has seen every 30 seconds.
    const allocations = async () =>
      JSON.parse(await node.run('ippool list --json')).map(({ last_seen: _, ...allocation }) => allocation);
    const former = await allocations();
    await node.run(`echo 'net0: name=eth0,bridge=vmbr0,hwaddr=${macOf(200)}' > /etc/pve/lxc/200.conf
      ${create(900)} --template 1; ${HOOK} 200 pre-start; ${HOOK} 900 pre-start`);
    await assertFails(node, `${HOOK} 900 ipconfig`, /is a template/);
    await assertFails(node, `${HOOK} 555 show`, /no VM "555"/);
    await assertFails(node, `${HOOK} web1 show`, /usage/);
    assert.deepEqual(await allocations(), former);
  });

  it('"ippool doctor" reports a Proxmox node\'s non-executable hookscript and stopped dnsmasq, and "setup proxmox" repairs both', async () => {
    await node.run(`chmod -x ${HOOK}; chmod 555 cluster/nodes; systemctl stop ippool-dnsmasq@vmbr0`);
    await reconciled(node);
    assert.deepEqual(
      (await faults()).map((text) => text.split(':')[0]),
      ['Proxmox', 'Hooks', 'Agent', 'systemd', 'dnsmasq'],
    );
    assert.match((await node.machine.run('ippool status --check')).stdout, /^error hooks: .*not executable/m);
    await node.run('chmod 755 cluster/nodes; ippool setup proxmox; qm set 102 --delete hookscript');
    await reconciled(node);
    assert.deepEqual(await faults(), []);
  });

  it('the hookscript lets a known VM start while dnsmasq is stopped, and warns in the task log', async () => {
    const output = await node.run(`systemctl stop ippool-dnsmasq@vmbr0; ${HOOK} 100 pre-start; ${HOOK} 100 post-start`);
    assert.match(output, /^ippool: warning: The guest starts without DHCP.*dnsmasq is not running/m);
    await node.run('ippool setup proxmox');
  });

  it('if the Proxmox firewall blocks DHCP, "ippool doctor" prints the same firewall rules that the guide recommends', async () => {
    await node.run(`iptables -N PVEFW-HOST-IN; iptables -A INPUT -i vmbr0 -j PVEFW-HOST-IN
      iptables -A PVEFW-HOST-IN -s 10.1.0.0/24 -j RETURN; iptables -A PVEFW-HOST-IN -j DROP`);
    const { stdout } = await node.machine.run('ippool doctor --json');
    const rules = pageText('docs/guides/proxmox.md').match(/^IN .*/gm) ?? [];
    assert.equal(rules.length, 2);
    for (const rule of rules) assert.ok(stdout.includes(rule), stdout);
    assert.match((await node.machine.run('ippool status --check')).stdout, /^error firewall: .*guests get no lease/m);
    // What pve-firewall makes of the macro DHCPfwd.
    await node.run('iptables -I PVEFW-HOST-IN -i vmbr0 -p udp --sport 67:68 --dport 67:68 -j RETURN');
    assert.deepEqual(await faults(), []);
    assert.doesNotMatch((await node.machine.run('ippool status --check')).stdout, /^error (firewall|hooks)/m);
    await node.run('iptables -D INPUT -i vmbr0 -j PVEFW-HOST-IN');
  });

  it('a registered Proxmox VM can start while the server is down, but not while the agent is down, except for a backup job', async () => {
    await node.run('qm stop 100; systemctl stop ippool; qm start 100');
    assert.equal(await node.lease('vmbr0', macOf(100)), '10.1.0.100');
    await node.run('qm stop 100; systemctl stop ippool-agent');
    await assertFails(node, 'qm start 100', /The agent is not running/);
    await node.run(`qm set 100 --lock backup; qm start 100; qm set 100 --delete lock
      systemctl start ippool; systemctl start ippool-agent`);
  });

  it("undoing a Proxmox node's setup lets its VMs start without ippool", async () => {
    await assertFails(node, 'ippool setup proxmox --undo', /Stop or migrate them first: 100, 101/);
    await runNextBlock();
    assert.deepEqual(blocks, []);
    assert.doesNotMatch(await node.run(`${FILES}; cat /etc/pve/qemu-server/*`), /ippool/);
    assert.equal(await node.run('qm start 100'), '');
  });
});
