import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { serveFlags } from '../../src/cli/flags/serve-flags.ts';
import { Client } from '../../src/client/client.ts';
import { openFolder } from '../../src/server/wiring/compose.ts';
import { loadConfig } from '../../src/config/load.ts';
import { runCli } from '../support/cli.ts';
import { tableRows } from '../support/page.ts';
import { startServer } from '../support/server.ts';
import { startSite } from '../support/site.ts';

type Check = (site: Awaited<ReturnType<typeof startSite>>, t: TestContext) => unknown;

const allocate = (site: Parameters<Check>[0], body: object) =>
  site.post<{ ip?: string; hostname?: string }>('/ip/allocate', body);

/** A data folder that does not exist yet. */
function folderOf(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-compatibility-'));
  t.after(() => rmSync(dir, { recursive: true, force: true, maxRetries: 10 }));
  return join(dir, 'data');
}

/** A check for each difference, by the beginning of its row. */
const RUST: Readonly<Record<string, Check>> = {
  'A repeated `allocate` is 200': async (site) => {
    const statuses = [await allocate(site, { vm_id: 'a' }), await allocate(site, { vm_id: 'a' })].map((r) => r.status);
    assert.deepEqual(statuses, [201, 200]);
  },
  'A repeated `allocate` without `hostname`': async (site) => {
    await allocate(site, { vm_id: 'a', hostname: 'web' });
    assert.equal((await allocate(site, { vm_id: 'a' })).body.hostname, 'web');
  },
  'An unknown field is 400': async (site) => {
    assert.equal((await allocate(site, { vm_id: 'a', hostnme: 'web' })).status, 400);
  },
  'The server listens on 127.0.0.1': async (_, t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.kill('SIGKILL'));
    assert.equal(new URL(server.url).hostname, '127.0.0.1');

    // A proxy on this machine passes on the request of another.
    const headers = { 'X-Forwarded-For': '192.0.2.7' };
    assert.equal((await fetch(`${server.url}/api/v1/ip/stats`, { headers })).status, 401);
  },
  'The gateway is never allocated': async () => {
    const site = await startSite({ cidr: '10.0.0.0/30', gateway: { family: 4, value: 0x0a000002n } });
    assert.equal((await allocate(site, { vm_id: 'a' })).body.ip, '10.0.0.1');
    assert.equal((await allocate(site, { vm_id: 'b' })).status, 503);
  },
  'A released address is not the next one': async () => {
    const site = await startSite({ sticky_seconds: 60 });
    const { ip } = (await allocate(site, { vm_id: 'a' })).body;
    await site.remove('/ip/release/a').expect(200);
    assert.notEqual((await allocate(site, { vm_id: 'b' })).body.ip, ip);
    assert.equal((await allocate(site, { vm_id: 'a' })).body.ip, ip);
  },
  'Allocations survive a restart': async (_, t) => {
    const data = folderOf(t);
    const run = async (network: string) => {
      const server = await startServer({ args: ['--data', data, '--network', network] });
      t.after(() => server.kill('SIGKILL'));
      return server;
    };
    const first = await run('172.16.0');
    await new Client({ server: first.url }).allocations.create({ network: 'default', vm_id: 'a' });
    await first.stop();
    await assert.rejects(run('192.168.1'), /exited with 78: .* conflicts with --network/);
    assert.equal((await fetch(`${(await run('172.16.0')).url}/api/v1/ip/a`)).status, 200);
  },
  'A request without `vm_id`': async (site) => assert.equal((await allocate(site, {})).status, 400),
  '`allocations` and the other words': async (site) =>
    assert.equal((await allocate(site, { vm_id: 'allocations' })).status, 400),
  'A VM ID has at most 128': async (site) => {
    assert.equal((await allocate(site, { vm_id: 'a._:@-+~{}' })).status, 201);
    for (const vm_id of ['a b', 'é', 'a'.repeat(129)]) assert.equal((await allocate(site, { vm_id })).status, 400);
  },
  'Web pages of other sites': async ({ api }) => {
    const allocateWith = (header: string, text: string) =>
      api.post('/api/v1/ip/allocate').set(header, text).send({ vm_id: 'a' }).expect(403);
    await allocateWith('Origin', 'http://example.net');
    await allocateWith('Host', 'ippool.example.net').expect(/--allow-host/);
  },
};

