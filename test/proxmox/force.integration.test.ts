// `ippool force` on a replayed Proxmox node with real dnsmasq. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { assertFails, create, macOf, makeNode } from './node.ts';

const IP = '10.1.0.100';

describe('ippool force on Proxmox', { skip: missingHypervisor() }, () => {
  let node: Hypervisor;
  before(async () => {
    node = await makeNode('pve1');
    await node.run(`ip link add vmbr0 type bridge; ip address add 10.1.0.11/24 dev vmbr0; ip link set vmbr0 up
      ippool setup proxmox --bridge vmbr0 --range ${IP}-10.1.0.110 --gateway 10.1.0.1
      echo IPPOOL_HOOK_WAIT=0 >> /etc/ippool/hook.conf
      ${create(100)}; ${create(101)}; ${create(102)}; qm start 100; qm stop 100`);
  });
  after(() => node.stop());

  const refused = (vmid: number) =>
    assertFails(
      node,
      `qm start ${vmid}`,
      new RegExp(`If the VM starts anyway, [^.]+\\. To accept that, run: ippool force ${vmid}`),
    );

  it('"ippool force" lets a new Proxmox VM start while the ippool server is down', async () => {
    await node.run('systemctl stop ippool');
    await refused(101);
    assert.match(await node.run('ippool force 101; qm start 101'), /without DHCP.*VM 101 has no address/s);
  });

  it('while both the service and the agent are down, "ippool force NAME" allows exactly one start of a Proxmox VM', async () => {
    await node.run('systemctl stop ippool-agent');
    await refused(100);
    await node.run('ippool force web100; qm start 100');
    assert.equal(await node.lease('vmbr0', macOf(100)), IP);
    await node.run('qm stop 100');
    await refused(100);
  });

  it('"ippool force" allows only one attempt to start a Proxmox VM, even if that attempt fails after the hookscript has run', async () => {
    await node.run('ippool force 100; /var/lib/vz/snippets/ippool 100 pre-start');
    await refused(100);
  });

  it('"ippool force" refuses a VMID or name that matches no Proxmox VM, or more than one', async () => {
    await assertFails(node, 'ippool force 999', /no VM 999/);
    await assertFails(node, "ippool force 'web.*'", /no VM named/);
    await assertFails(node, 'qm set 102 --name web100; ippool force web100', /both named "web100"/);
  });

  it('once the server is back, Proxmox VMs started with "ippool force" appear in the audit log and get any missing address', async () => {
    await node.run('systemctl start ippool; systemctl start ippool-agent');
    await node.machine.until("ippool audit --action start_forced --json | jq -e 'length == 2'");
    await node.machine.until(`grep -ri ${macOf(101)} /var/lib/ippool-dnsmasq/*/dhcp`);
  });

  it('"ippool force" lets a Proxmox VM start although its static address belongs to another VM', async () => {
    await node.run('qm set 102 --ipconfig0 ip=10.1.0.100/24');
    await refused(102);
    await node.run('ippool force 102; qm start 102');
  });
});
