// A replayed node whose VMs had their addresses before ippool. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { brokenLinks } from '../libvirt/checks.ts';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { assertFails, macOf, makeNode } from './node.ts';

const SETUP =
  'ippool setup proxmox --bridge vmbr0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --leases leases,hosts';
const create = (vmid: number) => `qm create ${vmid} --name web${vmid} --net0 virtio=${macOf(vmid)},bridge=vmbr0`;

describe('a Proxmox node with existing VMs', { skip: missingHypervisor() }, () => {
  let node: Hypervisor;
  before(async () => {
    node = await makeNode('pve1', undefined, ['script']);
    const addresses = [{ 'ip-address': '10.1.0.21', 'ip-address-type': 'ipv4', prefix: 24 }];
    node.write(
      'interfaces',
      JSON.stringify([{ name: 'lo' }, { 'hardware-address': macOf(101), 'ip-addresses': addresses }]),
    );
    node.write('leases', `0 ${macOf(102)} 10.1.0.100 * *\n`);
    node.write('hosts', '10.1.0.23 web103\n');
    await node.run(`ip link add vmbr0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev vmbr0
      ${create(100)} --ipconfig0 ip=10.1.0.20/24,gw=10.1.0.1; ${create(900)} --template 1 --ipconfig0 ip=10.1.0.20/24
      ${create(101)} --agent 1; qm start 101; mv interfaces /run/qemu-server/101.interfaces
      ${create(102)} --agent 1; qm start 102; ${create(103)}; qm clone 100 104 --name copy`);
  });
  after(() => node.stop());

  it('setup proxmox refuses to adopt the existing VMs while two of them have the same address', async () => {
    await assertFails(node, SETUP, /copy at 10\.1\.0\.20 \(web100 has the same address\)/);
    const { vms } = JSON.parse(
      await node.run(`qm set 104 --ipconfig0 ip=dhcp; ${SETUP} --dry-run --json; test ! -e /etc/ippool`),
    );
    assert.deepEqual(
      vms.map(({ vm, ip, sources }) => [vm, ip, ...sources]),
      [
        ['copy', null],
        ['web100', '10.1.0.20', 'ipconfig'],
        ['web101', '10.1.0.21', 'guest agent'],
        ['web102', '10.1.0.100', 'lease'],
        ['web103', '10.1.0.23', 'static host'],
      ],
    );
  });

  it('setup proxmox keeps the addresses of existing VMs, and asks for confirmation if it matched an address to a VM by name alone', async () => {
    const output = await node.run(`echo y | script -qec '${SETUP}' /dev/null`);
    assert.equal(output.match(/web103\. Use them\?/g)?.length, 1);
    assert.equal(await node.lease('vmbr0', macOf(101)), '10.1.0.21');
    await node.run(/connect the adopted VMs: (.*)/.exec(output)?.[1] ?? assert.fail(output));
    assert.match((await brokenLinks(node, 'Proxmox')).join(), /Hooks: these VMs .* no hookscript.*: 104, 900/);
    const starts = await node.run(`qm set 104 --hookscript local:snippets/ippool; qm stop 102
      for vmid in 100 102 103 104; do qm start $vmid; done`);
    assert.deepEqual(starts.match(/10\.1\.0\.\d+/g), ['10.1.0.20', '10.1.0.100', '10.1.0.23', '10.1.0.101']);
    assert.match(await node.run(SETUP), /^Nothing to do/);
  });

  it('the setup of a Proxmox node can be undone while its VMs run', async () => {
    await assertFails(node, 'ippool setup proxmox --undo', /add --force/);
    assert.doesNotMatch(
      await node.run('ippool setup proxmox --undo --force >&2; cat /etc/pve/qemu-server/*'),
      /ippool/,
    );
  });
});
