// The agents of two Proxmox nodes in this process, with a real service. The tests write the files of Proxmox, and run each pass themselves.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HOOKSCRIPT } from '../../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';
import { metaOf, Root } from './root.ts';

const IP = '10.9.0.2';
const uuidOf = (number: number) => `abcdef00-0000-4000-8000-00000000000${number}`;

function configOf({ uuid = 1, mac = 1, link = 'br0', more = '' } = {}): string {
  return `hookscript: ${HOOKSCRIPT}\n${more}net0: virtio=${macOf(mac)},bridge=${link}\nsmbios1: uuid=${uuidOf(uuid)}\n`;
}

/** VM 100 has {@link IP}, and is stopped on pve1. The nodes serve br0 and its VLAN 20. */
async function start(t: TestContext) {
  const { url, app, admin, tokenOf } = await startLan(t);
  await admin.networks.add({
    name: 'vlan',
    cidr: '10.20.0.0/29',
    gateway: '10.20.0.1',
    strategy: 'lowest',
    unique_mac: true,
  });
  const nodeOf = async (name: string) => {
    const host = new Hypervisor(t, name, url, {
      token: await tokenOf(name),
      hasHypervisor: true,
      dnsmasqOf: withoutProcess,
    });
    const vlan = { bridge: 'br0.20', networks: ['vlan'], dnsmasq: `${host.settings.state_dir}-vlan` };
    Object.assign(host.settings, { bindings: [...host.settings.bindings, vlan] });
    const { agent } = await host.start();
    const root = new Root(t, name);
    const hooks = new ProxmoxHookCalls(agent, root.files);
    const reconciler = new ProxmoxReconciler(agent, hooks, root.files);
    /** Allocates as a start does, but needs no dnsmasq. */
    const ipconfig = async (vmid: string) => {
      const cluster = await root.files.cluster();
      const config = cluster.vms.find((vm) => vm.vmid === vmid) ?? assert.fail();
      return hooks.ipconfig(hooks.guests.of(config, cluster) ?? assert.fail(), cluster, () => undefined);
    };
    return { host, root, ipconfig, pass: () => reconciler.pass() };
  };
  const pve1 = await nodeOf('pve1');
  pve1.root.define(100, configOf());
  await pve1.ipconfig('100');
  await pve1.pass();
  const addresses = async (uuid = 1) => {
    const { nics } = await admin.vms.get(uuidOf(uuid));
    return nics.flatMap(({ mac, addresses }) => addresses.map(({ ip }) => `${mac} ${ip}`));
  };
  return { pve1, nodeOf, addresses, app, admin };
}

describe('a new Proxmox VM whose start gets no answer', () => {
  it('a new Proxmox VM that is destroyed before the agent learns its address gives the address back', async (t) => {
    const { pve1, app, addresses } = await start(t);
    const { handler } = app;
    app.handler = (request, response) =>
      handler(
        request,
        request.url?.includes('/hosts/pve1/vms/')
          ? Object.assign(response, { end: () => response.destroy() })
          : response,
      );
    pve1.root.define(101, configOf({ uuid: 2, mac: 2 }));
    await assert.rejects(pve1.ipconfig('101'), { code: 'store_unavailable' });
    assert.equal((await addresses(2)).length, 1);
    pve1.root.destroy(101);
    await pve1.pass();
    app.handler = handler;
    await eventually(async () => {
      await pve1.pass();
      await assert.rejects(addresses(2), { code: 'allocation_not_found' });
    });
  });
});

