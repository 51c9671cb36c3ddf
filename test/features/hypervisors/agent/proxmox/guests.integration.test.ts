// Guests that call no hook, containers, and static addresses. Two agents and a real service run in this process.
import assert from 'node:assert/strict';
import { chmodSync, readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { HOOKSCRIPT, parseConfig } from '../../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { TagWriter } from '../../../../../src/features/hypervisors/agent/proxmox/tag-writer.ts';
import { ApiError } from '../../../../../src/client/client.ts';
import { HostsClient } from '../../../../../src/client/hosts.ts';
import { eventually, until } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';
import { Root } from './root.ts';

const HOOK = `hookscript: ${HOOKSCRIPT}\n`;
const IGNORE = 'tags: db;ippool-ignore\n';
const uuidOf = (number: number) => `abcdef00-0000-4000-8000-00000000000${number}`;
const vm = (number: number, more = '') =>
  `net0: virtio=${macOf(number)},bridge=br0\nsmbios1: uuid=${uuidOf(number)}\n${more}`;
const veth = (number: number, ip = 'ip=dhcp', device = 'net0') =>
  `${device}: name=eth0,bridge=br0,hwaddr=${macOf(number)},${ip},type=veth\n`;

async function start(t: TestContext, { all_guests = true, networks = ['lan'] } = {}) {
  const { url, admin, tokenOf } = await startLan(t);
  await admin.networks.add({
    name: 'six',
    cidr: 'fd00::/64',
    gateway: 'fd00::1',
    strategy: 'lowest',
    unique_mac: true,
  });
  const nodeOf = async (name: string, peer?: Root) => {
    const host = new Hypervisor(t, name, url, {
      token: await tokenOf(name),
      networks,
      hasHypervisor: true,
      dnsmasqOf: withoutProcess,
    });
    Object.assign(host.settings, { all_guests });
    const root = new Root(t, name, peer);
    root.define(900, vm(9, 'template: 1\nipconfig0: ip=10.9.0.2/29\n'), 'pve1');
    const connect = () => {
      const hooks = new ProxmoxHookCalls(host.agent, root.files);
      return { hooks, reconciler: new ProxmoxReconciler(host.agent, hooks, root.files) };
    };
    // On a busy machine, an agent may start before it has reached the service.
    const caughtUp = () => until(() => host.agent.isConnected && host.agent.book.isComplete);
    await host.start();
    await caughtUp();
    const node = {
      host,
      root,
      ...connect(),
      /** The second pass sees what the first has changed. */
      async pass() {
        await node.reconciler.pass();
        const problems = await node.reconciler.pass();
        if (host.agent.isConnected) await host.agent.reporter.report();
        return problems.join();
      },
      async restart(how: 'cutOff' | 'reconnect') {
        await host[how]();
        if (how === 'reconnect') await caughtUp();
        Object.assign(node, connect());
      },
      async preStart(vmid: number) {
        const cluster = await node.hooks.guests.read();
        const guest = node.hooks.guests.of(
          cluster.vms.find((each) => each.vmid === String(vmid)),
          cluster,
        );
        const served = await node.hooks.preStart(guest, cluster);
        await node.hooks.settle(guest);
        return served;
      },
    };
    await node.pass();
    return node;
  };
  const pve1 = await nodeOf('pve1');
  const pve2 = await nodeOf('pve2', pve1.root);
  const get = (vmid: number) => admin.vms.getByVmid(String(vmid));
  return {
    url,
    admin,
    pve1,
    pve2,
    get,
    roots: [pve1.root, pve2.root],
    ips: async (vmid: number) =>
      (await get(vmid)).nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)).join(),
    count: async () => (await admin.allocations.page({}, { limit: 10 })).rows.length,
    holds: async (host: string) =>
      (await admin.hosts.get(host)).holds.map(({ ip, kept_by }) => `${ip} ${kept_by}`).join(),
    problems: async () => (await admin.hosts.get('pve1')).problems.join(),
  };
}

