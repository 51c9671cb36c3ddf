// The parts of `ippool status --check` that need no real host; test/real-host/cron has the others.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { DAY_MS, HOUR_MS } from '../../src/base/time-units.ts';
import { secretDigestOf } from '../../src/base/process/secret.ts';
import type { TokenAdded } from '../../src/core/access/events.ts';
import { readHostAlarms } from '../../src/cli/status/own-host.ts';
import { startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const { secret } = await site.admin.tokens.create({ name: 'cron', role: 'viewer' });
  const check = (flags: string, env = {}) =>
    ippool(`status --check ${flags}`.trim().split(' '), {
      env: { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret, ...env },
    });
  const alarmsOfHv1 = async () => (await readHostAlarms(hv1.client, 'hv1'))?.map(({ kind }) => kind);
  return { ...site, hv1, hv2, check, alarmsOfHv1 };
}

/** Creates the folder of a node whose service does not run, and whose etcd is not installed. */
async function stoppedNode(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-check-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const made = await ippool(
    `cluster init --node-id 1 --cluster-id 100 --raft-addr 127.0.0.1:5001 --single-node --data-dir ${dir}`.split(' '),
  );
  assert.equal(made.code, 0, made.stderr);
  const env = {
    IPPOOL_SERVER: `unix:${dir}/none`,
    IPAM_CLUSTER_MODE: 'true',
    IPAM_CONFIG_FILE: join(dir, 'cluster.json'),
    IPPOOL_ETCD_BINARY: join(dir, 'purged'),
  };
  return { dir, check: (ignored: string) => ippool(['status', '--check', '--ignore', ignored], { env }) };
}

