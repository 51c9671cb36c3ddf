import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { localCounter } from '../../../../src/server/http/limits/counter.ts';
import { RateLimits } from '../../../../src/server/http/limits/rate-limits.ts';
import type { AppOptions } from '../../../support/app.ts';
import { MAC, nic, startVmSite } from '../../http/vms/site.ts';
import { cniBody, cniResultOf } from '../../../support/cni-body.ts';

interface Caller {
  readonly id?: string;
  readonly host?: string;
  readonly machine?: string;
  readonly ifname?: string;
  readonly args?: string;
  readonly ipam?: object;
  readonly config?: object;
}

async function start(options: AppOptions = {}) {
  const site = await startVmSite({ sticky_seconds: 86_400, ...options });
  const call = async (
    command: string,
    { id = 'c1', host = 'a', machine = '', ifname = 'eth0', args = '', ipam, config }: Caller = {},
  ) => {
    const { text } = await site.api
      .post(`/cni/v2/${command}`)
      .set({ 'CNI-Host': host, 'CNI-Machine': machine, 'CNI-ContainerID': id, 'CNI-Ifname': ifname, 'CNI-Args': args })
      .send(
        cniBody({ cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: 'lan', ...ipam }, ...config }),
      );
    return text.endsWith('{}') ? 'ok' : cniResultOf(text);
  };
  const add = async (caller?: Caller) => {
    const result = await call('ADD', caller);
    assert.ok(result.ips, result.msg);
    return result.ips[0].address;
  };
  return { ...site, addNetwork: site.add, call, add, allocated: () => site.ips('') };
}

it('CNI ADD gives each container its own /30 and gateway in a network that is configured with one subnet per VM', async () => {
  const { addNetwork, call } = await start();
  await addNetwork('10.200.0.0/24', { name: 'micro', subnet_length: 30 });
  const ipsOf = async (id: string) => (await call('ADD', { id, ipam: { network: 'micro' } })).ips;
  assert.deepEqual(await ipsOf('c1'), [{ address: '10.200.0.2/30', gateway: '10.200.0.1' }]);
  assert.deepEqual(await ipsOf('c2'), [{ address: '10.200.0.6/30', gateway: '10.200.0.5' }]);
});

const launcher = (id: string, host: string, mac = MAC, guest = 'web'): Caller => ({
  id,
  host,
  args: `IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=virt-launcher-${guest}-${id.padStart(5, 'x')};MAC=${mac}`,
});