describe('a Proxmox VM with an image of its memory', () => {
  for (const [by, snapshot, config] of [
    ['saved', null, configOf({ more: 'lock: suspended\nvmstate: local:state\n' })],
    ['snapshot', 'before', `${configOf()}\n[before]\n${configOf({ more: 'snaptime: 1\nvmstate: local:state\n' })}`],
  ] as const) {
    it(`a deleted Proxmox VM's address is held while the guest has a ${by} memory image, but not for a disk-only snapshot`, async (t) => {
      const { pve1, admin } = await start(t);
      pve1.root.define(100, config);
      await pve1.pass();
      await admin.vms.delete(uuidOf(1));
      await eventually(async () => {
        const [hold] = (await admin.hosts.get('pve1')).holds ?? [];
        assert.deepEqual([hold?.ip, hold?.kept_by, hold?.snapshot], [IP, by, snapshot]);
      });
      pve1.root.define(100, `${configOf()}\n[disks]\n${configOf({ more: 'snaptime: 2\n' })}`);
      await pve1.pass();
      await eventually(async () => assert.equal((await admin.hosts.get('pve1')).held_addresses, 0));
    });

    it(`a Proxmox VM with a ${by} memory image starts only by force once its address has been given to another VM`, async (t) => {
      const { pve1, admin } = await start(t);
      pve1.root.define(100, config);
      await pve1.pass();
      await pve1.host.stop();
      await admin.hosts.declareDead('pve1', { force: true });
      await admin.vms.delete(uuidOf(1));
      await admin.allocations.create({ network: 'lan', vm_id: 'other', ip: IP });
      const hooks = new ProxmoxHookCalls((await pve1.host.start()).agent, pve1.root.files);
      const cluster = await pve1.root.files.cluster();
      const guest = hooks.guests.of(cluster.vms[0] ?? assert.fail(), cluster) ?? assert.fail();
      await assert.rejects(hooks.preStart(guest, cluster), /10\.9\.0\.2, which no longer belongs.*ippool force 100/);
      hooks.force(guest);
      assert.equal((await hooks.preStart(guest, cluster)).vm.nics[0]?.addresses[0]?.ip, '10.9.0.3');
    });
  }
});

describe('a running Proxmox VM whose MAC was entered for another node', () => {
  it("a deleted VM's address stays blocked while a Proxmox VM on another node runs with the same MAC", async (t) => {
    const { pve1, nodeOf, app, admin } = await start(t);
    const pve2 = await nodeOf('pve2');
    await admin.import({ allocations: [{ vm_id: 'web1', ip: '10.9.0.5', mac: macOf(2), host: 'pve2' }] });
    for (const { root } of [pve1, pve2]) root.define(101, configOf({ uuid: 2, mac: 2 }), 'pve1');
    pve1.root.run(101, `uuid=${uuidOf(2)}`);
    assert.match(String(await pve1.pass()), /already used by web1/);
    await eventually(() => assert.ok([...app.reducers.snapshot().events].some((event) => 'unserved' in event)));
    await admin.vms.delete('web1');
    await eventually(async () => {
      await pve2.pass();
      const [hold] = (await admin.hosts.get('pve1')).holds ?? [];
      assert.deepEqual([hold?.ip, hold?.vm_id], ['10.9.0.5', uuidOf(2)]);
    });
  });
});

describe('a Proxmox VM that was imported by name', () => {
  for (const host of ['pve1', undefined]) {
    it(`a Proxmox VM is matched to an imported VM by MAC ${host ? 'while it is stopped' : 'at its start'}, and destroying it leaves the imported address allocated`, async (t) => {
      const { pve1, admin, addresses } = await start(t);
      await admin.import({ allocations: [{ vm_id: 'web1', ip: '10.9.0.5', mac: macOf(2), host }] });
      pve1.root.define(101, configOf({ uuid: 2, mac: 2 }));
      if (!host) assert.match(await pve1.ipconfig('101'), /10\.9\.0\.5/);
      await eventually(async () => {
        await pve1.pass();
        assert.deepEqual(await addresses(2), [`${macOf(2)} 10.9.0.5`]);
      });
      pve1.root.destroy(101);
      await pve1.pass();
      const { linked_uuid, nics } = await admin.vms.get('web1');
      assert.deepEqual([linked_uuid, nics[0]?.addresses[0]?.ip], [undefined, '10.9.0.5']);
    });
  }
});

