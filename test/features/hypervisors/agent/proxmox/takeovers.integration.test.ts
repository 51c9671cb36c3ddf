// The agents of three Proxmox nodes in this process, with a real service and shared files. The tests run each pass themselves.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { HOOKSCRIPT } from '../../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { HOUR_MS } from '../../../../../src/base/time-units.ts';
import { runAdvice } from '../../../../cli/remedies/advice.ts';
import { startSite } from '../../hosts/site.ts';
import { eventually, until } from '../../../../support/until.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';
import { Root } from './root.ts';

const IP = '10.9.0.2';
const UUID = 'abcdef00-0000-4000-8000-000000000001';
const OTHER_UUID = 'abcdef00-0000-4000-8000-000000000002';
const NEEDS_SERVICE = /Without the service/;

class Node {
  readonly host: Hypervisor;
  readonly root: Root;
  hooks!: ProxmoxHookCalls;

  constructor(host: Hypervisor, root: Root) {
    this.host = host;
    this.root = root;
  }

  /** Restarts the agent with or without the service. */
  async restart(how: 'reconnect' | 'cutOff'): Promise<void> {
    await this.host[how]();
    this.hooks = new ProxmoxHookCalls(this.host.agent, this.root.files);
    await this.pass();
  }

  /** Lets an agent that is cut off reach the service without a restart. */
  async endCutOff(t: TestContext, url: string): Promise<void> {
    const { hostname, port } = new URL(url);
    const relay = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => undefined));
    t.after(() => void relay.close());
    await once(relay.listen(join(this.host.settings.state_dir, 'missing.sock')), 'listening');
  }

  pass(): Promise<string[]> {
    return new ProxmoxReconciler(this.host.agent, this.hooks, this.root.files).pass();
  }

  /** Starts a VM as Proxmox does. @returns the addresses that dnsmasq serves then */
  async start(vmid = 100, { force = false } = {}): Promise<string[]> {
    const cluster = await this.root.files.cluster();
    const guest = this.hooks.guests.of(
      cluster.vms.find((vm) => vm.vmid === String(vmid))!,
      cluster,
    )!;
    if (force) this.hooks.force(guest);
    await this.hooks.preStart(guest, cluster);
    this.root.run(vmid, `uuid=${guest.id}`);
    await this.hooks.settle(guest);
    return this.served;
  }

  get served(): string[] {
    return this.host.lines('dhcp').flatMap((line) => /10\.9\.0\.\d+/.exec(line) ?? []);
  }

  async has(kind: 'offer' | 'claim'): Promise<boolean> {
    return (await this.root.files.shared.list(this.host.settings.host, kind)).includes(UUID);
  }
}

/** VM 100 runs on pve1 with {@link IP}. */
async function startCluster(t: TestContext) {
  const { app, url, admin, tokenOf, restore } = await startSite(t);
  const nodes: Node[] = [];
  for (const name of ['pve1', 'pve2', 'pve3']) {
    const host = new Hypervisor(t, name, url, {
      token: await tokenOf(name),
      hasHypervisor: true,
      dnsmasqOf: withoutProcess,
    });
    Object.assign(host.settings, { hypervisor: 'proxmox' });
    nodes.push(new Node(host, new Root(t, name, nodes[0]?.root)));
  }
  const [pve1, pve2, pve3] = nodes as [Node, Node, Node];
  const place = (node: string, vmid = 100, uuid = UUID) => {
    const config = `hookscript: ${HOOKSCRIPT}\nname: web\nnet0: virtio=${macOf(1)},bridge=br0\nsmbios1: uuid=${uuid}\n`;
    for (const { root } of nodes) root.define(vmid, config, node);
  };
  place('pve1');
  for (const node of nodes) await node.restart('reconnect');
  await pve1.start();
  /** pve1 fails, pve2 loses the service, and HA moves the file. */
  const fail = async () => {
    await pve1.host.stop();
    pve1.root.stop(100);
    await pve2.restart('cutOff');
    place('pve2');
  };
  const takeAddress = () => admin.allocations.create({ network: 'lan', vm_id: 'other', ip: IP });
  return { app, url, pve1, pve2, pve3, admin, place, fail, takeAddress, restore };
}

