import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sdnConfig } from '../features/hypervisors/agent/proxmox/root.ts';
import { missingHypervisor } from '../support/programs/hypervisor.ts';
import { macOf, makeNode, reconciled } from './node.ts';

it(
  'with the setting exact_name from an earlier upgrade, existing DHCP guests in a Proxmox SDN vnet get no address from ippool until setup imports their leases',
  { skip: missingHypervisor() },
  async (t) => {
    const node = await makeNode('pve1');
    t.after(() => node.stop());
    node.write('sdn', sdnConfig({ office: 20 }));
    node.write('leases', `0 ${macOf(101)} 10.20.0.37 * *\n`);
    await node.run(`mkdir /etc/pve/sdn; cp sdn /etc/pve/sdn/.running-config
    ip link add vmbr0v20 up address 02:00:00:00:01:20 type bridge; ip address add 10.20.0.11/24 dev vmbr0v20
    qm create 100 --net0 virtio=${macOf(100)},bridge=vmbr0,tag=20
    ippool setup proxmox --all-guests --bridge vmbr0v20 --range 10.20.0.100-10.20.0.199 --gateway 10.20.0.1`);
    const allocated = async () => {
      await reconciled(node);
      return (JSON.parse(await node.run('ippool list --json')) as { ip: string }[]).map(({ ip }) => ip).sort();
    };
    assert.deepEqual(await allocated(), ['10.20.0.100']);

    await node.run(`systemctl stop ippool-agent
    jq '.bindings[].exact_name = true' /etc/ippool/agent.json > edited; cp edited /etc/ippool/agent.json`);
    await node.run(`qm create 101 --net0 virtio=${macOf(101)},bridge=office
    qm create 102 --net0 virtio=${macOf(102)},bridge=office --ipconfig0 ip=10.20.0.150/24`);
    await node.run('ippool setup upgrade; ippool setup proxmox');
    assert.deepEqual(await allocated(), ['10.20.0.100', '10.20.0.150']);

    await node.run('ippool setup proxmox --bridge vmbr0v20 --leases leases');
    assert.deepEqual(await allocated(), ['10.20.0.100', '10.20.0.150', '10.20.0.37']);
    assert.doesNotMatch(await node.run('cat /etc/ippool/agent.json'), /exact_name/);
  },
);