describe('a Proxmox VM whose file has vanished', () => {
  const GONE = { code: 'allocation_not_found' };

  /** Adds stopped VMs, so that the VMs 100 to 103 have the UUIDs 1 to 4. */
  async function startWithFour(t: TestContext) {
    const site = await start(t);
    for (const uuid of [2, 3, 4]) {
      site.pve1.root.define(99 + uuid, configOf({ uuid, mac: uuid }));
      await site.pve1.ipconfig(String(99 + uuid));
    }
    await site.pve1.pass();
    return site;
  }

  it('a vanished Proxmox VM is released only when /etc/pve is readable and the node has quorum', async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.destroy(100);
    pve1.root.remove('etc/pve/.version');
    await assert.rejects(pve1.pass(), /Cannot read the VMs in \/etc\/pve/);
    pve1.root.write('etc/pve/.version', '{"starttime": 2}');
    pve1.root.setQuorum(false);
    await assert.rejects(pve1.pass(), /no quorum/);
    pve1.root.setQuorum(true);
    assert.deepEqual(await addresses(), [`${macOf(1)} ${IP}`]);
    await pve1.pass();
    await assert.rejects(addresses(), GONE);
  });

  it('the agent releases two Proxmox VMs that are destroyed at the same time, even if the node has no VMs left', async (t) => {
    const { pve1, addresses } = await startWithFour(t);
    for (const uuids of [
      [1, 2],
      [3, 4],
    ]) {
      for (const uuid of uuids) pve1.root.destroy(99 + uuid);
      await pve1.pass();
      for (const uuid of uuids) await assert.rejects(addresses(uuid), GONE);
    }
  });

  it('if most Proxmox VMs vanish at once, they stay allocated and are listed as missing until they return or a user deletes them', async (t) => {
    const { pve1, admin, addresses } = await startWithFour(t);
    const lists = (...uuids: number[]) =>
      eventually(async () => {
        await pve1.pass();
        const { missing_vms = [], held_addresses } = await admin.hosts.get('pve1');
        const commands = missing_vms.map(({ remedy }) => /run (.*)/.exec(remedy)?.[1]);
        assert.deepEqual(
          [commands, held_addresses],
          [uuids.map((uuid) => `ippool vm delete ${uuidOf(uuid)} --host pve1`), 0],
        );
      });
    for (const vmid of [100, 101, 102]) pve1.root.destroy(vmid);
    await lists(1, 2, 3);
    pve1.root.define(100, configOf());
    await admin.vms.delete(uuidOf(2));
    await lists(3);
    await pve1.host.reconnect();
    const { agent } = pve1.host;
    await new ProxmoxReconciler(agent, new ProxmoxHookCalls(agent, pve1.root.files), pve1.root.files).pass();
    assert.deepEqual([await addresses(1), await addresses(3)], [[`${macOf(1)} ${IP}`], [`${macOf(3)} 10.9.0.4`]]);
  });
});

describe('a Proxmox VM whose file is blank', () => {
  for (const [cause, text] of [
    ['a restore over it has failed', `memory: 128\n${metaOf(100)}`],
    [
      "a restore has failed and left the backup's identity pending",
      `memory: 128\n${metaOf(100)}\n[PENDING]\nmeta: uid=${'b'.repeat(20)}\n`,
    ],
    ['a restore over it has failed before qemu-server 9.2.21', 'memory: 128\n'],
    ['an editor is writing it', ''],
  ] as const) {
    it(`a Proxmox VM keeps its address if its configuration file is blank because ${cause}`, async (t) => {
      const { pve1, addresses } = await start(t);
      pve1.root.defineExactly(100, text);
      assert.match((await pve1.pass()).join(), /VM 100/);
      assert.deepEqual(await addresses(), [`${macOf(1)} ${IP}`]);
    });
  }

  it('a Proxmox VM keeps its address while Proxmox restores it, although a copy on another bridge has the same UUID', async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.define(110, configOf({ link: 'isolated' }));
    pve1.root.define(100, 'memory: 128\nlock: create');
    await pve1.pass();
    assert.deepEqual(await addresses(), [`${macOf(1)} ${IP}`]);
  });
});