describe('a Proxmox node without the service', () => {
  it("while the service is down, a Proxmox node starts a failed node's VM with the same address, and tells the service when it is back", async (t) => {
    const { pve1, pve2, admin, fail } = await startCluster(t);
    await fail();
    assert.deepEqual(await pve2.start(), [IP]);
    await pve2.restart('reconnect');
    assert.equal((await admin.vms.get(UUID)).host, 'pve2');
    assert.deepEqual([pve2.served, await pve2.has('offer'), await pve2.has('claim')], [[IP], true, false]);
    await pve1.restart('reconnect');
    await eventually(async () => assert.equal((await admin.hosts.get('pve1')).held_addresses, 0));
    assert.equal(await pve1.has('offer'), false);
  });

  it('a Proxmox VM can fail over to a third node and back to the first during one service outage', async (t) => {
    const { pve1, pve2, pve3, admin, fail, place } = await startCluster(t);
    await fail();
    await pve2.start();
    for (const [from, to] of [
      [pve2, pve3],
      [pve3, pve1],
    ] as const) {
      await to.restart('cutOff');
      from.root.stop(100);
      place(to.host.settings.host);
      assert.deepEqual(await to.start(), [IP]);
    }
    for (const node of [pve1, pve2, pve3]) await node.restart('reconnect');
    assert.equal((await admin.vms.get(UUID)).host, 'pve1');
    assert.deepEqual([pve2.served, await pve2.has('claim')], [[], false]);
  });

  it("while the service is down, a Proxmox node without quorum refuses to start a failed node's VM", async (t) => {
    const { pve2, fail } = await startCluster(t);
    await fail();
    pve2.root.setQuorum(false);
    await assert.rejects(pve2.start(), NEEDS_SERVICE);
    pve2.root.setQuorum(true);
  });

  for (const [shared, uuid] of [
    ['UUID', UUID],
    ['MAC', OTHER_UUID],
  ]) {
    it(`while the service is down, a failed Proxmox node's VM starts on another node, but a copy with the same ${shared} does not`, async (t) => {
      const { pve2, pve3, admin, fail, place } = await startCluster(t);
      await fail();
      await pve3.restart('cutOff');
      place('pve3', 110, uuid);
      await assert.rejects(pve3.start(110), NEEDS_SERVICE);
      assert.deepEqual(await pve2.start(), [IP]);
      await pve2.restart('reconnect');
      assert.equal((await admin.vms.get(UUID)).host, 'pve2');
    });
  }

  it('after a Proxmox VM fails over during a service outage, its original node refuses to start a copy with the same UUID', async (t) => {
    const { pve1, pve2, fail, place } = await startCluster(t);
    await fail();
    await pve2.start();
    place('pve1', 110);
    await pve1.restart('reconnect');
    await assert.rejects(pve1.start(110), /VM 100 on pve2 has the same UUID/);
  });

  it('a Proxmox VM with an expiring address does not fail over to another node while the service is down', async (t) => {
    const { pve1, pve2, admin, fail } = await startCluster(t);
    await admin.allocations.create({ network: 'lan', vm_id: UUID, nic: 'eth0', ttl: 3600 });
    await pve1.restart('reconnect');
    await fail();
    await assert.rejects(pve2.start(), NEEDS_SERVICE);
  });

  it('a Proxmox VM that fails over while the service is down starts without its floating address', async (t) => {
    const { pve1, pve2, admin, fail } = await startCluster(t);
    await admin.allocations.create({
      network: 'lan',
      vm_id: UUID,
      nic: 'vip',
      mac: macOf(9),
      ip: '10.9.0.6',
      floating: true,
    });
    await pve1.restart('reconnect');
    assert.match(JSON.stringify(pve1.host.agent.vms.get(UUID)?.vm), /10\.9\.0\.6/);
    assert.doesNotMatch(String(await pve1.root.files.shared.read('pve1', 'offer', UUID)), /10\.9\.0\.6/);
    await fail();
    assert.deepEqual(await pve2.start(), [IP]);
  });

  it('while the service is down, a Proxmox VM cannot fail over if the copy of its allocations in /etc/pve is corrupt', async (t) => {
    const { pve2, fail } = await startCluster(t);
    await fail();
    pve2.root.write(`etc/pve/nodes/pve1/ippool/${UUID}.offer`, '{"version":1,"vmid":"100","view":{}}');
    await assert.rejects(pve2.start(), NEEDS_SERVICE);
  });

  it("a Proxmox VM's failover during a service outage is aborted if the copy of its addresses in /etc/pve is removed at the same moment", async (t) => {
    const { pve2, fail } = await startCluster(t);
    await fail();
    const { shared } = pve2.root.files;
    const write = shared.write.bind(shared);
    shared.write = (...file) => shared.remove('pve1', 'offer', UUID).then(() => write(...file));
    await assert.rejects(pve2.start(), /pve1 has just changed the addresses/);
    await pve2.pass();
    assert.deepEqual([pve2.served, await pve2.has('claim')], [[], false]);
  });
});

