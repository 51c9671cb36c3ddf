// A failover while a restore waits for a node. All times are virtual.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertSeedsPass } from '../suite.ts';
import { Cluster, STEADY_MS, type Vm } from './cluster.ts';
import type { Node } from './node.ts';

it('a restore ends although a node keeps a hold for a VM that has started elsewhere from an offer', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes);
    const { service, admin, nodes } = cluster;
    const [first, second, third] = nodes;
    const vm = cluster.vms[0]!;
    const startOn = async (node: Node) => {
      cluster.move(vm, node);
      await stage.wait(5000);
      await node.start(vm);
      await stage.wait(STEADY_MS);
    };
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const node of nodes) node.boot();
    await startOn(first);
    const { ip } = vm;
    const backup = service.backUp();
    first.powerOff();
    await startOn(second);

    await service.crash();
    service.restore(backup);
    await service.start();
    await stage.wait(STEADY_MS);
    second.powerOff();
    // The service refuses this start while it waits for the first node, so the third node claims the offer of the second.
    await startOn(third);
    assert.deepEqual(service.ledger.awaited, [first.name]);

    first.boot();
    second.boot();
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    const grants = service.ledger.grantsOf(vm.uuid).map((grant) => [grant.ip, grant.host]);
    assert.deepEqual(grants, [[ip, third.name]]);
    assert.deepEqual(service.ledger.holds, []);
  }));

it('a node that was cut off during a restore keeps a hold that has followed a guest to it', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, true);
    const { service, admin, nodes } = cluster;
    const [home, other] = nodes;
    const vm = cluster.vms[1]!;
    const bootOn = async (node: Node) => {
      vm.ip = vm.run = undefined;
      cluster.move(vm, node);
      await stage.wait(STEADY_MS);
      await cluster.start(vm);
      await stage.wait(STEADY_MS);
    };
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const node of nodes) node.boot();
    await bootOn(home);
    const backup = service.backUp();

    // The guest gets an address that the backup lacks.
    home.powerOff();
    await bootOn(other);
    const nics = [{ name: 'eth0', mac: vm.mac, networks: ['lan'], ips: ['10.0.0.22'] }];
    await admin.vms.set(vm.uuid, { nics, replace: true });
    await bootOn(other);
    assert.equal(vm.ip, '10.0.0.22');
    home.link.weather = 'refusing';
    home.boot();

    await service.crash();
    service.restore(backup);
    await service.start();
    await stage.wait(STEADY_MS);
    // The disputed address is no longer offered, so no claim protects it when the guest migrates to the node that the backup names.
    cluster.move(vm, home);
    await stage.wait(STEADY_MS);
    const holds = () => service.ledger.holds.filter(({ ip }) => ip === vm.ip).map(({ hosts }) => hosts);
    assert.deepEqual(holds(), [[home.name]]);

    home.link.weather = 'fine';
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    assert.deepEqual(holds(), [[home.name]]);

    await bootOn(home);
    assert.deepEqual(service.ledger.holds, []);
  }));

for (const isTaken of [false, true]) {
  const whose = isTaken ? 'gives to another VM' : 'lacks';
  it(`a restore ends although a guest has left its node and has returned with an address that the backup ${whose}`, () =>
    assertSeedsPass(1, 1, async (stage, routes) => {
      const cluster = new Cluster(stage, routes, true);
      const { service, admin, nodes } = cluster;
      const [home, other] = nodes;
      const vm = cluster.vms[1]!;
      const ip = '10.0.0.22';
      await stage.wait(1);
      await service.start();
      await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
      cluster.move(vm, home);
      for (const node of nodes) node.boot();
      await stage.wait(STEADY_MS);
      if (isTaken) await admin.allocations.create({ network: 'lan', vm_id: 'former', ip });
      const backup = service.backUp();
      if (isTaken) await admin.vms.delete('former');
      const nics = [{ name: 'eth0', mac: vm.mac, networks: ['lan'], ips: [ip] }];
      await admin.vms.set(vm.uuid, { nics, replace: true });
      await stage.wait(STEADY_MS);

      await service.crash();
      service.restore(backup);
      await service.start();
      await stage.wait(STEADY_MS);

      // The guest starts on another node, leases the disputed address from its former node, and migrates back.
      home.link.weather = 'refusing';
      cluster.move(vm, other);
      await stage.wait(5000);
      await cluster.start(vm);
      assert.equal(vm.ip, ip);
      cluster.move(vm, home);
      await stage.wait(5000);
      home.link.weather = 'fine';
      await stage.wait(2 * STEADY_MS);

      if (isTaken) {
        assert.match((await admin.hosts.get(home.name)).problems.join(), /run ippool release 10\.0\.0\.22/);
        await admin.vms.delete('former');
        await stage.wait(STEADY_MS);
      }
      assert.deepEqual(service.ledger.disputes, []);
      const holds = service.ledger.holds.filter((hold) => hold.ip === ip).map(({ vmId, hosts }) => [vmId, hosts]);
      assert.deepEqual(holds, [[vm.uuid, [home.name]]]);
      assert.equal(service.ledger.grantsOf(vm.uuid)[0]?.host, home.name);
    }));
}