describe('ippool status --check', () => {
  it('status --check fails if it cannot read the list of problems', async (t) => {
    const { check, hv1 } = await start(t);
    for (const flags of [`--token ${hv1.token}`, '--token wrong', '--server unix:/nonexistent/ippool.sock']) {
      const { code, stderr } = await check(flags);
      assert.ok(code > 0 && stderr !== '', flags);
    }
  });

  it("status --check is silent in a shell with the scripts' variables, under their older names too", async (t) => {
    const { check } = await start(t);
    const shells = [
      { IPPOOL_NETWORK: 'default' },
      { IPPOOL_NETWORK: 'v4,v6', IPPOOL_HOST: 'rack1/hv1' },
      { IPPOOL_VM_NETWORK: 'default', IPPOOL_HYPERVISOR: 'hv1' },
    ];
    for (const env of shells) assert.deepEqual(await check('', env), { code: 0, stdout: '', stderr: '' });
  });

  it("status --check reports a node's full disk, even while the service is unreachable", async (t) => {
    const { dir, check } = await stoppedNode(t);
    const { bavail, bsize } = statfsSync(dir);
    mkdirSync(join(dir, 'etcd'));
    writeFileSync(join(dir, 'etcd/db'), '');
    truncateSync(join(dir, 'etcd/db'), 2 * bavail * bsize); // a file with a hole needs no space
    const { code, stdout, stderr } = await check('node');
    assert.equal(code, 3, stderr);
    assert.match(stdout, /^error disk_space: Free space: /);
    assert.equal((await check('node,disk_space')).stdout, '');
  });

  it("status --check reports that a node's etcd has been removed", async (t) => {
    const { stdout } = await (await stoppedNode(t)).check('disk_space');
    assert.match(stdout, /^warning node: This node: the program \S+purged does not run/);
  });

  it('status --check reports an offline host even if its checks of this machine cannot run, and says that once', async (t) => {
    const { app, hv2, check } = await start(t);
    app.pass(HOUR_MS);
    await hv2.report();
    const { stdout } = await check('', { IPPOOL_CONFIG: '/nonexistent' });
    assert.match(stdout, /^warning disk_space: Not checked: .*\n.*\nerror hosts_offline/);
  });

  it("status --check gives a host's own words for why it is not in step, until that host has recovered", async (t) => {
    const { hv2, check } = await start(t);
    await hv2.report({ problems: ['The bridge br0 does not exist. Create it again'] });
    assert.match(
      (await check('')).stdout,
      /^error hosts_not_in_step: hv2: The bridge br0 does not exist\n +→ Create it again\. .* on hv2: ippool doctor\n$/,
    );
    await hv2.report();
    assert.equal((await check('')).code, 0);
  });

  it('ignoring full networks also silences a pool that is full on purpose', async (t) => {
    const { admin, check, url } = await start(t);
    const env = {
      IPPOOL_SERVER: url,
      IPPOOL_TOKEN: (await admin.tokens.create({ name: 'own', role: 'admin' })).secret,
    };
    for (const line of ['pool add vip -n lan --range 10.9.0.6', 'allocate -n lan --pool vip']) {
      assert.equal((await ippool(line.split(' '), { env })).code, 0, line);
    }
    assert.match((await check('--ignore networks_nearly_full')).stdout, /^warning pools_full/);
    assert.deepEqual(await check('--ignore networks_full,networks_nearly_full'), { code: 0, stdout: '', stderr: '' });
  });

  it('status --check lists the valid problem codes if told to ignore an unknown code', async (t) => {
    const { code, stderr } = await (await start(t)).check('--ignore backups');
    assert.equal(code, 2);
    assert.match(stderr, /no code backups; the codes are .*backup\b/);
  });

  it('status --check warns of a VM that has run in a network that its host no longer serves', async (t) => {
    const { admin, hv1, hv2, check, alarmsOfHv1 } = await start(t);
    await hv1.declare(1);
    await admin.vms.set('planned', { host: 'hv2', nics: [{ name: 'eth0', networks: ['lan'], mac: 'auto' }] });
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
    const unbound = { bindings: [{ networks: ['other'] }] };
    await hv1.report(unbound);
    assert.match((await check('')).stdout, /^warning guest_problem: VM vm1\b.* No agent on hv1 serves .*\n.*\n$/);
    assert.deepEqual(await alarmsOfHv1(), ['guest_problem']);
    await hv1.report();
    await hv2.report(unbound);
    assert.deepEqual(await check(''), { code: 0, stdout: '', stderr: '' });
  });

  it("a host's token learns why a start on its own host was refused, and nothing about another host's", async (t) => {
    const { hv1, hv2 } = await start(t);
    const text = 'The network is full';
    const mac = '52:54:00:00:00:15';
    await hv1.client.hosts.reportGuests('hv1', {
      refusals: [{ vm_id: 'new', hostname: 'late', macs: [mac], text, age: 0 }],
    });
    for (const name of ['new', 'late', mac]) {
      const [own] = (await hv1.client.vms.why(name)).links;
      assert.match(`${own.text}. ${own.remedy}`, /was refused on hv1 .*\. The network is full$/);
      const other = await hv2.client.vms.why(name);
      assert.deepEqual([other.links[0].text, other.refused_start], [`There is no such VM on hv2: ${name}`, null]);
    }
  });

  it("a host's token learns the problems of its own host, and of no other", async (t) => {
    const { app, hv1, hv2, restore, alarmsOfHv1 } = await start(t);
    await hv2.report({ problems: ['dnsmasq is not running'] });
    await hv1.report({
      problems: ['dnsmasq is not running'],
      problem_details: [{ kind: 'dnsmasq', is_starting: true }],
    });
    assert.deepEqual(await alarmsOfHv1(), []);
    assert.equal(await readHostAlarms(hv1.client, 'hv2'), undefined);
    await hv1.report({ problems: ['dnsmasq is not running'] });
    assert.deepEqual(await alarmsOfHv1(), ['hosts_not_in_step']);
    const loss = 'VM vm1 has lost the address 10.9.0.5, which may belong to another VM now';
    await hv1.declare(1);
    await hv1.report({ problems: [`${loss}, but its guest may still use it. Stop and start the VM`] });
    assert.deepEqual(await alarmsOfHv1(), ['guest_problem']);
    await hv1.report({ problems: [`${loss}, and has 10.9.0.2 instead. Update everything`] });
    assert.deepEqual(await alarmsOfHv1(), []);
    await hv1.report();
    restore();
    assert.deepEqual(await alarmsOfHv1(), ['hosts_awaited']);
    app.pass(HOUR_MS);
    assert.deepEqual(await alarmsOfHv1(), ['hosts_offline']);
  });
});