describe('a Proxmox VM with a new UUID', () => {
  it('a Proxmox VM whose UUID was changed gets its address back only after the snapshot that contains the previous UUID is deleted', async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.define(100, `${configOf({ uuid: 2 })}\n[before]\n${configOf()}`);
    await pve1.pass();
    await assert.rejects(pve1.ipconfig('100'), /is already used by/);
    pve1.root.define(100, configOf({ uuid: 2 }));
    await pve1.pass();
    await pve1.ipconfig('100');
    assert.deepEqual(await addresses(2), [`${macOf(1)} ${IP}`]);
  });
});

describe('a changed NIC of a Proxmox VM', () => {
  it("when a stopped Proxmox VM's MAC is changed, the VM keeps its address, and another VM can use the previous MAC", async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.define(100, configOf({ mac: 2 }));
    assert.deepEqual(await pve1.pass(), []);
    pve1.root.define(101, configOf({ uuid: 2 }));
    await pve1.ipconfig('101');
    assert.deepEqual(await addresses(), [`${macOf(2)} ${IP}`]);
  });

  it('a stopped Proxmox VM keeps its IP address after it swaps MACs with another stopped VM, and the agent reports no conflict', async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.define(101, configOf({ uuid: 2, mac: 2 }));
    await pve1.ipconfig('101');
    pve1.root.define(100, configOf({ mac: 2 }));
    pve1.root.define(101, configOf({ uuid: 2 }));
    assert.deepEqual(await pve1.pass(), []);
    await pve1.ipconfig('100');
    assert.deepEqual(await addresses(), [`${macOf(2)} ${IP}`]);
  });

  it("when a running Proxmox guest's NIC is replaced, the static address of the removed NIC stays allocated until the guest stops", async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.run(100, `uuid=${uuidOf(1)}`);
    pve1.root.define(100, configOf({ mac: 2, more: `ipconfig0: ip=${IP}/29\n` }).replace('net0', 'net1'));
    await pve1.pass();
    assert.deepEqual(await addresses(), [`${macOf(1)} ${IP}`, `${macOf(2)} 10.9.0.3`]);
    pve1.root.stop(100);
    await pve1.pass();
    assert.deepEqual(await addresses(), [`${macOf(2)} 10.9.0.3`]);
  });

  it("when the NIC of a running Proxmox guest gets a new MAC, the guest's static address is reassigned to that MAC", async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.run(100, `uuid=${uuidOf(1)}`);
    pve1.root.define(100, configOf({ mac: 2, more: `ipconfig0: ip=${IP}/29\n` }));
    await pve1.pass();
    assert.deepEqual(await addresses(), [`${macOf(2)} ${IP}`]);
  });

  it('when the NIC of a running Proxmox guest moves to another VLAN, the agent replaces its address with one from that VLAN', async (t) => {
    const { pve1, addresses } = await start(t);
    pve1.root.run(100, `uuid=${uuidOf(1)}`);
    pve1.root.define(100, configOf({ link: 'br0,tag=20' }));
    assert.deepEqual(await pve1.pass(), []);
    assert.deepEqual(await addresses(), [`${macOf(1)} 10.20.0.2`]);
  });

  it('a Proxmox NIC that moved to another VLAN is configured with its new address, although a snapshot still has the old one', async (t) => {
    const { pve1 } = await start(t);
    const moved = configOf({ link: 'br0,tag=20', more: `ipconfig0: ip=${IP}/29\n` });
    pve1.root.define(100, `${moved}\n[before]\n${configOf()}`);
    assert.match(await pve1.ipconfig('100'), /^--ipconfig0\nip=10\.20\.0\.2\/29,/);
    pve1.root.run(100, `uuid=${uuidOf(1)}`);
    assert.match((await pve1.pass()).join(), /ipconfig0 sets 10\.9\.0\.2/);
  });
});