it('names the guest on a dead node whose hold blocks a disputed address, and the restore ends when that guest is moved', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, true);
    const { service, admin, nodes } = cluster;
    const [home, other, dead] = nodes;
    const vm = cluster.vms[0]!;
    const stranded = cluster.vms[1]!;
    const ip = '10.0.0.22';
    const give = ({ uuid, mac }: Vm, address: string) =>
      admin.vms.set(uuid, { nics: [{ name: 'eth0', mac, networks: ['lan'], ips: [address] }], replace: true });
    const problemsOf = async ({ name }: Node) => (await admin.hosts.get(name)).problems.join();
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const each of cluster.vms) cluster.move(each, each === stranded ? dead : home);
    home.replica.write(`${vm.vmid}.conf`, undefined);
    for (const node of nodes) node.boot();
    await stage.wait(STEADY_MS);
    await give(stranded, ip);
    await stage.wait(STEADY_MS);
    const backup = service.backUp();
    await give(stranded, '10.0.0.23');
    await stage.wait(STEADY_MS);
    await give(vm, ip);
    cluster.move(vm, home);
    await stage.wait(STEADY_MS);

    dead.powerOff();
    await service.crash();
    service.restore(backup);
    await service.start();
    await stage.wait(STEADY_MS);
    // The release erases the guest's last start before the other nodes have confirmed the hold that they inherit.
    await admin.hosts.declareDead(dead.name, { force: true });
    await admin.vms.delete(stranded.uuid);
    await stage.wait(STEADY_MS);
    for (const node of [other, home]) {
      const advice = `${home.name} cannot register ${ip} .*VM ${stranded.uuid}.* move it to ${node.name}`;
      assert.match(await problemsOf(node), new RegExp(advice));
      cluster.move(stranded, node);
      await stage.wait(2 * STEADY_MS);
    }

    assert.deepEqual(service.ledger.disputes, []);
    assert.deepEqual(service.ledger.holds, []);
    assert.equal(service.ledger.grantsOf(vm.uuid)[0]?.ip, ip);
    assert.equal(await problemsOf(home), '');
  }));

/**
 * Starts a VM on its node, moves it away and back, and starts and stops it there without the service. The node has seen the VM leave, so
 * it starts the VM from its own offer. It stays cut off from the service.
 */
async function runFromOwnOffer(cluster: Cluster, vm: Vm, home: Node, other: Node): Promise<string> {
  const { stage } = cluster;
  cluster.move(vm, home);
  await stage.wait(5000);
  await home.start(vm);
  const ip = vm.ip!;
  await stage.wait(STEADY_MS);

  vm.ip = vm.run = undefined;
  cluster.move(vm, other);
  await stage.wait(5000);

  home.link.weather = 'refusing';
  await cluster.service.crash();
  cluster.move(vm, home);
  await stage.wait(5000);
  await home.start(vm);
  assert.ok(cluster.history.at(-1)!.files.has(`${home.name}/claim/${vm.uuid}`));

  vm.ip = vm.run = undefined;
  await stage.wait(5000);
  return ip;
}

it('a VM that has run from the offer of its own node can fail over while a restore waits for another node', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, false);
    const { service, admin, nodes } = cluster;
    const [home, other, absent] = nodes;
    const vm = cluster.vms[0]!;
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const node of nodes) node.boot();
    const ip = await runFromOwnOffer(cluster, vm, home, other);

    absent.powerOff();
    service.restore(service.backUp());
    await service.start();
    home.link.weather = 'fine';
    await stage.wait(STEADY_MS);
    assert.deepEqual(service.ledger.awaited, [absent.name]);

    home.powerOff();
    cluster.move(vm, other);
    await stage.wait(5000);
    await other.start(vm);
    assert.equal(vm.ip, ip);
  }));