describe('the CNI routes', () => {
  it('the plugin of 1.2.0 gets no address, and is told to be replaced', async () => {
    const site = await start();
    const { body } = await site.api
      .post('/cni/v1/ADD')
      .set({ 'CNI-Host': 'a', 'CNI-ContainerID': 'c1', 'CNI-Ifname': 'eth0' })
      .send({ cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: 'lan' } })
      .expect(404);
    assert.match(body.msg, /replace the plugin/);
    assert.deepEqual(await site.allocated(), []);
  });

  it("CNI ADD returns an on-link route to a gateway outside the container's prefix, or a warning if cniVersion is too old for such routes", async () => {
    const site = await start();
    await site.patch('/networks/lan', { point_to_point: true });
    const ipam = { routes: [{ dst: '0.0.0.0/0' }] };
    const { ips, routes, warnings } = await site.call('ADD', { ipam });
    assert.deepEqual([ips, warnings], [[{ address: '10.1.0.2/32', gateway: '10.1.0.1' }], undefined]);
    assert.deepEqual(routes, [
      { dst: '10.1.0.1/32', gw: '0.0.0.0', scope: 253 },
      { dst: '0.0.0.0/0', gw: '10.1.0.1' },
    ]);
    const older = await site.call('ADD', { ipam, config: { cniVersion: '1.0.0' } });
    assert.deepEqual([older.routes, older.warnings.length], [[], 1]);
  });

  it('for a container with a /32, CNI ADD returns exactly one on-link route to the gateway and one to the next hop of each configured route', async () => {
    const site = await start();
    const routesFor = async (...routes: object[]) => (await site.call('ADD', { ipam: { routes } })).routes;
    const direct = (ip: string) => ({ dst: `${ip}/32`, gw: '0.0.0.0', scope: 253 });
    const route = { dst: '10.9.0.0/16', gw: '10.1.0.9' };
    assert.deepEqual(await routesFor(route), [route]);
    await site.patch('/networks/lan', { point_to_point: true });
    assert.deepEqual(await routesFor(), [direct('10.1.0.1')]);
    assert.deepEqual(await routesFor(direct('10.1.0.1')), [direct('10.1.0.1')]);
    assert.deepEqual(await routesFor(route), [direct('10.1.0.1'), direct('10.1.0.9'), route]);
    assert.match((await site.call('ADD', { config: { cniVersion: '1.0.0' } })).warnings.join(), /set cniVersion/);
  });

  it('for a /128, CNI ADD returns an on-link route to the gateway and omits the gateway field, unless isGateway is set', async () => {
    const site = await start();
    await site.patch('/networks/lan6', { point_to_point: true });
    const ipam = { network: 'lan6', routes: [{ dst: '::/0' }] };
    const { ips, routes } = await site.call('ADD', { ipam });
    assert.deepEqual(ips, [{ address: 'fd00:1::2/128' }]);
    assert.deepEqual(routes, [{ dst: 'fd00:1::1/128' }, { dst: '::/0', gw: 'fd00:1::1' }]);
    for (const config of [{ isGateway: true }, { isDefaultGateway: true }]) {
      const result = await site.call('ADD', { ipam, config });
      assert.deepEqual([result.ips[0].gateway, result.routes], ['fd00:1::1', []]);
      assert.match(result.warnings.join(), /unset isGateway/);
    }
  });

  it("CNI ADD omits a network's route that is for another IP family or for the container's own subnet, and warns about it", async () => {
    const site = await start();
    const ipv4 = ['10.1.0.0/24', '0.0.0.0/0'].map((to) => ({ to, via: '10.1.0.9' }));
    await site.patch('/networks/lan', { routes: [...ipv4, { to: 'fd00:9::/64', via: 'fd00:1::9' }] });
    const { routes, warnings } = await site.call('ADD');
    assert.deepEqual(routes, [{ dst: '0.0.0.0/0', gw: '10.1.0.9' }]);
    assert.match(warnings.join(), /fd00:9::\/64 is left out.*10\.1\.0\.0\/24 is left out/);
  });

  it('CNI ADD warns if the network has an MTU that the CNI configuration does not set', async () => {
    const site = await start();
    await site.patch('/networks/lan', { mtu: 1400 });
    assert.match((await site.call('ADD')).warnings.join(), /set mtu to 1400/);
    assert.equal((await site.call('ADD', { config: { mtu: 1400 } })).warnings, undefined);
  });

  it('CNI ADD returns the IPs, gateways, routes, and DNS servers in the format of the requested CNI version', async () => {
    const site = await start();
    await site.patch('/networks/lan', { dns_servers: ['10.9.0.53'], routes: [{ to: '10.9.0.0/16', via: '10.1.0.1' }] });
    const ipam = { network: ['lan', 'lan6'], routes: [{ dst: '0.0.0.0/0' }] };
    assert.deepEqual(await site.call('ADD', { ipam, config: { cniVersion: '0.3.1' } }), {
      cniVersion: '0.3.1',
      ips: [
        { version: '4', address: '10.1.0.2/24', gateway: '10.1.0.1' },
        { version: '6', address: 'fd00:1::2/64', gateway: 'fd00:1::1' },
      ],
      routes: [{ dst: '0.0.0.0/0' }, { dst: '10.9.0.0/16', gw: '10.1.0.1' }],
      dns: { nameservers: ['10.9.0.53'] },
    });
    assert.deepEqual((await site.call('ADD', { ipam })).ips[0], { address: '10.1.0.2/24', gateway: '10.1.0.1' });
  });

  it('a container gets the same address from CNI after DEL and ADD, and CHECK confirms its address', async () => {
    const site = await start();
    assert.equal(await site.call('DEL'), 'ok');
    const address = await site.add();
    assert.equal(await site.call('CHECK', { config: { prevResult: { ips: [{ address }] } } }), 'ok');
    assert.equal(
      (await site.call('CHECK', { config: { prevResult: { ips: [{ address: '10.1.0.9/24' }] } } })).code,
      101,
    );
    await site.call('DEL');
    assert.deepEqual(await site.allocated(), []);
    assert.equal((await site.call('CHECK')).details, 'allocation_not_found');
    await site.add({ id: 'c2' });
    assert.equal(await site.add(), address);
  });

  it("CNI does not give one container's address to another interface, or to the same container ID on another host", async () => {
    const site = await start();
    await site.add();
    assert.equal((await site.call('ADD', { host: 'b' })).details, 'host_mismatch');
    assert.equal((await site.call('ADD', { ifname: 'eth1', args: 'IP=10.1.0.2' })).code, 101);
    await site.call('DEL', { host: 'b' });
    assert.equal(await site.call('CHECK'), 'ok');
    await site.declare('libvirt-vm', [nic('eth0')], { host: 'b' });
    assert.equal((await site.call('ADD', { id: 'libvirt-vm' })).details, 'host_mismatch');
  });

  it('CNI gives the source and target pods of a migrating KubeVirt guest the same address, because they have the same MAC', async () => {
    const site = await start();
    const address = await site.add(launcher('p1', 'a'));
    assert.equal(await site.add({ ...launcher('p2', 'b'), ifname: 'net1' }), address);
    await site.call('DEL', launcher('p1', 'a'));
    await site.call('DEL', launcher('p1', 'a'));
    assert.deepEqual(await site.allocated(), ['10.1.0.2']);
    await site.call('DEL', { ...launcher('p2', 'b'), ifname: 'net1' });
    assert.deepEqual(await site.allocated(), []);
    assert.notEqual(await site.add(launcher('p3', 'a', '')), address);
    assert.equal(await site.add(launcher('p4', 'a')), address);
  });

  it('CNI CHECK and DEL find a KubeVirt guest without the arguments that Multus passes only to ADD', async () => {
    const site = await start();
    const address = await site.add(launcher('p1', 'a'));
    await site.add(launcher('p2', 'b'));
    assert.equal(await site.call('CHECK', { id: 'p1', config: { prevResult: { ips: [{ address }] } } }), 'ok');
    for (const other of [{ host: 'c' }, { ifname: 'eth1' }, { config: { name: 'x' } }]) {
      assert.equal((await site.call('CHECK', { id: 'p1', ...other })).details, 'allocation_not_found');
    }
    assert.equal(await site.call('DEL', launcher('p1', 'a', '')), 'ok');
    assert.deepEqual(await site.allocated(), ['10.1.0.2']);
    assert.equal(await site.call('DEL', { id: 'p2', host: 'b', ipam: { network: 'changed' } }), 'ok');
    assert.deepEqual(await site.allocated(), []);
  });

  it('CNI accepts every container ID and interface name that the specification allows', async () => {
    const site = await start();
    const ids = ['web-', 'web.', 'stats', 'x'.repeat(300), `${'x'.repeat(299)}y`];
    const valid = [
      ...ids.map((containerID) => ({ containerID, ifname: 'eth0' })),
      ...['net', 'net_', '_net', '-', 'a+b#1'].map((ifname) => ({ containerID: 'web', ifname })),
    ];
    const callers = valid.map(({ containerID: id, ifname }) => ({ id, ifname }));
    for (const caller of callers) await site.add(caller);
    assert.equal(await site.call('GC', { config: { 'cni.dev/valid-attachments': valid } }), 'ok');
    assert.equal((await site.allocated()).length, valid.length);
    const imported = await site.post('/import', (await site.get('/export')).body);
    assert.equal(imported.status, 200, imported.text);
    for (const caller of callers) {
      assert.equal(await site.call('CHECK', caller), 'ok');
      assert.equal(await site.call('DEL', caller), 'ok');
    }
    assert.deepEqual(await site.allocated(), []);
  });

  it('CNI ADD merges configured and network routes without duplicates, and drops those of an IP family that the container lacks', async () => {
    const site = await start();
    const routes = [
      { to: '10.9.0.0/16', via: '10.1.0.9' },
      { to: '10.8.0.0/16', via: '10.1.0.8' },
      { to: 'fd00:9::/64', via: 'fd00:1::9' },
    ];
    assert.equal((await site.patch('/networks/lan', { routes })).status, 200);
    const configured = [
      { dst: '10.9.0.0/16' },
      { dst: '10.8.0.0/16', gw: '10.1.0.7' },
      { dst: '0.0.0.0/0' },
      { dst: '0.0.0.0/0', gw: '10.1.0.1' },
      { dst: '0.0.0.0/0', table: 7 },
      { dst: '10.1.0.0/24' },
      { dst: 'FD00:9:0::/64' },
    ];
    const ipv4 = [{ dst: '10.9.0.0/16', gw: '10.1.0.9' }, configured[1], configured[2], configured[4]];
    assert.deepEqual((await site.call('ADD', { ipam: { routes: configured } })).routes, ipv4);
    assert.deepEqual((await site.call('ADD', { ipam: { routes: configured, network: ['lan', 'lan6'] } })).routes, [
      ...ipv4,
      { dst: 'fd00:9::/64', gw: 'fd00:1::9' },
    ]);
  });

  it('CNI refuses a second KubeVirt guest with the MAC of a running guest', async () => {
    const site = await start();
    await site.add(launcher('p1', 'a'));
    const clone = launcher('p2', 'b', MAC, 'clone');
    assert.equal((await site.call('ADD', clone)).details, 'mac_taken');
    await site.call('DEL', clone);
    assert.equal(await site.call('CHECK', launcher('p1', 'a')), 'ok');
    await site.call('DEL', launcher('p1', 'a'));
    await site.add(clone);
  });

  it('an address that CNI allocated is not released when a PUT of the VM omits it', async () => {
    const site = await start();
    await site.add({ ifname: 'eth1' });
    assert.deepEqual((await site.declare('c1', [nic('eth0', { networks: ['wan'] })])).released, []);
    assert.equal(await site.call('CHECK', { ifname: 'eth1' }), 'ok');
    await site.call('DEL', { ifname: 'eth1' });
    assert.deepEqual(await site.allocated(), ['10.2.0.2']);
  });

  for (const [what, path, body] of [
    ['a PUT of a VM', 'vms/c1', { nics: [nic('eth0')] }],
    ['a hypervisor', 'allocations', { network: 'lan', vm_id: 'c1', nic: 'eth0', host: 'b' }],
  ] as const) {
    it(`CNI DEL does not release a container's address if ${what} has requested the same allocation since the ADD`, async () => {
      const site = await start();
      await site.add();
      await site.api['nics' in body ? 'put' : 'post'](`/api/v1/${path}`).send(body).expect(200);
      await site.call('DEL');
      assert.deepEqual(await site.allocated(), ['10.1.0.2']);
    });
  }

  it("CNI GC does not release a container's former address that has been reassigned to a VM", async () => {
    const site = await start();
    await site.add();
    const [{ id }] = (await site.get('/allocations')).body;
    assert.equal((await site.patch(`/allocations/${id}`, { vm_id: 'db', force: true })).status, 200);
    await site.call('GC', { config: { 'cni.dev/valid-attachments': [] } });
    assert.deepEqual(await site.ips('?vm_id=db'), ['10.1.0.2']);
    assert.equal(await site.add({ id: 'db', host: 'b' }), '10.1.0.2/24');
  });

  it("CNI GC releases nothing after the plugin disconnects, because the plugin's list of live containers may be outdated", async (t) => {
    const site = await start();
    await site.add();
    let closed: Promise<unknown>;
    site.koa().middleware.unshift((ctx, next) => {
      closed = once(ctx.res, 'close');
      return next();
    });
    const request = site.api.post('/cni/v2/GC').set('CNI-Host', 'a');
    const collect = site.attachments.collect.bind(site.attachments);
    const collected = new Promise((resolve) => {
      t.mock.method(site.attachments, 'collect', async (...words) => {
        request.abort();
        await closed;
        resolve(await collect(...words));
      });
    });
    const config = { cniVersion: '1.1.0', name: 'vms', ipam: { network: 'lan' }, 'cni.dev/valid-attachments': [] };
    await Promise.allSettled([request.send(cniBody(config)), collected]);
    assert.deepEqual(await site.allocated(), ['10.1.0.2']);
  });

  it("if a VM with the container's ID was declared beforehand, CNI ADD returns that VM's address, and CNI DEL does not release it", async () => {
    const site = await start();
    await site.declare('c1', [nic('eth0', { networks: ['wan'] }), nic('eth1', { ips: ['10.1.0.50'] })]);
    const before = await site.get('/allocations');
    assert.equal(await site.add({ ifname: 'eth1' }), '10.1.0.50/24');
    await site.call('DEL', { ifname: 'eth1' });
    const summary = ({ body }) => body.map(({ ip, labels }) => ({ ip, labels }));
    assert.deepEqual(summary(await site.get('/allocations')), summary(before));
  });

  it('CNI takes a requested address from runtimeConfig first, then from args.cni, and then from CNI_ARGS', async () => {
    const site = await start();
    const args = 'IP=10.1.0.30';
    const cni = { cni: { ips: ['10.1.0.20'] } };
    const runtimeConfig = { ips: ['10.1.0.10/24'] };
    assert.equal(await site.add({ id: 'x', args, config: { args: cni, runtimeConfig } }), '10.1.0.10/24');
    assert.equal(
      await site.add({ id: 'y', args, config: { args: cni, runtimeConfig: { ips: null } } }),
      '10.1.0.20/24',
    );
    assert.equal(await site.add({ id: 'z', args }), '10.1.0.30/24');
  });

  it('CNI GC spares the containers of another machine with the same name, unless the configuration names that host', async () => {
    const site = await start();
    for (const caller of [{ id: 'own', machine: '1' }, { id: 'twin', machine: '2' }, { id: 'older' }]) {
      await site.add(caller);
    }
    const config = { 'cni.dev/valid-attachments': [] };

    await site.call('GC', { machine: '1', config });
    assert.deepEqual(await site.allocated(), ['10.1.0.3']);
    await site.call('GC', { machine: '1', config, ipam: { host: 'a' } });
    assert.deepEqual(await site.allocated(), []);
  });

  it('CNI GC releases the IPs of containers that are missing from valid-attachments, only for the calling host and configuration', async () => {
    const site = await start();
    const callers = [
      { id: 'stale' },
      { id: 'valid' },
      { id: 'far', host: 'b' },
      { id: 'other', config: { name: 'x' } },
    ];
    for (const caller of [...callers, launcher('p1', 'a'), launcher('p2', 'b')]) await site.add(caller);
    await site.declare('vm', [nic('eth0')]);
    const all = await site.allocated();
    const collect = (list?: object[] | null) => site.call('GC', { config: { 'cni.dev/valid-attachments': list } });
    await collect();
    assert.deepEqual(await site.allocated(), all);
    await collect([{ containerID: 'valid', ifname: 'eth0' }]);
    assert.deepEqual(await site.allocated(), all.slice(1));
    await collect(null);
    assert.deepEqual(await site.allocated(), all.slice(2));
  });

  it("during a renumbering, CNI ADD returns a container's new IP, CHECK accepts the old one, and DEL releases both", async () => {
    const site = await start();
    const old = await site.add();
    assert.equal((await site.post('/networks/lan/renumbering', { to: 'wan' })).status, 200);
    site.pass(10_000);
    await site.renumberingJob.run();
    assert.deepEqual(await site.allocated(), ['10.1.0.2', '10.2.0.2']);
    assert.equal(await site.call('CHECK', { config: { prevResult: { ips: [{ address: old }] } } }), 'ok');
    assert.deepEqual((await site.call('ADD')).ips, [{ address: '10.2.0.2/24', gateway: '10.2.0.1' }]);
    assert.equal(await site.call('DEL'), 'ok');
    assert.deepEqual(await site.allocated(), []);
  });

  it("while a network is being renumbered, CNI ADD allocates in the new network, and CNI GC releases stale containers' IPs in both", async () => {
    const site = await start();
    await site.add({ id: 'before' });
    await site.post('/networks/lan/renumbering', { to: 'wan' });
    site.pass(10_000);
    await site.renumberingJob.run();
    assert.equal(await site.add(), '10.2.0.3/24');
    assert.equal(await site.call('STATUS'), 'ok');
    await site.call('GC', { config: { 'cni.dev/valid-attachments': [] } });
    assert.deepEqual(await site.allocated(), []);
  });

  it('CNI STATUS returns error code 50 once the configured pool has no free IP, and code 7 for an unknown pool', async () => {
    const site = await start();
    await site.patch('/networks/lan', { pools: [{ name: 'one', range: '10.1.0.9-10.1.0.9' }] });
    const ipam = { pool: 'one' };
    assert.equal(await site.call('STATUS', { ipam }), 'ok');
    await site.add({ ipam });
    assert.equal((await site.call('STATUS', { ipam })).code, 50);
    assert.equal((await site.call('STATUS', { ipam: { pool: 'typo' } })).code, 7);
    assert.equal(await site.call('STATUS'), 'ok');
  });

  it('when a network has no free IP, CNI STATUS returns error code 50 and CNI ADD returns code 100', async () => {
    const site = await start();
    await site.addNetwork('10.3.0.0/30', { name: 'tiny', gateway: 'first' });
    const ipam = { network: 'tiny' };
    assert.equal(await site.call('STATUS', { ipam }), 'ok');
    await site.add({ ipam });
    assert.equal((await site.call('STATUS', { ipam })).code, 50);
    assert.match(site.log.at(-1).message, /: network net-\w+ \(10\.3\.0\.0\/30, VRF default\)/);
    assert.equal((await site.call('ADD', { id: 'c2', ipam })).code, 100);
  });

  it('CNI ADD rejects a setting of the host-local plugin, such as "subnet", and names the ippool command or flag to use instead', async () => {
    const site = await start();
    for (const [ipam, remedy] of [
      [{ resolvConf: '/etc/resolv.conf' }, /--dns-servers/],
      [{ subnet: '10.1.0.0/24' }, /ippool network add/],
    ] as const) {
      const refusal = await site.call('ADD', { ipam });
      assert.equal(refusal.code, 2);
      assert.match(JSON.stringify(refusal), remedy);
    }
  });

  it('CNI ADD refuses invalid input with a CNI error code, and the DEL that cleans up after it succeeds', async () => {
    const site = await start();
    const pool = await site.patch('/networks/wan', { pools: [{ name: 'ci', range: '10.2.0.10-10.2.0.20', ttl: 60 }] });
    assert.equal(pool.status, 200, pool.text);
    const cases: [Caller, number][] = [
      [{ ipam: { netwrok: 'wan' } }, 2],
      [{ id: '-a' }, 4],
      [{ ifname: 'x'.repeat(16) }, 4],
      [{ ifname: 'a b' }, 4],
      [{ ipam: { network: ['lan', 'typo'] } }, 7],
      [{ ipam: { network: 5 } }, 7],
      [{ ipam: { network: 'wan', pool: 'ci' } }, 7],
      [{ ipam: { routes: [{ dst: 'default' }] } }, 7],
      [{ ipam: { routes: [{ dst: '0.0.0.0/0', gw: 'router' }] } }, 7],
      [{ ipam: { routes: [{ dst: '0.0.0.0/0', gw: 'fd00:1::1' }] } }, 7],
      [{ host: 'localhost' }, 7],
      [{ args: 'IP=10.8.0.1' }, 101],
    ];
    await site.add({ id: 'other' }); // the first ADD also records its host
    const before = site.feed.position;
    for (const [caller, code] of cases) {
      assert.equal((await site.call('ADD', caller)).code, code, JSON.stringify(caller));
      assert.equal(await site.call('DEL', caller), 'ok', JSON.stringify(caller));
    }
    for (const command of ['ADD', 'DEL']) {
      assert.equal((await site.call(command, { config: { cniVersion: '0.2.0' } })).code, 1);
      assert.equal((await site.call(command, { id: '' })).code, 4);
    }
    assert.equal(site.feed.position, before);
  });

  it("CNI ADD counts against a token's rate limit, but DEL is never refused", async () => {
    const tokens = new TokenTable();
    tokens.requestQuotasOf = () => [{ caller: 'token:hv1', requests: 1 }];
    let role: string | undefined = undefined;
    const site = await start({
      identify: (request, id) => ({ ...anonymous(request, id), role }),
      limits: new RateLimits({ quotas: {}, counter: localCounter({}), proxies: [], tokens }),
    });
    role = 'allocator';
    await site.add();
    const { code, details } = await site.call('ADD', { id: 'c2' });
    assert.deepEqual([code, details], [11, 'rate_limited']);
    assert.equal(await site.call('DEL'), 'ok');
  });

  it("a token limited to other networks cannot add, check, or release a container's address through CNI", async () => {
    const site = await start();
    await site.add();
    site.limit({ networks: new Set([site.wan.id]) });
    assert.equal((await site.call('ADD', { id: 'c2' })).details, 'network_not_found');
    assert.equal((await site.call('CHECK')).details, 'allocation_not_found');
    await site.call('DEL');
    await site.call('GC', { config: { 'cni.dev/valid-attachments': [] } });
    site.limit({ host: 'a' });
    assert.equal((await site.call('DEL')).details, 'forbidden');
    site.limit({});
    assert.deepEqual(await site.allocated(), ['10.1.0.2']);
  });
});
