import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import { parseJoinSecret } from '../../../../src/api/joining/join-secret.ts';
import { recordAddress } from '../../../../src/cli/setup/outside-ranges.ts';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { changeLabels } from '../../../../src/core/own-labels.ts';
import { setupRequestFor } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import { startLan } from '../../../features/hypervisors/agent/service.ts';
import { startService } from '../../../cli/in-process.ts';
import { FakeMembership, UNPROBED } from '../../../support/fake-membership.ts';

const REQUEST = { networks: ['lan'], urls: ['https://ippool.test'] };
const FORBIDDEN = { code: 'forbidden' };
const OLD = ['dmi:11111111'];
const NEW = ['dmi:22222222'];
const mac = (number: number) => `52:54:00:00:00:0${number}`;
const refusedAs = (reason: string) => ({ code: 'unauthorized', details: { reason } });

async function start(t: TestContext, options = {}) {
  const site = await startLan(t, options);
  const add = async (host = 'hv2', request: object = REQUEST) =>
    parseJoinSecret((await site.admin.hosts.add(host, request)).secret).token;
  async function claim(secret: string, { host = 'hv2', machine = [], dryRun = false, is_set_up = false } = {}) {
    const body = { host_secret: newSecret(), setup_secret: newSecret(), is_set_up };
    await site.clientWith(secret).hosts.as({ version: '1', machine }).join(host, body, { dryRun });
    return { ...body, setup: site.clientWith(body.setup_secret), agent: site.clientWith(body.host_secret) };
  }
  const register = (host: string, machine = []) =>
    site.admin.hosts.as({ version: '1', machine }).report(host, { bindings: [{ networks: ['lan'] }] });
  const state = () => JSON.stringify([...site.app.reducers.snapshot().events]);
  return { ...site, add, claim, register, state };
}

async function statusOf(url: string, route: string, secret: string): Promise<number> {
  const [method, path] = route
    .replace('{host}', 'hv2')
    .replaceAll(/\{\w+\}/g, 'nothing')
    .split(' ');
  const response = await nodeFetch()(url + path, { method, headers: { Authorization: `Bearer ${secret}` } });
  await response.text();
  return response.status;
}

