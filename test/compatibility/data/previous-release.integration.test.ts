// Runs earlier releases on what the current code stores.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Client } from '../../../src/client/client.ts';
import { ippool } from '../../cli/in-process.ts';
import { machineOf, macOf, nicOf } from '../../features/hypervisors/hosts/site.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { cached } from '../../support/programs/cache.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { commitsSince } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { MAIN, type Server, startServer } from '../../support/server.ts';
import { oldestAndNewest } from '../../support/size.ts';
import { asRecorded } from './answers.ts';
import { answersOf, call, fill as fillScenario, questionsFor } from './scenario.ts';

/** Once there is a newer format, these releases must refuse it. */
const WITH_CURRENT_FORMATS = commitsSince('0.4.0');
const WITH_FENCED_GROUPS = commitsSince('0.3.0');

const mainOf = (commit: string) => join(cached(`release-${commit}`), 'dist/main.js');
const fixture = (name: string) => fileURLToPath(new URL(`../../core/store/${name}`, import.meta.url));

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-previous-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

function assertExits(code: number, commit: string, ...args: string[]): void {
  const options = { encoding: 'utf8', timeout: LIMIT_MS } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [mainOf(commit), ...args], options);
  assert.equal(status, code, stdout + stderr);
}

/** Stores through a current node what an earlier release may not know. */
async function fill(url: string, commit: string): Promise<void> {
  const { networks, allocations, vms, hosts, fencedGroups } = new Client({ server: url });
  const agent = hosts.as(machineOf(1));
  const clone = hosts.as(machineOf(2));
  const bindings = [{ networks: ['lan'] }];
  await networks.add({ name: 'lan', cidr: '10.9.0.0/24', gateway: '10.9.0.1', strategy: 'lowest', unique_mac: true });
  await networks.reserve('lan', { range: '10.9.0.10-10.9.0.19', reason: 'mail', vm_id: 'mail', nic: 'eth0' });
  await networks.reserve('lan', { range: '10.9.0.200-10.9.0.209', reason: 'switches' });
  await allocations.create({ network: 'lan', ip: '10.9.0.203', hostname: 'switch', in_reservation: true });
  await allocations.create({ network: 'lan', ip: '10.9.0.213', hostname: 'printer' });
  await networks.reserve('lan', { range: '10.9.0.210-10.9.0.219', reason: 'printers' });
  await agent.report('hv1', { bindings });
  await assert.rejects(clone.report('hv1', { bindings }), { code: 'host_conflict' });
  await agent.declareVm('hv1', 'mail', { reason: 'start', nics: [nicOf(1)] }, { epoch: 0 });
  await allocations.create({ network: 'lan', vm_id: 'mail', nic: 'eth1', mac: macOf(2), ttl: 3600 });
  const { epoch, dhcp } = await agent.getVm('hv1', 'mail');
  // A node of 568267cc would drop an epoch, and would release either address without a hold.
  const isGuarded = commit !== '568267cc';
  assert.deepEqual([epoch !== undefined, dhcp.map(({ guarded }) => guarded)], [isGuarded, [isGuarded, isGuarded]]);
  await vms.delete('mail');
  const { held } = await agent.getVm('hv1', 'mail');
  assert.deepEqual(held.map(({ ip }) => ip).sort(), ['10.9.0.10', '10.9.0.2']);
  const kept = held.map(({ id }) => ({ id, by: 'saved' as const }));
  await agent.report('hv1', { bindings, kept, missing: [{ vm_id: 'db', remedy: 'Delete it' }] });
  await agent.declareVm('hv1', 'web', { reason: 'start', nics: [nicOf(3)] }, { epoch: 0 });
  await hosts.as(machineOf(3)).report('hv2', { bindings });
  // These would store a reservation's kind and a retired address, if all nodes knew them.
  await networks.reserve('lan', { range: '10.9.0.99', reason: 'In use by the host itself: hv9' });
  await networks.update('lan', { gateway: '10.9.0.254' });
  if (WITH_CURRENT_FORMATS.includes(commit)) {
    await networks.add({ name: 'micro', cidr: '10.12.0.0/24', subnet_length: 30 });
    const { body } = await call(url, 'POST', '/ip/allocate', {
      network: 'micro',
      vm_id: 'job',
      host: 'hv3',
      lifetime: 'run',
    });
    assert.equal(body.lifetime, 'run');
  }
  const setGroup = () => fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: ['web'] });
  if (WITH_FENCED_GROUPS.includes(commit)) {
    await setGroup();
    return;
  }
  // The older node could not apply these.
  const tooEarly = { code: 'store_unavailable' };
  await assert.rejects(setGroup(), tooEarly);
  if (commit === '8ca1b2e1') return;
  await assert.rejects(networks.update('lan', { gateway: '192.0.2.1', gateway_on_link: true }), tooEarly);
  await assert.rejects(vms.set('db', { nics: [{ name: 'eth0', networks: ['lan'] }], aliases: ['sql'] }), tooEarly);
  await assert.rejects(
    agent.reportGuests('hv1', { refusals: [{ vm_id: 'db', macs: [], text: 'No', age: 0 }] }),
    tooEarly,
  );
}