it('a node protects an address that the backup lacks if a peer claims an offer from which the node itself has run the VM', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, false);
    const { service, admin, nodes } = cluster;
    const [home, other] = nodes;
    const vm = cluster.vms[0]!;
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const node of nodes) node.boot();
    await stage.wait(STEADY_MS);
    const backup = service.backUp();
    const ip = await runFromOwnOffer(cluster, vm, home, other);

    service.restore(backup);
    await service.start();
    await stage.wait(STEADY_MS);
    assert.deepEqual(service.ledger.awaited, [home.name]);

    // The peer has recovered from the restore, and cannot report its start.
    other.link.weather = 'refusing';
    cluster.move(vm, other);
    await stage.wait(5000);
    await other.start(vm);
    assert.equal(vm.ip, ip);

    home.link.weather = 'fine';
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    const holds = service.ledger.holds.map((hold) => [hold.ip, hold.vmId]);
    assert.deepEqual(holds, [[ip, vm.uuid]]);
  }));

/** Leaves a node powered off after it has disputed an address that the backup lacks, and before it has removed its offer of that address. */
async function failDuringDispute(cluster: Cluster, vm: Vm, home: Node, ip: string): Promise<void> {
  const { stage, service, admin, nodes } = cluster;
  await stage.wait(1);
  await service.start();
  await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
  for (const node of nodes) node.boot();
  cluster.move(vm, home);
  await stage.wait(5000);
  await home.start(vm);
  await stage.wait(STEADY_MS);
  const backup = service.backUp();

  vm.ip = vm.run = undefined;
  const nics = [{ name: 'eth0', mac: vm.mac, networks: ['lan'], ips: [ip] }];
  await admin.vms.set(vm.uuid, { nics, replace: true });
  await stage.wait(STEADY_MS);

  await service.crash();
  service.restore(backup);
  await service.start();
  assert.ok(await stage.until(() => service.ledger.disputes.length > 0, STEADY_MS, 1));
  home.powerOff();
  await stage.wait(STEADY_MS);
  assert.deepEqual(service.ledger.awaited, []);
  assert.ok(cluster.history.at(-1)!.files.get(`${home.name}/offer/${vm.uuid}`)?.includes(ip));
}

it('no other VM gets the disputed address of a dead node until its offer is removed', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, false);
    const { service, admin, nodes } = cluster;
    const [home, ...heirs] = nodes;
    const vm = cluster.vms[0]!;
    const ip = '10.0.0.22';
    const allocate = () => admin.allocations.create({ network: 'lan', vm_id: 'new', ip });
    await failDuringDispute(cluster, vm, home, ip);

    for (const { link } of heirs) link.weather = 'refusing';
    await admin.hosts.declareDead(home.name, { force: true });
    await assert.rejects(allocate(), { code: 'agents_pending' });

    for (const { link } of heirs) link.weather = 'fine';
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    assert.ok(!cluster.history.at(-1)!.files.has(`${home.name}/offer/${vm.uuid}`));
    await allocate();
  }));

it('a node takes over the dispute of a dead node if it has started the VM from the offer of that node', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, false);
    const { service, admin, nodes } = cluster;
    const [home, other] = nodes;
    const vm = cluster.vms[0]!;
    const ip = '10.0.0.22';
    await failDuringDispute(cluster, vm, home, ip);

    cluster.move(vm, other);
    await stage.wait(5000);
    await other.start(vm);
    assert.equal(vm.ip, ip);

    service.onCommit = () => cluster.check();
    await admin.hosts.declareDead(home.name, { force: true });
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    const disputes = service.ledger.disputes.map((dispute) => [dispute.ip, dispute.host]);
    assert.deepEqual(disputes, [[ip, other.name]]);
  }));

it('the dispute of a node stays protected when a peer is declared dead, although an operator had ended the wait for that node', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const cluster = new Cluster(stage, routes, false);
    const { service, admin, nodes } = cluster;
    const [home, other, dead] = nodes;
    const vm = cluster.vms[0]!;
    const ip = '10.0.0.22';
    await stage.wait(1);
    await service.start();
    await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', unique_mac: true });
    for (const node of nodes) node.boot();
    cluster.move(vm, home);
    await stage.wait(5000);
    await home.start(vm);
    const backup = service.backUp();

    vm.ip = vm.run = undefined;
    const nics = [{ name: 'eth0', mac: vm.mac, networks: ['lan'], ips: [ip] }];
    await admin.vms.set(vm.uuid, { nics, replace: true });
    await stage.wait(STEADY_MS);
    await home.start(vm);

    dead.powerOff();
    await service.crash();
    service.restore(backup);
    home.link.weather = other.link.weather = 'refusing';
    await service.start();
    await admin.hosts.resume();
    home.link.weather = other.link.weather = 'fine';
    await stage.wait(2 * STEADY_MS);
    assert.equal(service.ledger.disputes[0]?.ip, ip);

    service.onCommit = () => cluster.check();
    await admin.hosts.declareDead(dead.name, { force: true });
    await stage.wait(2 * STEADY_MS);
    assert.deepEqual(service.ledger.awaited, []);
    assert.equal(service.ledger.disputes[0]?.ip, ip);
  }));