const GO: Readonly<Record<string, Check>> = {
  'The same CIDR twice': async (site) => {
    await site.add('10.1.0.0/24');
    assert.equal((await site.post('/networks', { cidr: '10.1.0.0/24' })).status, 409);
    await site.add('10.1.0.0/24', { vrf: 'blue' });
  },
  'A CIDR with host bits': async (site) => {
    const refused = await site.post('/networks', { cidr: '10.1.0.1/16' });
    assert.equal(refused.status, 400);
    assert.match(refused.text, /10\.1\.0\.0\/16/);
  },
  'A network larger than /8': async (site) => {
    for (const cidr of ['10.0.0.0/7', '2000::/7', '0.0.0.0/8', '127.0.0.0/24', '::1/128', '::ffff:0:0/96']) {
      assert.equal((await site.post('/networks', { cidr })).status, 400);
    }
    await site.add('127.0.0.0/24', { special: true });
  },
  'An unknown filter': async (site) => {
    for (const query of ['netwrok_id=a', 'tenant_id=a', 'color=red']) {
      assert.equal((await site.get(`/allocations?${query}`)).status, 400);
    }
    assert.equal((await site.post('/allocations', { network_id: 'default', hostnmae: 'a' })).status, 400);
  },
  'An unknown network is 404': async (site) => {
    assert.equal((await site.post('/allocations', { network_id: 'net-123' })).status, 404);
    await site.remove('/networks/net-123').expect(404);
  },
  'A full network is 503': async (site) => {
    const { id } = await site.add('10.1.0.0/32');
    await site.give({ network_id: id });
    assert.equal((await site.post('/allocations', { network_id: id })).status, 503);
  },
  'The next address is not always the lowest': async (site) => {
    for (const [strategy, next] of [
      [undefined, '10.1.0.2'],
      ['lowest', '10.1.0.1'],
    ]) {
      const { id } = await site.add('10.1.0.0/24', { strategy, vrf: strategy });
      const { id: released } = await site.give({ network: id });
      await site.post(`/allocations/${released}/release`, undefined);
      assert.equal((await site.give({ network: id })).ip, next);
    }
  },
  'Errors are JSON': async (site) => {
    const { code } = (await site.get<{ code: string }>('/networks/net-123')).body;
    assert.equal(code, 'network_not_found');
  },
  'An empty list is `[]`': async (site) => assert.equal((await site.get('/allocations')).text.trim(), '[]'),
  'Flags take precedence': () => assert.equal(loadConfig({ port: '1' }, undefined, { IPAM_PORT: '2' }).port, 1),
  'The server listens on 127.0.0.1': () => {
    const hostOf = (flags: Record<string, string>, env = {}) => loadConfig(serveFlags(flags, env), undefined, env).host;
    assert.equal(hostOf({ port: '8081' }, { IPAM_PORT: '8081' }), '127.0.0.1');
    assert.equal(hostOf({ host: '0.0.0.0' }), '0.0.0.0');
    assert.equal(hostOf({}, { IPAM_HOST: '0.0.0.0' }), '0.0.0.0');
    assert.equal(hostOf({ address: ':8080' }), '0.0.0.0');
  },
  'Clients on other machines need a': async (_, t) => {
    const data = folderOf(t);
    const open = await startServer({ args: ['--memory', '--trusted-proxy', '127.0.0.1'] });
    t.after(() => open.stop());
    await request(open.url).get('/api/v1/networks').set('X-Real-IP', '192.0.2.7').expect(401);

    const secret = '0123456789abcdef'.repeat(4);
    writeFileSync(`${data}.token`, secret, { mode: 0o600 });
    const server = await startServer({ args: ['--memory', '--admin-token-file', `${data}.token`] });
    t.after(() => server.stop());
    await request(server.url).get('/api/v1/networks').expect(401);
    await request(server.url).get('/api/v1/networks').auth(secret, { type: 'bearer' }).expect(200);
  },
  'Calling a server or a cluster by a name': async (_, t) => {
    const server = await startServer({ args: ['--memory', '--allow-host', 'ipam.example.net'] });
    t.after(() => server.stop());
    await request(server.url).get('/api/v1/networks').set('Host', 'other.example.net').expect(403);
    await request(server.url).get('/api/v1/networks').set('Host', 'ipam.example.net').expect(200);
  },
  'The nodes of a cluster share an etcd': async (_, t) => {
    const dir = folderOf(t);
    const run = (...args: string[]) => runCli(args, { env: { PATH: '' } });
    await run('cluster', 'init', '--data-dir', dir, '--single-node');
    assert.match((await run('serve', '--cluster', '--config', join(dir, 'cluster.json'))).stderr, /etcd-server/);
  },
  'Data is stored in a journal': async (_, t) => {
    const data = folderOf(t);
    await (await openFolder(data, (error) => assert.fail(error))).close();
    assert.ok(readdirSync(data).some((name) => /^journal-.*\.jsonl$/.test(name)));
  },
};