describe('a Proxmox VM with a restored copy', () => {
  it("while the service is up, a failed Proxmox node's VM starts on another node, but a copy with the same UUID does not", async (t) => {
    const { pve1, pve2, pve3, admin, place } = await startCluster(t);
    await pve1.host.stop();
    place('pve3', 110);
    place('pve2');
    await assert.rejects(pve3.start(110), /VM 100 on pve2 has the same UUID/);
    assert.deepEqual(await pve2.start(), [IP]);
    await pve2.pass();
    assert.deepEqual([(await admin.vms.get(UUID)).host, await pve2.has('claim')], ['pve2', false]);
  });

  it('after a Proxmox VM has moved, its former node refuses to start a copy with the same UUID, even while cut off from the service', async (t) => {
    const { pve1, pve2, place } = await startCluster(t);
    pve1.root.stop(100);
    await pve1.restart('cutOff');
    place('pve2');
    await pve2.start();
    place('pve1', 110);
    await assert.rejects(pve1.start(110), /VM 100 on pve2 has the same UUID/);
    assert.equal(await pve2.has('offer'), true);
  });

  it('while the service is down, a Proxmox VM cannot fail over if a copy with the same UUID has been force-started', async (t) => {
    const { pve1, pve2, place } = await startCluster(t);
    pve1.root.stop(100);
    for (const node of [pve1, pve2]) await node.restart('cutOff');
    place('pve1', 110);
    assert.deepEqual(await pve1.start(110, { force: true }), [IP]);
    place('pve2');
    await assert.rejects(pve2.start(), NEEDS_SERVICE);
  });
});

describe('the shared files of version 1', () => {
  const copyFixture = ({ root }: Node, node: string) =>
    cpSync(`test/features/hypervisors/agent/proxmox/fixture-v1/${node}`, root.pathOf(`etc/pve/nodes/${node}`), {
      recursive: true,
    });

  it('a Proxmox VM fails over to another node using allocations that were saved in /etc/pve in file format 1', async (t) => {
    const { pve1, pve2, fail } = await startCluster(t);
    await fail();
    pve1.root.remove(`etc/pve/nodes/pve1/ippool/${UUID}.offer`);
    copyFixture(pve1, 'pve1');
    assert.deepEqual(await pve2.start(), [IP]);
  });

  it('the Proxmox agent refuses to start a VM if a format 1 file in /etc/pve shows that another node has started a VM with the same UUID', async (t) => {
    const { pve1, place } = await startCluster(t);
    pve1.root.stop(100);
    place('pve2');
    place('pve1', 110);
    copyFixture(pve1, 'pve2');
    await assert.rejects(pve1.start(110), /VM 100 on pve2 has the same UUID/);
  });
});

