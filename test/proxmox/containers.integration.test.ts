// A container on a replayed Proxmox node, with the real agent, dnsmasq, and DHCP clients. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { quoted } from '../support/programs/machine.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { macOf, makeNode, reconciled } from './node.ts';

const VMS = 'curl -sS http://127.0.0.1:8080/api/v1/vms';
const dhclient = () => quoted(`${cached('dnsmasq')}/sbin/dhclient`);
const create = (vmid: number) =>
  `pct create ${vmid} --net0 name=eth0,bridge=vmbr0,hwaddr=${macOf(vmid)},ip=dhcp,ip6=dhcp,type=veth`;

describe('a Proxmox container', { skip: missingHypervisor() || missingProgram(dhclient) }, () => {
  let node: Hypervisor;
  const vmsBecome = (count: number) => node.machine.until(`${VMS} | jq -e 'length == ${count}'`);

  before(async () => {
    node = await makeNode('pve1');
    await node.run(`ip link add vmbr0 up address 02:00:00:00:01:00 type bridge
      ip link add uplink up master vmbr0 type veth peer name switch; ip link set switch up
      ip address add 10.1.0.11/24 dev vmbr0; ip address add fd00::11/64 dev vmbr0 nodad
      ippool setup proxmox --all-guests --bridge vmbr0 --range 10.1.0.100-10.1.0.199,fd00::100-fd00::199 --gateway 10.1.0.1
      ${create(200)}; pct start 200`);
    await vmsBecome(1);
    assert.equal(await reconciled(node), null);
  });
  after(() => node.stop());

  it('a Proxmox container leases its IPv6 address, although its DUID does not contain its MAC', async () => {
    node.write('dhclient.conf', 'timeout 30; send dhcp6.client-id 00:02:00:00:ab:11:01:02:03:04:05:06:07:08;');
    node.write('bound', `#!/bin/sh\n[ "$reason" != BOUND6 ] || echo "$new_ip6_address" > ${node.machine.folder}/ip6\n`);
    await node.run(`chmod +x bound; ip netns add ct
      ip link add veth200i0 up master vmbr0 type veth peer name eth0 address ${macOf(200)} netns ct
      ip -n ct link set eth0 up`);
    await node.machine.until('ip -n ct -6 address show dev eth0 -tentative | grep fe80');
    const files = '-cf $PWD/dhclient.conf -lf $PWD/dhclient.leases -pf $PWD/dhclient.pid -sf $PWD/bound';
    await node.run(`nsenter --net=/run/netns/ct ${dhclient()} -6 -1 ${files} eth0 > dhclient.log 2>&1`);
    await node.machine.until('kill -9 $(cat dhclient.pid)');
    assert.equal(await node.run('ip link delete veth200i0; cat ip6'), 'fd00::100\n');
  });

  it('the agent releases the addresses of destroyed Proxmox containers even if most guests vanish between two polls', async () => {
    await node.run([201, 202, 203].map(create).join('\n'));
    await vmsBecome(4);
    await reconciled(node);
    // The agent makes no pass while the folder is read-only.
    await node.run(
      'chmod u-w /etc/pve/nodes/; for id in 201 202 203; do pct destroy $id; done; chmod u+w /etc/pve/nodes/',
    );
    await vmsBecome(1);
  });
});