describe('ippool status --check and tokens that expire', () => {
  const SILENT = { code: 0, stdout: '', stderr: '' };
  const OWN = { role: 'allocator', own: true };
  const BACKUP = { role: 'backup' };

  async function startWithAdmin(t: TestContext) {
    const { app, admin, url } = await startSite(t);
    const { secret } = await admin.tokens.create({ name: 'cron', role: 'admin' });
    const run = (line: string) => ippool(line.split(' '), { env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret } });

    /** Creates a token in the past. Its life and the rest of it are in days. */
    const create = (token: Partial<TokenAdded> & { name: string }, life: number, left: number) => {
      const expires_at = Date.now() + left * DAY_MS;
      const origin = { at: expires_at - life * DAY_MS, actor: 'test', request_id: 'past' };
      const keys = { token: `id-${token.name}`, digest: secretDigestOf(token.name) };
      app.reducers.apply({ type: 'token_added', ...keys, ...token, expires_at, ...origin });
    };
    const namesIn = async (line: string) =>
      Array.from((await run(line)).stdout.matchAll(/Tokens:? +(\S+) expire[sd] on/g), ([, name]) => name);
    return { admin, run, create, namesIn };
  }

  it("status --check fails in the last tenth of the life of a host's token, at most 14 days, and leaves the rest to doctor", async (t) => {
    const { admin, run, create, namesIn } = await startWithAdmin(t);
    create({ name: 'young', ...OWN }, 30, 4);
    create({ name: 'long-lived', ...OWN }, 365, 15);
    create({ name: 'ci', role: 'allocator' }, 30, -1);
    await admin.hosts.add('hv9', { networks: ['lan'], urls: ['https://ippool.example'] });
    assert.deepEqual(await run('status --check'), SILENT);

    create({ name: 'old', ...OWN }, 30, 2);
    create({ name: 'gone', ...OWN }, 30, -1);
    assert.equal((await run('status --check')).code, 1);
    assert.deepEqual(await namesIn('status --check'), ['old', 'gone']);
    assert.deepEqual(await namesIn('doctor'), ['young', 'ci', 'join:hv9', 'old', 'gone']);
    assert.deepEqual(await run('status --check --ignore token_expiry'), SILENT);

    const viewer = await admin.tokens.create({ name: 'viewer', role: 'viewer' });
    assert.deepEqual(await run(`status --check --token ${viewer.secret}`), SILENT);
  });

  it('status --check judges only the backup token that lasts longest', async (t) => {
    const { admin, create, namesIn } = await startWithAdmin(t);
    create({ name: 'first', ...BACKUP }, 30, -1);
    assert.deepEqual(await namesIn('status --check'), ['first']);
    create({ name: 'second', ...BACKUP }, 30, 1);
    assert.deepEqual(await namesIn('status --check'), ['second']);
    await admin.tokens.create({ name: 'lasting', ...BACKUP });
    assert.deepEqual(await namesIn('status --check'), []);
  });

  it('the advised commands end the alarm, with a token that has the same limits and life', async (t) => {
    const { admin, run, create } = await startWithAdmin(t);
    await admin.tokens.setTenant({ name: 'acme', networks: ['lan'] });
    const { id } = await admin.networks.get('lan');
    const limits = { networks: [id], tenant: 'acme', addresses: 5, prefixes: 0, requests: 60 };
    create({ name: 'hv1', ...OWN, ...limits }, 30, -1);
    create({ name: 'nightly', ...BACKUP }, 30, 1);
    const settings = async () =>
      (await admin.tokens.list()).map(({ id: _id, created_by: _by, created_at, expires_at, ...rest }) => ({
        ...rest,
        days: expires_at && Math.round((Date.parse(expires_at) - Date.parse(created_at)) / DAY_MS),
      }));
    const before = await settings();

    for (const { command } of JSON.parse((await run('status --check --json')).stdout)) {
      for (const line of command.split(' && ')) assert.equal((await run(line.replace('ippool ', ''))).code, 0, line);
    }
    assert.deepEqual(await run('status --check'), SILENT);
    assert.deepEqual(await settings(), before);
  });

  it('the advice leaves out deleted networks, and never replaces a limited token with an unlimited one', async (t) => {
    const { admin, run, create } = await startWithAdmin(t);
    const { id } = await admin.networks.get('lan');
    create({ name: 'hv1', ...OWN, networks: ['deleted', id] }, 30, 1);
    create({ name: 'hv2', ...OWN, networks: ['deleted'] }, 30, 1);
    assert.deepEqual(
      JSON.parse((await run('status --check --json')).stdout).map(({ command }) => command),
      [
        `ippool token revoke hv1 && ippool token create hv1 --role allocator --own --network ${id} --expires 30d`,
        'ippool token revoke hv2',
      ],
    );
  });
});