describe('an offered address', () => {
  it('a restarted Proxmox agent keeps the allocations that it saved in /etc/pve for failover, even if its reports to the service time out', async (t) => {
    const { pve1 } = await startCluster(t);
    await pve1.host.reconnect();
    pve1.hooks = new ProxmoxHookCalls(pve1.host.agent, pve1.root.files);
    // Only the reports of the passes fail and count, because the agent also reports periodically.
    const { reporter } = pve1.host.agent;
    const report = reporter.report.bind(reporter);
    const failing = t.mock.fn(() => Promise.reject(new Error('timed out')));
    const inPass = new AsyncLocalStorage<true>();
    t.mock.method(reporter, 'report', () => (inPass.getStore() ? failing() : report()));
    await inPass.run(true, () => pve1.pass());
    await inPass.run(true, () => pve1.pass());
    assert.deepEqual([await pve1.has('offer'), failing.mock.callCount()], [true, 2]);
  });

  it("an unreadable copy of a Proxmox VM's allocations in another node's /etc/pve folder does not keep the VM from starting", async (t) => {
    const { pve1 } = await startCluster(t);
    pve1.root.write(`etc/pve/nodes/pve3/ippool/${UUID}.offer/obstacle`, '');
    assert.deepEqual(await pve1.start(), [IP]);
  });

  it("the Proxmox agent does not rewrite the copy of a VM's allocations in /etc/pve when the VM or the agent restarts", async (t) => {
    const { pve1 } = await startCluster(t);
    const write = t.mock.method(pve1.root.files.shared, 'write');
    pve1.root.stop(100);
    await pve1.restart('reconnect');
    await pve1.start();
    await pve1.pass();
    assert.deepEqual([await pve1.has('offer'), write.mock.callCount()], [true, 0]);
  });

  it("if the Proxmox agent cannot save a VM's allocations in /etc/pve for failover, it reports the error, and the VM still starts", async (t) => {
    const { pve1 } = await startCluster(t);
    pve1.root.remove(`etc/pve/nodes/pve1/ippool/${UUID}.offer`);
    pve1.root.write(`etc/pve/nodes/pve1/ippool/${UUID}.offer.tmp/obstacle`, '');
    assert.match(String(await pve1.pass()), /Cannot write .*failover/);
    assert.deepEqual(await pve1.start(), [IP]);
  });

  it("a deleted Proxmox VM's address is reused only after the agent has removed the copy that it saved in /etc/pve for failover", async (t) => {
    const { pve1, admin, takeAddress } = await startCluster(t);
    pve1.root.stop(100);
    await pve1.pass();
    await admin.vms.delete(UUID);
    await eventually(takeAddress);
    assert.equal(await pve1.has('offer'), false);
  });

  it("a deleted Proxmox VM's address stays blocked while the VM runs on another node after a failover that the service has not seen", async (t) => {
    const { pve1, pve2, admin, fail, takeAddress } = await startCluster(t);
    await fail();
    await pve2.start();
    await admin.vms.delete(UUID);
    await pve1.restart('reconnect');
    await pve1.host.agent.reconciler.reconcile(UUID);
    await assert.rejects(takeAddress(), { code: 'address_reserved' });
    assert.match(String(pve1.host.agent.status().problems), /ippool host declare-dead pve2/);
    pve2.root.stop(100);
    await pve2.pass();
    await pve1.host.agent.reconciler.reconcile(UUID);
    await takeAddress();
  });

  it('if a deleted Proxmox VM had failed over to a node that is now off, its address is freed once an operator declares that node dead', async (t) => {
    const { app, url, pve1, pve2, admin, fail, takeAddress } = await startCluster(t);
    await fail();
    await pve2.start();
    await admin.vms.delete(UUID);
    await pve1.restart('reconnect');
    await pve1.host.agent.reconciler.reconcile(UUID);
    await pve2.host.stop();
    app.pass(HOUR_MS);
    const { secret } = await admin.tokens.create({ name: 'operator', role: 'admin' });
    const problems = pve1.host.agent.status().problems.join('\n');
    await runAdvice(problems, 'host declare-dead', ['--server', url], { IPPOOL_TOKEN: secret });
    const dead = (await admin.hosts.list()).flatMap(({ name, status }) => (status === 'dead' ? name : []));
    assert.deepEqual(dead, ['pve2']);
    await eventually(async () => {
      await pve1.host.agent.reconciler.reconcile(UUID);
      await takeAddress();
    });
  });

  for (const when of ['before', 'after']) {
    it(`if a Proxmox VM is deleted ${when} its node is declared dead, its address is held until the surviving nodes remove it from /etc/pve`, async (t) => {
      const { pve1, pve2, pve3, admin, fail, takeAddress } = await startCluster(t);
      await fail();
      if (when === 'before') await admin.vms.delete(UUID);
      await admin.hosts.declareDead('pve1', { force: true });
      if (when === 'after') await admin.vms.delete(UUID);
      await assert.rejects(takeAddress(), { code: 'address_reserved' });
      for (const node of [pve2, pve3]) await node.restart('reconnect');
      await eventually(async () => {
        for (const node of [pve2, pve3]) await node.pass();
        await takeAddress();
      });
      assert.equal(await pve1.has('offer'), false);
    });
  }

  for (const isClaimed of [false, true]) {
    it(`after a restore from backup, an address that a dead Proxmox node saved in /etc/pve for failover is ${isClaimed ? 'registered if another node has used it' : 'removed'} before allocation resumes`, async (t) => {
      const { pve1, pve2, pve3, admin, fail, takeAddress, restore } = await startCluster(t);
      await pve1.host.stop();
      // A release without an epoch leaves no hold, so the pool looks like an older backup.
      await admin.hosts.releaseVm('pve1', UUID);
      restore();
      const isAwaited = async ({ host }: Node) => {
        await host.agent.reporter.report();
        return (await admin.hosts.get(host.settings.host)).restored_at !== null;
      };
      const recover = async (node: Node) => {
        await node.restart('reconnect');
        await eventually(async () => {
          await node.pass();
          assert.equal(await isAwaited(node), false);
        });
      };
      for (const node of [pve2, pve3]) await recover(node);
      await fail();
      if (isClaimed) await pve2.start();
      await admin.hosts.declareDead('pve1', { force: true });
      await assert.rejects(takeAddress(), { code: 'agents_pending' });
      await pve3.host.reconnect();
      assert.equal(await isAwaited(pve3), true);
      for (const node of [pve3, pve2]) await recover(node);
      assert.equal(await pve1.has('offer'), false);
      await (isClaimed ? assert.rejects(takeAddress(), { code: 'address_taken' }) : takeAddress());
    });
  }

  for (const { outcome, isClaimed, isTaken, restarts } of [
    { outcome: 'removed from /etc/pve before allocation resumes' },
    { outcome: 'held for a failover that the service has not seen', isClaimed: true },
    { outcome: 'disputed if a failover and another owner have it', isClaimed: true, isTaken: true },
    { outcome: 'disputed by a restarted agent too', isClaimed: true, isTaken: true, restarts: true },
  ]) {
    it(`after a restore from backup, the lost address of a VM that has left its Proxmox node is ${outcome}`, async (t) => {
      const { url, pve1, pve2, pve3, admin, fail, takeAddress, restore } = await startCluster(t);
      await pve1.host.stop();
      // A release without an epoch leaves no hold, so the pool looks like an older backup.
      await admin.hosts.releaseVm('pve1', UUID);
      if (isTaken) await takeAddress();
      restore();
      const recover = ({ host }: Node) =>
        eventually(async () => {
          await host.agent.reporter.report();
          assert.equal((await admin.hosts.get(host.settings.host)).restored_at, null);
        });
      for (const node of [pve2, pve3]) {
        await node.restart('reconnect');
        await recover(node);
      }
      await fail();
      if (isClaimed) await pve2.start();

      // pve1 sees that the file has moved before it reaches the service.
      await pve1.restart('cutOff');
      await (restarts ? pve1.restart('reconnect') : pve1.endCutOff(t, url));
      if (isTaken) {
        const { agent } = pve1.host;
        await eventually(() => assert.ok(agent.isConnected));
        // The dispute must outlast a pass.
        await pve1.pass();
        await agent.reconciler.reconcile(UUID);
        const disputed = await until('the end of all reconciliations', () => agent.reconciler.disputed);
        assert.deepEqual(
          disputed.map(({ ip }) => ip),
          [IP],
        );
      } else {
        await recover(pve1);
        await (isClaimed ? assert.rejects(takeAddress(), { code: 'address_reserved' }) : takeAddress());
      }
      assert.equal(await pve1.has('offer'), false);
    });
  }

  it("if a Proxmox node's agent is downgraded, another node deletes the allocations that the agent had saved in /etc/pve for failover", async (t) => {
    const { pve1, pve2, admin } = await startCluster(t);
    await pve1.host.stop();
    await admin.hosts.report('pve1', { bindings: [{ networks: ['lan'] }] });
    await pve2.restart('reconnect');
    assert.equal(await pve1.has('offer'), false);
  });
});