const METAL: Readonly<Record<string, Check>> = {
  'A prefix with host bits': async (site) => {
    for (const [cidr, right] of [
      ['192.169.0.1/24', '192.169.0.0/24'],
      ['2001:db8:85a4::2/120', '2001:db8:85a4::/120'],
    ] as const) {
      const refused = await site.post('/networks', { cidr, kind: 'container' });
      assert.equal(refused.status, 400);
      assert.ok(refused.text.includes(right), refused.text);
    }
  },
  'A network can fill its container': async (site) => {
    await site.add('10.1.0.0/16', { kind: 'container', name: 'vpc' });
    assert.equal((await site.post('/networks/vpc/children', { prefix_length: 16 })).status, 201);
  },
  'An IPv6 network provides both addresses and prefixes': async (site) => {
    const { id: network } = await site.add('fd00::/48');
    const prefix = await site.give({ network, vm_id: 'a', prefix_length: 64 });
    const { ip } = await site.give({ network, vm_id: 'b' });
    assert.notEqual(ip.replace(/::.*/, ''), prefix.ip.replace(/::.*/, ''));
  },
  'A /32 and a /128': async (site) => {
    for (const cidr of ['10.1.0.1/32', 'fd00::1/128']) {
      assert.equal(`${(await site.give({ network: (await site.add(cidr)).id })).ip}/${cidr.split('/')[1]}`, cidr);
    }
  },
  'A container can be deleted': async (site) => {
    await site.add('10.1.0.0/16', { kind: 'container', name: 'vpc' });
    const { id } = await site.add('10.1.2.0/24');
    await site.remove('/networks/vpc').expect(204);
    assert.equal((await site.get(`/networks/${id}`)).status, 200);
  },
};

for (const [page, header, checks] of [
  ['docs/migrate/rust-ippool.md', 'difference from the Rust ippool', RUST],
  ['docs/migrate/go-ipam.md', 'difference from go-ipam', GO],
  ['docs/migrate/go-ipam.md', "difference from metal-stack's go-ipam", METAL],
] as const) {
  describe(`each ${header} in ${page}`, () => {
    const rows = tableRows(page, header, 'reason').map(([difference = '']) => difference);
    const beginnings = Object.keys(checks).sort((a, b) => b.length - a.length);

    it('every difference between ippool and another product that a migration guide lists has exactly one test case', () => {
      const checked = rows.map((row) => beginnings.find((beginning) => row.startsWith(beginning)) ?? row);
      assert.deepEqual(checked.sort(), beginnings.sort());
    });

    for (const [beginning, check] of Object.entries(checks)) {
      it(`ippool differs from another product as the migration guide says: ${beginning}`, async (t) => {
        await check(await startSite(), t);
      });
    }
  });
}