describe('with the hookscript alone', () => {
  it("a Proxmox VM never gets an address that is set statically in another guest's configuration, even on another node or as a pending change", async (t) => {
    const { pve1, ips, count } = await start(t, { all_guests: false });
    pve1.root.defineContainer(200, `${veth(2, 'ip=10.9.0.2/29')}\n[pve:pending]\n${veth(2, 'ip=10.9.0.3/29')}`, 'pve3');
    pve1.root.define(103, vm(3, 'ipconfig0: ip=10.9.0.4/29\n\n[special:cloudinit]\nipconfig0: ip=10.9.0.5/29\n'));
    await pve1.pass();
    pve1.root.defineContainer(200, 'lock: create\n', 'pve3');
    pve1.root.define(100, vm(1, HOOK));
    await pve1.preStart(100);
    assert.deepEqual([await ips(100), await count()], ['10.9.0.6', 1]);
  });

  it("a Proxmox guest's static address is not allocated to another VM, even if the agent has too many guests to report them all in full", async (t) => {
    const { admin, pve1 } = await start(t, { all_guests: false });
    const { inventory } = pve1.hooks.guests;
    const vms = Array.from({ length: 3001 }, (_, index) => ({
      vmid: String(100 + index),
      node: 'pve1',
      ...parseConfig(
        `hostname: ${'a'.repeat(200)}\n${veth(1, index === 3000 ? 'ip=10.9.0.2/29' : 'ip=dhcp')}`,
        'container',
      ),
    }));
    const cluster = { ...(await pve1.root.files.membership()), vms };
    inventory.update(cluster);
    inventory.setProblems(
      new Map(vms.map(({ vmid }) => [vmid, { problem: 'The network is full. '.repeat(20), problem_kind: 'unserved' }])),
    );
    await pve1.host.agent.reporter.report();
    assert.equal((await admin.allocations.create({ network: 'lan', vm_id: 'other' })).ip, '10.9.0.3');
    assert.deepEqual(inventory.problems, []);
    inventory.update({ ...cluster, vms: vms.map(({ vmid }) => ({ ...vms[3000], vmid })) });
    assert.match(inventory.problems.join(), /from VMID \d+ on are not protected/);
  });

  it("a network's usage statistics count each static address of a Proxmox guest once, even if several nodes report it", async (t) => {
    const { url, admin, pve1, pve2, roots } = await start(t, { all_guests: false });
    await admin.networks.update('lan', { pools: [{ name: 'web', range: '10.9.0.5-10.9.0.6' }] });
    await admin.allocations.create({ network: 'lan', vm_id: '203', ip: '10.9.0.3' });
    const define = async (...numbers: number[]) => {
      for (const root of roots) {
        for (const each of numbers) root.defineContainer(200 + each, veth(each, `ip=10.9.0.${each}/29`), 'pve1');
      }
      for (const node of [pve1, pve2]) await node.pass();
      return admin.networks.stats('lan');
    };
    const some = await define(1, 2, 3, 5);
    assert.deepEqual([some.allocated_ips, some.available_ips, some.first_available], [3, 2, '10.9.0.4']);
    assert.deepEqual(
      some.pools.map(({ allocated_ips, available_ips }) => [allocated_ips, available_ips]),
      [
        [1, 1],
        [2, 1],
      ],
    );
    const all = await define(4, 6);
    assert.deepEqual([all.available_ips, all.utilization_percent, all.first_available], [0, 100, null]);
    assert.equal((await admin.summary()).levels.at(-1).networks, 1);
    const { secret } = await admin.tokens.create({ name: 'monitor', role: 'viewer' });
    const read = async (path: string) =>
      (await fetch(`${url}${path}`, { headers: { Authorization: `Bearer ${secret}` } })).text();
    assert.match(await read('/metrics'), /cidr="10\.9\.0\.0\/29",family="4",state="free"} 0$/m);
    assert.doesNotMatch(await read('/api/v1/networks?stats=true&has_room=true'), /10\.9\.0\.0\/29/);
    const { id } = await admin.networks.add({ cidr: '10.7.0.0/29' });
    await admin.allocations.create({ network: id, vm_id: 'half', count: 3 });
    const [fullest] = JSON.parse(await read('/api/v1/networks?stats=true&tree=true&sort=-utilization_percent'));
    assert.equal(fullest.name, 'lan');
  });

  it("the Proxmox agent reports that a guest's static address is unprotected if a proxy refuses its list of guests as too large", async (t) => {
    const { admin, pve1 } = await start(t, { all_guests: false });
    const { report } = HostsClient.prototype;
    const proxy = t.mock.method(HostsClient.prototype, 'report', function (host, body, options) {
      if (body.inventory) {
        throw new ApiError({ status: 413, details: {}, error: 'Too large', code: 'unknown' });
      }
      return report.call(this, host, body, options);
    });
    const problems = () => pve1.pass().then(async () => (await admin.hosts.get('pve1')).problems.join());
    pve1.root.define(100, vm(1, `${HOOK}ipconfig0: ip=10.9.0.5/29\n`));
    await pve1.preStart(100);
    pve1.root.defineContainer(201, veth(3, 'ip=192.0.2.1/24'));
    assert.equal(await problems(), '');
    pve1.root.defineContainer(200, veth(2, 'ip=10.9.0.2/29'));
    assert.match(await problems(), /10\.9\.0\.2, .*1 MiB/);
    proxy.mock.restore();
    assert.equal(await problems(), '');
  });

  it('a Proxmox VM is allocated the static address in its ipconfig0, and cannot start if that address is taken, excluded, or in another subnet', async (t) => {
    const { admin, pve1, ips, count } = await start(t, { all_guests: false });
    await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.3'], excluded: ['10.9.0.6'] });
    pve1.root.define(100, vm(1, `${HOOK}ipconfig0: ip=10.9.0.5/29\n`));
    await pve1.preStart(100);
    for (const [ip, cause] of [
      ['10.9.0.5', /VM 100 on pve1 has too/],
      ['10.9.0.6', /excluded/],
      ['10.8.0.1', /not in 10\.9\.0\.0/],
    ] as const) {
      pve1.root.define(101, vm(2, `${HOOK}ipconfig0: ip=${ip}/29\n`));
      await assert.rejects(pve1.preStart(101), cause);
      await pve1.preStart(100);
    }
    assert.deepEqual([await ips(100), await count()], ['10.9.0.5', 1]);
  });

  it("a dead Proxmox node's VM starts on another node, even if a stopped clone is configured with the same static address", async (t) => {
    const { admin, pve1, pve2, roots, get, ips, count } = await start(t, { all_guests: false });
    const configOf = (number: number) => vm(number, `${HOOK}name: web${number}\nipconfig0: ip=10.9.0.5/29\n`);
    pve1.root.define(100, configOf(1));
    await pve1.preStart(100);
    await pve1.host.stop();
    await admin.hosts.declareDead('pve1', { force: true });
    for (const root of roots) for (const number of [1, 2]) root.define(99 + number, configOf(number), 'pve2');
    await pve2.restart('reconnect');
    await pve2.pass();
    await assert.rejects(pve2.preStart(101), /VM 100 on pve2 has too/);
    await pve2.preStart(100);
    assert.deepEqual([await ips(100), (await get(100)).host, await count()], ['10.9.0.5', 'pve2', 1]);
  });

  it("a dead Proxmox node's VM does not start on another node while a clone is running with the same static address", async (t) => {
    const { admin, pve1, pve2, roots, ips } = await start(t, { all_guests: false });
    const configOf = (number: number, more = '') => vm(number, `${more}ipconfig0: ip=10.9.0.5/29\n`);
    pve1.root.define(100, configOf(1, HOOK));
    await pve1.preStart(100);
    await pve1.host.stop();
    await admin.hosts.declareDead('pve1', { force: true });
    for (const root of roots) {
      root.define(100, configOf(1, HOOK), 'pve2');
      root.define(101, configOf(2), 'pve2');
      root.define(102, configOf(3), 'pve3');
    }
    await pve2.restart('reconnect');
    await pve2.pass();
    pve2.root.run(101, `uuid=${uuidOf(2)}`);
    await assert.rejects(pve2.preStart(100), /the running VM 101 on pve2 has too/);
    pve2.root.stop(101);
    for (const key of ['pve2.3-vm', 'pve-vm-9.0']) {
      pve2.root.write(
        'etc/pve/.rrd',
        `${key}/101:0:web:stopped:0:1767000000\n${key}/102:75:web:running:0:1767000000\n`,
      );
      await assert.rejects(pve2.preStart(100), /the running VM 102 on pve3 has too/);
    }
    pve2.root.setMembers(['pve1', 'pve2', 'pve3'], 'pve3');
    await pve2.preStart(100);
    assert.equal(await ips(100), '10.9.0.5');
  });

  it('a Proxmox VM that loses its UUID and hookscript keeps its address, even on another node', async (t) => {
    const { pve1, pve2, roots, get, ips } = await start(t, { all_guests: false });
    pve1.root.define(100, vm(1, HOOK));
    await pve1.preStart(100);
    const changed = vm(1).replace(/uuid=.*/, 'serial=abc');
    pve1.root.define(100, changed);
    await pve1.restart('reconnect');
    await pve1.pass();
    for (const root of roots) root.define(100, changed, 'pve2');
    for (const node of [pve2, pve1]) await node.pass();
    const { vm_id, host } = await get(100);
    assert.deepEqual([vm_id, host, await ips(100)], [uuidOf(1), 'pve2', '10.9.0.2']);
  });
});