describe('a join secret', () => {
  it("a hypervisor's join secret is refused on routes that setup does not need, and on all routes once used", async (t) => {
    const cluster = new Cluster({
      membership: new FakeMembership([]),
      node: '1',
      name: undefined,
      ownsMembers: false,
      ...UNPROBED,
    });
    const { url, add, claim } = await start(t, { cluster });
    const last = 'DELETE /api/v1/hosts/{host}/join-secret';
    const routes = Object.keys(OPERATIONS_BY_ID).filter(
      (id) => OPERATIONS_BY_ID[id].permission !== 'public' && id !== last,
    );
    const passed = async (secret: string, refusal: number) => {
      const found = new Set<string>();
      for (const route of [...routes, last]) {
        if ((await statusOf(url, route, secret)) !== refusal) found.add(route.replace('/api/v1', ''));
      }
      return found;
    };
    const reads = [
      'GET /networks',
      'GET /networks/{network}',
      'GET /networks/{network}/reservations',
      'GET /allocations',
      'GET /hosts/{host}/join',
    ];
    const changes = [
      'POST /allocations',
      'PATCH /allocations/{id}',
      'POST /allocations/{id}/release',
      'PATCH /networks/{network}',
      'POST /networks/{network}/reservations',
      'DELETE /networks/{network}/reservations/{reservation}',
      'DELETE /hosts/{host}/join-secret',
    ];
    const secret = await add();
    assert.deepEqual(await passed(secret, 403), new Set([...reads, 'POST /hosts/{host}/join']));
    const { setup_secret, setup } = await claim(secret);
    assert.deepEqual(await passed(secret, 401), new Set());
    assert.deepEqual(await passed(setup_secret, 403), new Set([...reads, 'POST /hosts/{host}/join', ...changes]));
    await assert.rejects(setup.networks.list(), { code: 'unauthorized' });
  });

  it("the temporary token with which a joining hypervisor runs its setup is refused by the console's sign-in and the NetBox and CNI APIs", async (t) => {
    const { url, stop } = await startService({ memory: true, netbox: true });
    t.after(stop);
    const clientWith = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
    const request = { ...REQUEST, networks: ['default'] };
    await assert.rejects(clientWith().hosts.add('hv2', request), { code: 'last_admin' });
    const { hosts } = clientWith((await clientWith().tokens.create({ name: 'root', role: 'admin' })).secret);
    await hosts.add('hv2', request);
    const setup_secret = newSecret();
    await hosts.join('hv2', { host_secret: newSecret(), setup_secret });
    for (const route of [
      'GET /netbox/api/ipam/prefixes/',
      'POST /netbox/api/ipam/ip-addresses/',
      'POST /cni/v2/ADD',
      'POST /login/token',
    ]) {
      assert.equal(await statusOf(url, route, setup_secret), 403, route);
    }
  });

  it("a hypervisor's join secret can be exchanged for a host token only once, and is never stored in plain text", async (t) => {
    const { admin, add, claim, state } = await start(t);
    const secret = await add();
    const before = state();
    await claim(secret, { dryRun: true });
    await assert.rejects(claim(secret, { host: 'hv3' }), FORBIDDEN);
    assert.equal(state(), before);
    const results = await Promise.allSettled([claim(secret), claim(secret)]);
    assert.deepEqual(results.map(({ reason }) => reason?.details.reason).sort(), ['used', undefined]);
    const { setup, setup_secret, host_secret } = results.find(({ value }) => value).value;
    await assert.rejects(claim(setup_secret), refusedAs('used'));
    await add('hv3');
    await assert.rejects(setup.hosts.revokeJoinSecret('hv3'), FORBIDDEN);
    const { role, own, networks, expires_at } = (await admin.tokens.list()).find(({ name }) => name === 'hv2');
    assert.deepEqual(
      [role, own, networks, expires_at],
      ['allocator', true, [(await admin.networks.get('lan')).id], null],
    );
    for (const each of [secret, setup_secret, host_secret]) assert.ok(!(before + state()).includes(each));
  });

  it('the secret that lets a hypervisor join stops working after an hour, or when it is revoked or replaced', async (t) => {
    const { app, admin, add, claim } = await start(t);
    const replaced = await add();
    const revoked = await add();
    await assert.rejects(admin.tokens.rotate('join:hv2'), { code: 'invalid_request' });
    await admin.tokens.revoke('join:hv2');
    for (const secret of [replaced, revoked, newSecret()]) await assert.rejects(claim(secret), refusedAs('unknown'));
    const secret = await add();
    app.pass(3_599_000);
    await claim(secret, { dryRun: true });
    app.pass(1000);
    await assert.rejects(claim(secret), refusedAs('expired'));
    await add('hv3');
    assert.deepEqual(
      (await admin.tokens.list()).map(({ name }) => name),
      ['root', 'join:hv3'],
    );
  });

  it('when a hypervisor joins again, its new token replaces its former token and keeps the same quota', async (t) => {
    const { admin, add, claim, clientWith } = await start(t);
    await assert.rejects(add('root'), { code: 'token_exists' });
    const former = clientWith(
      (await admin.tokens.create({ name: 'hv2', role: 'allocator', own: true, addresses: 3 })).secret,
    );
    const secret = await add();
    await former.networks.list();
    await claim(secret);
    await assert.rejects(former.networks.list(), { code: 'unauthorized' });
    assert.equal((await admin.tokens.list()).find(({ name }) => name === 'hv2').addresses, 3);
  });

  it("a different machine can join under a registered hypervisor's name only after an admin has run ippool host replace", async (t) => {
    const { app, admin, add, claim, register } = await start(t);
    await register('hv2', OLD);
    await claim(await add('hv2', { urls: REQUEST.urls }), { machine: OLD });
    const secret = await add();
    await assert.rejects(claim(secret, { is_set_up: true }), { code: 'host_conflict' });
    await assert.rejects(claim(secret, { machine: NEW, dryRun: true }), { code: 'host_conflict' });
    await assert.rejects(admin.hosts.replace('hv2', { force: true }), { code: 'invalid_request' });
    await assert.rejects(claim(secret, { machine: NEW }), { code: 'host_conflict' });
    app.pass(3_000_000);
    await admin.hosts.replace('hv2');
    await claim(secret, { machine: NEW });
    await assert.rejects(claim(await add(), { machine: OLD }), { code: 'host_conflict' });
    app.pass(3_601_000);
    await assert.rejects(admin.hosts.replace('hv2'), { code: 'invalid_request' });

    await register('unmarked');
    await assert.rejects(claim(await add('unmarked'), { host: 'unmarked' }), { code: 'host_conflict' });
    await claim(await add('unmarked'), { host: 'unmarked', is_set_up: true });
  });

  it('a hypervisor that is joining can register its existing VMs, but cannot change the records of other hosts or users', async (t) => {
    const { admin, add, claim, register, state } = await start(t);
    await register('hv1');
    const network = 'wide';
    const at = (number: number) => ({ network, ip: `10.8.0.${number}` });
    const ranges = ['10.8.0.2-10.8.0.99'];
    await admin.networks.add({ name: network, cidr: '10.8.0.0/24', ranges, excluded: ['10.8.0.90'] });
    await admin.networks.add({ name: 'hidden', cidr: '10.7.0.0/24' });
    const foreign = await admin.allocations.create({ ...at(2), vm_id: 'foreign', host: 'hv1' });
    const imported = await admin.allocations.create({ ...at(3), vm_id: 'imported' });
    await admin.allocations.create(at(4));
    const reserved = await admin.networks.reserve(network, { range: at(5).ip, reason: 'printer' });
    const { setup } = await claim(await add('hv2', { ...REQUEST, networks: ['lan', network] }));
    const { allocations, networks } = setup;

    await assert.rejects(networks.update(network, { ranges: [] }), FORBIDDEN);
    await networks.update(network, { unique_mac: true, excluded: ['10.8.0.90', '10.8.0.91'] });
    const labels = changeLabels(undefined, { marks: { localTo: 'hv2' } });
    await networks.update(network, { labels });
    await recordAddress(setup, { ...at(201), vrf: 'default', vm_id: 'outside', mac: mac(6), host: 'hv2' });
    await allocations.update(imported.id, { mac: mac(3), hostname: 'imported' });
    await allocations.create({ ...at(4), vm_id: 'unnamed', mac: mac(4), host: 'hv2', claim: true });
    await allocations.release(
      (await allocations.create({ ...at(200), vm_id: 'own', mac: mac(5), host: 'hv2', outside_ranges: true })).id,
    );
    await networks.unreserve(network, (await networks.reserve(network, setupRequestFor(at(6).ip, 'lease'))).id);

    const before = state();
    for (const change of [
      () => allocations.release(foreign.id),
      () => allocations.release(imported.id),
      () => allocations.update(foreign.id, { mac: mac(7) }),
      () => allocations.update(imported.id, { mac: mac(7) }),
      () => allocations.update(foreign.id, { vm_id: 'mine', force: true }),
      () => allocations.update(imported.id, { vm_id: 'mine', force: true }),
      () => allocations.create({ ...at(2), vm_id: 'foreign', host: 'hv2' }),
      () => allocations.create({ ...at(8), vm_id: 'foreign', nic: 'eth1', host: 'hv2' }),
      () => allocations.create({ ...at(8), vm_id: 'new', host: 'hv1' }),
      () => allocations.create({ network, vm_id: 'new', host: 'hv2' }),
      () => networks.unreserve(network, reserved.id),
      () => networks.reserve(network, { range: '10.8.0.20-10.8.0.80', reason: 'all' }),
      () => networks.update(network, { dns_servers: ['10.8.0.9'] }),
      () => networks.update(network, { gateway: '10.8.0.9' }),
      () => networks.update(network, { unique_mac: false }),
      () => networks.update(network, { excluded: [] }),
      () => networks.update(network, { pools: [{ name: 'existing-1', range: '10.8.0.100-10.8.0.255' }] }),
      () => networks.update('lan', { pools: [{ name: 'brief', range: '10.9.0.2-10.9.0.6', max_ttl: 60 }] }),
      () => networks.update('lan', { labels }),
    ]) {
      await assert.rejects(change(), FORBIDDEN, String(change));
    }
    await assert.rejects(networks.get('hidden'), { code: 'network_not_found' });
    assert.equal(state(), before);
  });
});
