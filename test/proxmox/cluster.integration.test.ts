// Two replayed Proxmox nodes with host tokens, real dnsmasq, and udhcpc. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { assertFails, create, HOOK, macOf, makeNode, members, reconciled } from './node.ts';

const ADMIN = 'a'.repeat(40);
const SERVER = 'http://10.1.0.11:8080';
const IPPOOL = `IPPOOL_TOKEN=${ADMIN} IPPOOL_SERVER=${SERVER} ippool`;
const API = `curl -sS -H 'Authorization: Bearer ${ADMIN}' ${SERVER}/api/v1`;
const FIRST = '10.1.0.100';
const SECOND = '10.1.0.101';
const UUID = 'abcdef00-0000-4000-8000-000000000001';
const fileOf = (vmid: number) => `/etc/pve/qemu-server/${vmid}.conf`;

describe('a Proxmox cluster', { skip: missingHypervisor() }, () => {
  let pve1: Hypervisor;
  let pve2: Hypervisor;
  before(async () => {
    pve1 = await makeNode('pve1');
    pve2 = await makeNode('pve2', pve1);
    await Hypervisor.connect([pve1, pve2], ['10.1.0.11/24', '10.1.0.12/24'], 'vmbr0');
    pve1.write('admin.token', ADMIN);
    await pve1.machine.start('ippool serve --host 0.0.0.0 --admin-token-file admin.token', 'ippool.log');
    await pve2.machine.until(`curl --silent --fail ${SERVER}/readyz`);
    const flags = `--bridge vmbr0 --range ${FIRST}-${SECOND} --gateway 10.1.0.1 --domain vm.test`;
    for (const node of [pve1, pve2]) await node.run(`${IPPOOL} setup proxmox ${flags}`);
  });
  after(() => Promise.all([pve1.stop(), pve2.stop()]));

  /** Waits until the service has these addresses for the VM, on this host, with no pending migration. */
  const settled = (host: string, ips = [FIRST]) =>
    pve1.machine.until(`${API}/vms/${UUID} |
      jq -e '.host == "${host}" and .migrating_to == null and [.nics[].addresses[].ip] == ${JSON.stringify(ips)}'`);
  const unserved = (node: Hypervisor) => node.machine.until(`! grep -ri ${macOf(100)} /var/lib/ippool-dnsmasq/*/dhcp`);

  it('a renamed Proxmox VM keeps its address, and the new name resolves on another node', async () => {
    await pve1.run(`${create(100)} --smbios1 uuid=${UUID.toUpperCase()}; qm start 100; qm set 100 --name shop`);
    await settled('pve1');
    await pve2.machine.until(`nslookup -type=A shop.vm.test 10.1.0.12 | grep ${FIRST}`);
  });

  it('a Proxmox VM keeps its address when a live migration is aborted', async () => {
    await pve2.run('qm start 100 --migratedfrom pve1');
    await reconciled(pve2);
    assert.equal(JSON.parse(await pve1.run(`${API}/vms/${UUID}`)).migrating_to, 'pve2');
    await pve2.run('qm stop 100 --migratedfrom pve1');
    await settled('pve1');
    await unserved(pve2);
    assert.equal(await pve1.lease('vmbr0', macOf(100)), FIRST);
  });

  it('a Proxmox VM keeps its address after a live migration, and only the target node then offers that address by DHCP', async () => {
    await pve2.run('qm start 100 --migratedfrom pve1');
    await pve1.run('qm migrate 100 pve2');
    await settled('pve2');
    await unserved(pve1);
    assert.equal(await pve2.lease('vmbr0', macOf(100)), FIRST);
  });

  it('a Proxmox VM keeps its address when it is migrated offline and then started on the target node', async () => {
    await pve2.run('qm stop 100; qm migrate 100 pve1');
    await reconciled(pve2);
    await settled('pve2');
    await pve1.run('qm start 100');
    await settled('pve1');
    await unserved(pve2);
  });

  it('a VM that Proxmox HA moves from a failed node starts on another node with the same address', async () => {
    await pve1.run('systemctl stop ippool-agent; qm migrate 100 pve2');
    await pve2.run('qm start 100');
    await pve1.run('systemctl start ippool-agent');
    await unserved(pve1);
    await settled('pve2');
    assert.equal(await pve2.lease('vmbr0', macOf(100)), FIRST);
  });

  it('ippool refuses to start a restored copy of a Proxmox VM while the original, which has the same UUID, may be running', async () => {
    for (const node of [pve1, pve2]) {
      await node.run(`cp /etc/pve/nodes/pve2/qemu-server/100.conf ${fileOf(110)}; qm list`);
      await assertFails(node, 'qm start 110', /VM 100 on pve2 has the same UUID as VM 110/);
      await node.run(`qm set 110 --net0 virtio=${macOf(100)},bridge=vmbr9; qm start 110; qm stop 110; qm destroy 110`);
    }
    await reconciled(pve2);
    await settled('pve2');
  });

  it('a Proxmox node starts a VM that is assigned to a host outside its cluster only after ippool force', async () => {
    await pve2.run(`qm stop 100; mv /etc/pve/nodes/pve2/qemu-server/100.conf /etc/pve/nodes/pve1/qemu-server; qm list`);
    await pve1.run(`echo '${members('pve1', ['pve1'])}' > /etc/pve/.members`);
    await assertFails(pve1, 'qm start 100', /belong to host pve2.*ippool force 100/);
    await pve1.run(`${HOOK} 100 force; qm start 100; echo '${members('pve1', ['pve1', 'pve2'])}' > /etc/pve/.members`);
    await settled('pve1');
  });

  it('a hot-plugged Proxmox NIC gets an address, which stays allocated after unplugging while a snapshot contains the NIC', async () => {
    const device = `virtio=${macOf(100, 1)},bridge=vmbr0`;
    await pve1.run(`qm set 100 --net1 ${device}`);
    await settled('pve1', [FIRST, SECOND]);
    await pve1.run(
      `sed -i /^net1/d ${fileOf(100)}; printf '\\n[before]\\nnet1: ${device}\\n' >> ${fileOf(100)}; qm list`,
    );
    await reconciled(pve1);
    await settled('pve1', [FIRST, SECOND]);
    await pve1.run(`sed -i '/^\\[before/,$d' ${fileOf(100)}; qm list`);
    await settled('pve1');
  });

  it('the Proxmox agent releases no VM while /etc/pve is unreadable, the node has no quorum, or a VM is being restored', async () => {
    await pve1.run(`qm stop 100; cp ${fileOf(100)} backup.conf`);
    const restore = `cp backup.conf ${fileOf(100)}; qm list`;
    for (const [damage, complaint, repair] of [
      ['umount --lazy /etc/pve', /Cannot read the VMs/, 'mount --bind pve /etc/pve'],
      ['chmod 555 cluster/nodes; qm destroy 100', /no quorum/, `${restore}; chmod 755 cluster/nodes`],
      [`echo 'lock: restore' > ${fileOf(100)}; qm list`, /until VM 100, .* is restored/, restore],
    ] as const) {
      await pve1.run(damage);
      assert.match((await reconciled(pve1)) ?? '', complaint);
      await settled('pve1');
      await pve1.run(repair);
    }
    assert.equal(await reconciled(pve1), null);
  });

  it('in a full network, a Proxmox VM that is destroyed and recreated with the same VMID and MAC gets the old address at once', async () => {
    await pve1.run(`${create(101)}; qm start 101; qm start 100`);
    assert.equal(await pve1.lease('vmbr0', macOf(100)), FIRST);
    await assertFails(pve1, `${create(102)}; qm start 102`, /is full .*destroy one/);
    await pve1.run(`qm stop 100; qm destroy 100; ${create(100)}; qm start 100`);
    assert.equal(await pve1.lease('vmbr0', macOf(100)), FIRST);
    assert.equal(JSON.parse(await pve1.run(`${API}/vms/${UUID}`)).status, 404);
  });

  it('the Proxmox agent releases a VM that is destroyed on a node where it never ran', async () => {
    await pve1.run('qm stop 101; qm migrate 101 pve2');
    await pve2.run(`qm destroy 101; ${create(103)}`);
    await pve2.machine.until('qm start 103');
    assert.equal(await pve2.lease('vmbr0', macOf(103)), SECOND);
  });

  it('converting a Proxmox VM to a template frees its address for another VM', async () => {
    await pve2.run(`qm stop 103; qm set 103 --template 1; ${create(104)} --delete hookscript; qm start 104`);
    await reconciled(pve2);
    assert.equal(await pve2.run('cat /var/lib/ippool-dnsmasq/*/dhcp/* 2>/dev/null || true'), '');
    await pve2.run('qm set 104 --hookscript local:snippets/ippool');
    await reconciled(pve2);
    assert.equal(await pve2.lease('vmbr0', macOf(104)), SECOND);
  });
});