describe('a Proxmox VM that has moved to another node', () => {
  it('a Proxmox VM that has moved to another node gets its address there, although that node has a stopped copy with the same UUID', async (t) => {
    const { root, ipconfig } = await (await start(t)).nodeOf('pve2');
    for (const vmid of [100, 110]) root.define(vmid, configOf());
    assert.match(await ipconfig('100'), /ip=10\.9\.0\.2\//);
  });

  it('a Proxmox VM that moved to another node starts only by force while a third node has a VM with the same UUID', async (t) => {
    const { root, ipconfig } = await (await start(t)).nodeOf('pve2');
    root.define(100, configOf());
    root.define(110, configOf(), 'pve3');
    await assert.rejects(ipconfig('100'), /VM 110 on pve3 has the same UUID.*ippool force 100/);
  });

  it('a Proxmox node cannot claim a VM from a node that has left the cluster, even if that node still has a folder in /etc/pve', async (t) => {
    const { root, ipconfig } = await (await start(t)).nodeOf('pve2');
    root.define(100, configOf());
    root.setMembers(['pve2', 'pve3']);
    await assert.rejects(ipconfig('100'), /belong to host pve1/);
  });
});

describe('a Proxmox VM that is forced to start', () => {
  it('ippool force for a Proxmox VM does not also let a copy with the same UUID start', async (t) => {
    const { host, root } = await (await start(t)).nodeOf('pve2');
    for (const vmid of [100, 110]) root.define(vmid, configOf());
    root.setMembers(['pve2', 'pve3']);
    const hooks = new ProxmoxHookCalls(host.agent, root.files);
    const cluster = await root.files.cluster();
    const [forced, copy] = cluster.vms.map((config) => hooks.guests.of(config, cluster) ?? assert.fail());
    hooks.force(forced);
    await assert.rejects(hooks.preStart(copy, cluster), /belong to host pve1/);
    assert.equal((await hooks.preStart(forced, cluster))?.vm.host, 'pve2');
  });
});

describe('a Proxmox VM that was resumed during its backup, without a hook', () => {
  it('two running Proxmox VMs with the same UUID are reported, but not while one of them is locked for a Proxmox backup', async (t) => {
    const { pve1 } = await start(t);
    pve1.root.define(110, configOf({ more: 'lock: backup\n' }));
    for (const vmid of [100, 110]) pve1.root.run(vmid, `uuid=${uuidOf(1)}`);
    assert.deepEqual(await pve1.pass(), []);
    pve1.root.define(110, configOf());
    assert.match((await pve1.pass()).join(), /VM 100 on pve1 has the same UUID as VM 110/);
  });

  it("the agent reports a Proxmox VM that was started without the hookscript and is configured with another VM's address", async (t) => {
    const { pve1 } = await start(t);
    const clone = configOf({ uuid: 2, mac: 2, more: `ipconfig0: ip=${IP}/29\n` });
    pve1.root.define(101, `lock: backup\n${clone}`);
    pve1.root.run(101, `uuid=${uuidOf(2)}`);
    assert.match((await pve1.pass()).join(), /^VM 101: ipconfig0 sets 10\.9\.0\.2, .* 101 ipconfig/);
  });
});

describe('a destroyed Proxmox VM that a restored backup brings back', () => {
  it('if restoring an ippool backup brings back a destroyed Proxmox VM, the VM is reported as missing, and deleting it frees its address', async (t) => {
    const { pve1, app, admin } = await start(t);
    const { host, root } = pve1;
    const backup = [...app.reducers.snapshot().events].filter(({ type }) => type === 'ip_allocated');
    root.define(100, configOf({ uuid: 2, mac: 2 }));
    await pve1.pass();
    await eventually(() => assert.deepEqual(host.agent.vms.list(), []));
    await host.stop();
    for (const event of [...backup, ...app.reducers.afterRestore(app.clock.now)]) app.reducers.apply(event);
    const { agent } = await host.start();
    const reconciler = new ProxmoxReconciler(agent, new ProxmoxHookCalls(agent, root.files), root.files);
    const status = () => reconciler.pass().then(() => admin.hosts.get('pve1'));
    await eventually(async () => assert.match((await status()).missing_vms?.[0]?.remedy ?? '', /backup.*vm delete/));
    await admin.vms.delete(uuidOf(1));
    await eventually(async () => assert.equal((await status()).held_addresses, 0));
  });
});
