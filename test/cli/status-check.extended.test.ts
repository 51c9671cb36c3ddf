// The parts of `ippool status --check` that need no real host; test/real-host/cron has the others.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { whileStarting } from '../../src/api/values/starting-host.ts';
import { HOUR_MS } from '../../src/base/time-units.ts';
import { readHostAlarms } from '../../src/cli/status/own-host.ts';
import { lossText, STILL_IN_USE } from '../../src/api/values/lost-address-words.ts';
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
    await hv1.report({ problems: [whileStarting('dnsmasq is not running')] });
    assert.deepEqual(await alarmsOfHv1(), []);
    assert.equal(await readHostAlarms(hv1.client, 'hv2'), undefined);
    await hv1.report({ problems: ['dnsmasq is not running'] });
    assert.deepEqual(await alarmsOfHv1(), ['hosts_not_in_step']);
    const loss = `${lossText({ id: 'vm1' }, '10.9.0.5')}, which may belong to another VM now`;
    await hv1.declare(1);
    await hv1.report({ problems: [`${loss}${STILL_IN_USE}. Stop and start the VM`] });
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