async function assertWorksBeside(commit: string, store: readonly string[]): Promise<void> {
  const servers: Server[] = [];
  const serve = async (main: string, id: string) => {
    const server = await startServer({ command: [process.execPath, main, 'serve'], args: [...store, '--node-id', id] });
    servers.push(server);
    return server;
  };
  const stateOf = ({ url }: Server) =>
    answersOf(url, [
      '/allocations',
      '/networks/lan/reservations',
      ...(WITH_FENCED_GROUPS.includes(commit) ? ['/fenced-groups'] : []),
    ]);
  try {
    const follower = await serve(mainOf(commit), 'old');
    const current = await serve(MAIN, 'new');
    await fill(current.url, commit);
    const assertSame = async (old: Server) => {
      // An agent's request waits until the node has applied the whole log.
      const { body } = await call(old.url, 'GET', '/hosts/hv1/vms/mail');
      const known = await stateOf(old);
      assert.deepEqual(asRecorded(await stateOf(current), known), known);
      assert.deepEqual((await call(old.url, 'GET', '/verify')).body.conflicts, []);
      return body.held as { id: string; ip: string }[];
    };
    await assertSame(follower);
    await follower.stop();
    const old = await serve(mainOf(commit), 'old');
    const held = await assertSame(old);
    assert.equal(held.length, 2);

    const take = async (ip: string) => call(old.url, 'POST', '/allocations', { network: 'lan', vm_id: 'other', ip });
    for (const { ip } of held) assert.equal((await take(ip)).body.code, 'address_reserved', ip);
    await call(old.url, 'PUT', '/hosts/hv1', {
      bindings: [{ networks: ['lan'] }],
      confirmed: held.map(({ id }) => id),
    });
    assert.equal((await take('10.9.0.2')).status, 201);
    assert.deepEqual((await call(current.url, 'GET', '/hosts/hv1/vms/mail')).body.held, []);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
}

for (const [commit, format] of Object.entries({ '568267cc': 6, '8ca1b2e1': 9, '82748a21': 10 })) {
  describe(`release ${commit}`, { skip: missingProgram(() => mainOf(commit)) }, () => {
    it(`an earlier release refuses a data folder in the newer storage format ${format}, and changes no file in the folder`, (t) => {
      const source = fixture(`journal/fixture-v${format}`);
      const dir = folder(t);
      cpSync(source, dir, { recursive: true });
      assertExits(78, commit, 'serve', '--port', '0', '--data', dir);
      const filesIn = (path: string) =>
        readdirSync(path)
          .filter((name) => name !== 'LOCK')
          .map((name) => [name, readFileSync(join(path, name), 'utf8')]);
      assert.deepEqual(filesIn(dir), filesIn(source));
    });

    it(`an earlier release refuses to restore a backup in the newer format ${format}`, (t) => {
      assertExits(78, commit, 'restore', fixture(`backup/fixture-v${format}.gz`), '--db', join(folder(t), 'data'));
    });
  });
}

for (const commit of oldestAndNewest(WITH_CURRENT_FORMATS)) {
  describe(`release ${commit}, which has the current formats`, { skip: missingProgram(() => mainOf(commit)) }, () => {
    it(`release ${commit} can open the current server's data folder and its backup, and gives the same API responses`, async (t) => {
      const dir = folder(t);
      const data = join(dir, 'data');
      const backup = join(dir, 'backup.gz');
      const restored = join(dir, 'restored');
      const current = await startServer({ args: ['--data', data] });
      const answers = await fillScenario(current.url)
        .then(async () => answersOf(current.url, await questionsFor(current.url)))
        .finally(() => current.stop());
      assert.equal((await ippool(['backup', backup, '--db', data])).code, 0);
      assertExits(0, commit, 'restore', backup, '--db', restored);
      for (const path of [data, restored]) {
        const old = await startServer({ command: [process.execPath, mainOf(commit)], args: ['--data', path] });
        const known = await answersOf(old.url, Object.keys(answers)).finally(() => old.stop());
        assert.deepEqual(asRecorded(answers, known), known);
      }
    });
  });
}

for (const commit of oldestAndNewest(commitsSince('0.1.0'))) {
  describe(`a node of release ${commit}`, { skip: missingProgram(() => mainOf(commit)) }, () => {
    it(
      'a node of an earlier release works with the data that a current node writes to their shared etcd',
      { skip: missingEtcd() },
      async (t) => {
        const etcd = await startEtcd();
        t.after(() => etcd.stop());
        await assertWorksBeside(commit, ['--etcd', etcd.endpoints.join()]);
      },
    );

    it(
      'a node of an earlier release works with the data that a current node writes to their shared PostgreSQL',
      { skip: missingPostgres() },
      async (t) => {
        const postgres = await Postgres.start();
        t.after(() => postgres.stop());
        await assertWorksBeside(commit, ['--postgres', postgres.url]);
      },
    );
  });
}

describe('a service of release 0.6.0', { skip: missingProgram(() => mainOf('159e2ed3')) }, () => {
  it('gets all labels from the command line, because it cannot change single ones', async (t) => {
    const old = await startServer({
      command: [process.execPath, mainOf('159e2ed3')],
      args: ['--memory', '--network', '10.9.0.0/24'],
    });
    t.after(() => old.stop());
    const labelsAfter = async (line: string) => {
      const { code, stdout, stderr } = await ippool([...line.split(' '), '--json', '--server', old.url]);
      assert.equal(code, 0, stderr);
      return JSON.parse(stdout).labels;
    };
    for (const command of ['allocate alder', 'allocation edit alder', 'network update default']) {
      await labelsAfter(`${command} --labels team=shop,old=1`);
      const labels = await labelsAfter(`${command} --label backup=daily,old-`);
      assert.deepEqual(labels, { backup: 'daily', team: 'shop' }, command);
    }
    await labelsAfter('network update default --label local-to=hv1');
    assert.deepEqual(await labelsAfter('network update default --label local-to-,team-'), { backup: 'daily' });
  });
});