describe('a guest without the hookscript', () => {
  it('the agent allocates an address for a cloned Proxmox guest without the hookscript only after Proxmox removes the clone lock', async (t) => {
    const { pve1, ips, count, holds } = await start(t);
    pve1.root.define(100, vm(1, 'lock: clone\n'));
    await pve1.pass();
    assert.equal(await count(), 0);
    for (const [more, ip] of [
      ['', '10.9.0.2'],
      ['ipconfig0: ip=10.9.0.5/29\n', '10.9.0.5'],
    ]) {
      pve1.root.define(100, vm(1, more));
      assert.deepEqual([await pve1.pass(), await ips(100)], ['', ip]);
    }
    await eventually(async () => assert.equal((await pve1.pass()) + (await holds('pve1')), ''));
  });

  it('two Proxmox guests without the hookscript can swap their addresses', async (t) => {
    const { pve1, ips, problems } = await start(t);
    for (const number of [1, 2]) pve1.root.define(100 + number, vm(number));
    await pve1.pass();
    const swapped = [await ips(102), await ips(101)];
    for (const number of [1, 2]) {
      pve1.root.define(100 + number, vm(number, `ipconfig0: ip=${swapped[number - 1]}/29\n`));
    }
    await eventually(async () => assert.equal(await pve1.pass(), ''));
    assert.deepEqual([await ips(101), await ips(102), await problems()], [...swapped, '']);
  });

  it('the agent releases the address of a Proxmox guest that becomes a template, even if all guests do so at once', async (t) => {
    const { pve1, count } = await start(t);
    for (const [more, expected] of [
      ['', 3],
      ['template: 1\n', 0],
    ] as const) {
      for (const number of [1, 2, 3]) pve1.root.define(100 + number, vm(number, more));
      await pve1.pass();
      assert.equal(await count(), expected);
    }
  });

  it('if all Proxmox guests are destroyed at once, their addresses are released only when no VM is being created or restored', async (t) => {
    const { pve1, count } = await start(t);
    for (const number of [1, 2, 3]) pve1.root.define(100 + number, vm(number));
    await pve1.pass();
    pve1.root.define(110, 'lock: create\n');
    for (const vmid of [101, 102, 103]) pve1.root.define(vmid, 'lock: destroyed\n');
    for (const vmid of [101, 102]) pve1.root.destroy(vmid);
    await pve1.pass();
    assert.equal(await count(), 3);
    pve1.root.destroy(110);
    await pve1.pass();
    assert.equal(await count(), 0);
  });

  it('Proxmox guests keep their addresses if all their configuration files vanish at once, by hand or in a restart of pmxcfs', async (t) => {
    const { pve1, count } = await start(t);
    for (const isRestart of [false, true]) {
      for (const number of [1, 2, 3]) pve1.root.define(100 + number, vm(number));
      await pve1.pass();
      for (const vmid of [101, 102, 103]) pve1.root.destroy(vmid);
      if (isRestart) {
        pve1.root.write('etc/pve/.version', '{"starttime": 2}');
        pve1.root.write('etc/pve/.vmlist', '{"version": 1000}');
      }
      await pve1.pass();
      assert.equal(await count(), 3);
    }
  });

  it('when a Proxmox guest without the hookscript moves to another node, ippool records the new host without logging a refused start', async (t) => {
    const { admin, pve1, pve2, roots, get } = await start(t);
    pve1.root.define(100, vm(1));
    await pve1.pass();
    for (const root of roots) root.define(100, vm(1), 'pve2');
    await pve2.pass();
    assert.equal((await get(100)).host, 'pve2');
    assert.doesNotMatch(JSON.stringify(await admin.vms.why(uuidOf(1))), /"refused\w*":\{/);
  });

  it('a Proxmox guest tagged ippool-ignore gets no new addresses, but keeps its existing address, even when it moves to another node', async (t) => {
    const { admin, pve1, pve2, roots, get, count } = await start(t);
    pve1.root.define(100, vm(1));
    pve1.root.define(101, vm(2, IGNORE));
    await pve1.pass();
    for (const root of roots) root.define(100, vm(1, `${IGNORE}net1: virtio=${macOf(3)},bridge=br0\n`), 'pve2');
    for (const node of [pve1, pve2]) await node.pass();
    assert.deepEqual([(await get(100)).host, await count()], ['pve2', 1]);
    assert.match((await admin.vms.why('101')).links[0].text, /has the tag ippool-ignore/);
  });

  it('the released address of a Proxmox guest without the hookscript stays blocked if the agent cannot tell whether the guest ran', async (t) => {
    const { admin, pve1, holds } = await start(t);
    pve1.root.define(100, vm(1));
    await pve1.pass();
    await admin.vms.delete(uuidOf(1));
    await eventually(async () => assert.equal(await holds('pve1'), '10.9.0.2 unchecked'));
    pve1.root.define(100, vm(1), 'pve3');
    await pve1.pass();
    assert.equal(await holds('pve1'), '10.9.0.2 unchecked');
  });

  it('while the service is down, a Proxmox container without the hookscript that moves from a failed node gets its address on the new node', async (t) => {
    const { pve1, pve2, get } = await start(t);
    pve1.root.defineContainer(200, veth(1));
    await pve1.pass();
    await pve1.host.stop();
    await pve2.restart('cutOff');
    pve2.root.defineContainer(200, veth(1));
    pve2.root.setContainerRunning(200, true);
    assert.equal(await pve2.pass(), '');
    assert.match(pve2.host.lines('dhcp').join(), /10\.9\.0\.2/);
    await pve2.restart('reconnect');
    await pve2.pass();
    assert.equal((await get(200)).host, 'pve2');
  });

  it('the Proxmox agent retries with backoff if the service refuses a VM because it belongs to a host outside the Proxmox cluster', async (t) => {
    const { pve1, pve2, get } = await start(t);
    pve1.root.define(100, vm(1));
    await pve1.pass();
    pve2.root.setMembers(['pve2']);
    pve2.root.define(100, vm(1));
    pve2.root.run(100, `uuid=${uuidOf(1)}`);
    const starts = t.mock.method(pve2.host.agent.starts, 'start');
    for (let polls = 0; polls < 20; polls++) {
      assert.match(String(await pve2.reconciler.poll()), /host pve1.*ippool force 100/);
    }
    assert.equal(starts.mock.callCount(), 5);
    pve2.host.agent.gate.force('100');
    assert.deepEqual([await pve2.pass(), (await get(100)).host], ['', 'pve2']);
  });

  for (const [mark, copy] of [
    ['UUID', vm(1, 'name: copy\n')],
    ['MAC', vm(1, 'name: copy\n').replace(uuidOf(1), uuidOf(2))],
  ]) {
    it(`a Proxmox guest keeps its allocation when a copy with the same ${mark} appears, and the copy cannot start`, async (t) => {
      const { pve1, get, count, problems } = await start(t);
      pve1.root.define(105, vm(1, 'name: web\n'));
      await pve1.pass();
      pve1.root.define(100, copy);
      await pve1.pass();
      assert.match(await problems(), new RegExp(`^Cannot serve VM 100 .* VM 105 on pve1 has the same ${mark}`));
      await assert.rejects(pve1.preStart(100));
      pve1.root.define(105, 'lock: create\n');
      await pve1.pass();
      assert.deepEqual([(await get(105)).hostname, await count()], ['web', 1]);
    });
  }

  for (const all_guests of [true, false]) {
    it(`${all_guests ? 'with' : 'without'} --all-guests, a copy that runs beside its original is an error that names only the copy, until it stops`, async (t) => {
      const { admin, pve1, problems } = await start(t, { all_guests });
      pve1.root.define(105, vm(1, `${HOOK}name: web\n`));
      await pve1.preStart(105);
      await pve1.hooks.settle({ id: uuidOf(1), config: { vmid: '105' } });
      pve1.root.run(105, `uuid=${uuidOf(1)}`);
      await pve1.pass();
      pve1.root.define(230, vm(1, 'name: copy\n'));
      pve1.root.run(230, `uuid=${uuidOf(1)}`);
      await pve1.pass();
      assert.deepEqual((await problems()).match(/Cannot serve VM \d+/g), ['Cannot serve VM 230']);
      const listed = async () => (await admin.summary()).vm_problems.filter(({ code }) => code === 'guest_problem');
      const [{ severity, remedy }] = await listed();
      assert.equal(severity, 'error');
      assert.match(remedy, /give the copy new MACs/);

      const filter = [{ vm_id: '230', kind: 'address', vrf: 'default', mac: macOf(1), ip: '10.9.0.2', blocked: false }];
      await admin.hosts.report('pve1', { bindings: [{ networks: ['lan'] }], filter });
      const { links } = await admin.vms.why(uuidOf(1));
      assert.match(links.find(({ code }) => code === 'port_filter').remedy, /^Stop the copy with qm stop 230\./);

      pve1.root.stop(230);
      await pve1.pass();
      assert.deepEqual(
        (await listed()).map((each) => each.severity),
        all_guests ? ['note'] : [],
      );
    });
  }
});

describe('a change of ipconfig0 while the VM runs', () => {
  const OLD = 'ipconfig0: ip=10.9.0.2/29\n';
  const NEW = 'ipconfig0: ip=10.9.0.3/29\n';
  const DHCP = 'ipconfig0: ip=dhcp\n';
  /** Proxmox keeps the former options in this section until the next start. */
  const changed = (options: string, former: string) => `${options}\n[special:cloudinit]\n${former}`;

  for (const hook of ['', HOOK]) {
    for (const [what, before, former] of [
      ['another static address', OLD, OLD],
      ['DHCP', DHCP, DHCP],
      ['no ipconfig0', '', 'added: ipconfig0\n'],
    ]) {
      it(`a running Proxmox VM with ${what} and ${hook ? 'the' : 'no'} hookscript gets its new static address at its next start, and no other VM gets either`, async (t) => {
        const { admin, pve1, ips, problems } = await start(t);
        const boot = async (options: string) => {
          pve1.root.define(100, vm(1, `name: web\n${hook}${options}`));
          if (hook) await pve1.preStart(100);
          pve1.root.run(100, `uuid=${uuidOf(1)}`);
          assert.equal(await pve1.pass(), '');
        };
        await boot(before);
        pve1.root.define(100, vm(1, changed(`name: web\n${hook}${NEW}`, former)));
        await pve1.restart('reconnect');
        assert.deepEqual([await pve1.pass(), await problems(), await ips(100)], ['', '', '10.9.0.2']);
        assert.deepEqual(pve1.host.lines('hosts'), ['10.9.0.2 web']);
        assert.equal((await admin.allocations.create({ network: 'lan', vm_id: 'other' })).ip, '10.9.0.4');
        // As in `qm reboot`, no pass sees the VM stopped.
        await boot(NEW);
        assert.deepEqual([await problems(), await ips(100)], ['', '10.9.0.3']);
      });
    }
  }

  /** VM 100 has run with the old address, and is now configured with the new one. */
  async function reconfigured(t: TestContext, more = '') {
    const site = await start(t, { all_guests: false });
    site.pve1.root.define(100, vm(1, `name: web\n${HOOK}${OLD}`));
    await site.pve1.preStart(100);
    site.pve1.root.define(100, vm(1, `name: web\n${HOOK}${NEW}${more}`));
    await site.pve1.pass();
    return site;
  }

  it('a Proxmox VM with a new ipconfig0 waits for a slow service instead of using the cache', async (t) => {
    const { pve1, ips } = await reconfigured(t);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const slow = t.mock.method(HostsClient.prototype, 'declareVm', function (...args) {
      t.mock.timers.tick(5000);
      t.mock.timers.reset();
      slow.mock.restore();
      return this.declareVm(...args);
    });
    const { isCached } = await pve1.preStart(100);
    assert.deepEqual([isCached, await ips(100)], [false, '10.9.0.3']);
  });

  it('the refusal of a Proxmox VM with a new ipconfig0 names the service if that is down', async (t) => {
    const { pve1 } = await reconfigured(t);
    await pve1.restart('cutOff');
    await assert.rejects(pve1.preStart(100), /Cannot reach .* Without the service/);
  });

  it('a resume from hibernation moves the name to the new ipconfig0, and the address that the guest still uses stays held', async (t) => {
    const { pve1, holds } = await reconfigured(t, 'vmstate: local:100/state.raw\nlock: suspended\n');
    await pve1.preStart(100);
    pve1.root.define(100, vm(1, `name: web\n${HOOK}${NEW}`));
    pve1.root.run(100, `uuid=${uuidOf(1)}`);
    await pve1.pass();
    await pve1.host.caughtUp();
    assert.deepEqual(pve1.host.lines('hosts'), ['10.9.0.3 web']);
    assert.match(await holds('pve1'), /^10\.9\.0\.2 /);
  });

  it('a Proxmox VM that migrates before its new ipconfig0 takes effect keeps its address', async (t) => {
    const { pve1, pve2, roots, get, ips } = await start(t);
    pve1.root.define(100, vm(1, OLD));
    await pve1.pass();
    for (const root of roots) root.define(100, vm(1, changed(NEW, OLD)), 'pve2');
    pve2.root.run(100, `uuid=${uuidOf(1)}`);
    assert.deepEqual([await pve2.pass(), (await get(100)).host, await ips(100)], ['', 'pve2', '10.9.0.2']);
  });

  it("a clone that has booted with its original's address is reported until the advised reboot applies its new ipconfig0", async (t) => {
    const { pve1, ips, problems } = await start(t);
    pve1.root.define(100, vm(1, OLD));
    await pve1.pass();
    pve1.root.define(101, vm(2, changed(NEW, OLD)));
    pve1.root.run(101, `uuid=${uuidOf(2)}`);
    await pve1.pass();
    assert.match(await problems(), /has booted with 10\.9\.0\.2, which VM 100 on pve1 has too.* qm reboot 101$/);
    pve1.root.define(101, vm(2, NEW));
    assert.deepEqual([await pve1.pass(), await problems(), await ips(101)], ['', '', '10.9.0.3']);
  });
});

describe('a backup that is restored beside its original with --unique', () => {
  async function restore(t: TestContext, name = 'web') {
    const site = await start(t);
    const { admin, pve1, pve2, roots } = site;
    await admin.networks.update('lan', { domain: 'vm.test' });
    for (const root of roots) root.define(100, vm(1, 'name: web\n'), 'pve2');
    await pve2.pass();
    await pve1.pass();
    await eventually(() => assert.match(pve1.host.lines('hosts').join(), /web\.vm\.test/));
    pve1.root.define(101, vm(2, `name: ${name}\n`));
    await pve1.pass();
    await pve1.pass();
    return { ...site, codes: async () => (await admin.summary()).vm_problems.map(({ code }) => code) };
  }

  for (const name of ['web', 'WEB.vm.test']) {
    it(`a Proxmox guest called ${name} gets no name that another VM has until it runs`, async (t) => {
      const { pve1, get, ips, codes } = await restore(t, name);
      assert.deepEqual([(await get(101)).hostname, await ips(101), await codes()], [null, '10.9.0.3', []]);
      pve1.root.run(101, `uuid=${uuidOf(2)}`);
      await pve1.pass();
      assert.deepEqual(await codes(), ['duplicate_name']);
      pve1.root.define(101, vm(2, 'name: copy\n'));
      await pve1.pass();
      await eventually(async () => assert.deepEqual([(await get(101)).hostname, await codes()], ['copy', []]));
    });
  }

  it('a Proxmox guest that has never run gets its name when the other VM gives that name up', async (t) => {
    const { pve1, pve2, get } = await restore(t);
    pve2.root.define(100, vm(1, 'name: old\n'));
    await pve2.pass();
    await eventually(async () => assert.equal((await pve1.pass()) + (await get(101)).hostname, 'web'));
  });
});

describe('the address tag', () => {
  it('the agent writes a removed tag again, at most once in five minutes, but follows a new address at once', async (t) => {
    const { pve1 } = await start(t);
    const { root, host, hooks } = pve1;
    root.write('bin/qm', `#!/bin/sh\necho "$4" >> ${root.pathOf('calls')}\n`);
    chmodSync(root.pathOf('bin/qm'), 0o755);
    root.write('calls', '');
    root.write('etc/pve/nodes/pve1/ippool/tags.setting', '');
    const options = { agent: host.agent, hooks, files: root.files, log: console, signal: t.signal };
    const writer = new TagWriter({ ...options, PATH: root.pathOf('bin') });
    const writesAfter = async (more: string, polls: number) => {
      root.define(100, vm(1, more));
      await pve1.pass();
      for (let left = polls; left > 0; left--) await writer.poll();
      const calls = readFileSync(root.pathOf('calls'), 'utf8');
      root.write('calls', '');
      return calls;
    };
    assert.equal(await writesAfter('', 1), 'ippool-10.9.0.2\n');
    assert.equal(await writesAfter('tags: db\n', 299), '');
    assert.equal(await writesAfter('tags: db\n', 1), 'db;ippool-10.9.0.2\n');
    assert.equal(await writesAfter('tags: db\nipconfig0: ip=10.9.0.5/29\n', 1), 'db;ippool-10.9.0.5\n');
  });
});

describe('a guest that needs no address', () => {
  it('ippool why explains that a Proxmox guest has no address because it is a template, is configured manually, or is on an unmanaged VLAN', async (t) => {
    const { admin, pve1, get, problems } = await start(t);
    pve1.root.defineContainer(200, veth(2, 'ip=manual'));
    pve1.root.defineContainer(201, veth(3, 'ip=192.0.2.1/24'));
    pve1.root.defineContainer(202, veth(4, 'tag=30,ip=dhcp'));
    pve1.root.define(100, vm(1));
    pve1.root.define(101, vm(1).replace('br0', 'lab'));
    await pve1.pass();
    for (const [vmid, reason] of [
      ['200', /container 200 .* neither ip=dhcp nor/],
      ['201', /container 201 .* neither ip=dhcp nor/],
      ['202', /container 202 .* no NIC on a bridge or VLAN/],
      ['900', /VM 900 .* is a template/],
    ] as const) {
      assert.match((await admin.vms.why(vmid)).links[0].text, reason);
    }
    await assert.rejects(get(101), { code: 'allocation_not_found' });
    assert.equal(await problems(), '');
  });
});

describe('a container', () => {
  it('no VM gets the static address of a Proxmox container with VLAN tag 1 on a VLAN-aware bridge', async (t) => {
    const { pve1, ips } = await start(t);
    pve1.root.write('sys/class/net/br0/bridge/vlan_filtering', '1\n');
    pve1.root.defineContainer(200, veth(2, 'tag=1,ip=10.9.0.2/29'));
    pve1.root.define(100, vm(1));
    await pve1.pass();
    assert.deepEqual([await ips(100), await ips(200)], ['10.9.0.3', '10.9.0.2']);
  });

  it('a Proxmox container gets an address only if its ip or ip6 option is dhcp, or a static address inside a network that ippool manages', async (t) => {
    const { pve1, ips, count } = await start(t, { networks: ['lan', 'six'] });
    pve1.root.defineContainer(201, veth(2, 'ip=manual,ip6=auto'));
    pve1.root.defineContainer(202, veth(3, 'ip=192.0.2.1/24'));
    pve1.root.setContainerRunning(200, true);
    for (const [options, expected] of [
      ['ip=dhcp', '10.9.0.2'],
      ['ip=dhcp,ip6=dhcp', '10.9.0.2,fd00::2'],
      ['ip=dhcp,ip6=FD00:0::9/64', '10.9.0.2,fd00::9'],
    ]) {
      pve1.root.defineContainer(200, veth(1, options));
      assert.deepEqual([await pve1.pass(), await ips(200)], ['', expected]);
    }
    assert.equal(await count(), 2);
  });

  it('a Proxmox container gets a new ID in ippool only if all its MACs change, and keeps its static address even then', async (t) => {
    const { pve1, get, ips } = await start(t);
    const ids: string[] = [];
    const second = veth(2, 'ip=10.9.0.5/29', 'net1');
    for (const text of [veth(1) + second, second, veth(3, 'ip=10.9.0.5/29')]) {
      pve1.root.defineContainer(200, text);
      assert.equal(await pve1.pass(), '');
      ids.push((await get(200)).vm_id);
    }
    assert.deepEqual([ids[0] === ids[1], ids[1] === ids[2], await ips(200)], [true, false, '10.9.0.5']);
  });

  it('a Proxmox container keeps its address while it runs without a configuration file', async (t) => {
    const { pve1, count } = await start(t);
    pve1.root.defineContainer(200, veth(1));
    pve1.root.setContainerRunning(200, true);
    await pve1.pass();
    pve1.root.defineContainer(200, '');
    await pve1.pass();
    pve1.root.destroy(200);
    await pve1.pass();
    assert.equal(await count(), 1);
    pve1.root.setContainerRunning(200, false);
    await pve1.pass();
    assert.equal(await count(), 0);
  });

  it("a Proxmox container's released address stays blocked until its cgroup has no processes", async (t) => {
    const { admin, pve1, get, holds, count } = await start(t, { all_guests: false });
    pve1.root.defineContainer(200, HOOK + veth(1));
    await pve1.preStart(200);
    pve1.root.setContainerRunning(200, true);
    await admin.vms.delete((await get(200)).vm_id);
    await eventually(async () => assert.equal((await pve1.pass()) + (await holds('pve1')), '10.9.0.2 running'));
    pve1.root.setContainerRunning(200, false);
    await eventually(async () => assert.equal((await pve1.pass()) + (await holds('pve1')), ''));
    assert.equal(await count(), 0);
  });
});
