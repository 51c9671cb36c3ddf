// Runs the previous release on what the current code stores.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Client } from '../../../src/client/client.ts';
import { NEWEST } from '../../../src/core/store/formats.ts';
import { machineOf, macOf, nicOf } from '../../features/hypervisors/hosts/site.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { previousFormat, previousRelease } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { MAIN, type Server, startServer } from '../../support/server.ts';
import { asRecorded } from './answers.ts';
import { answersOf, call } from './scenario.ts';

const previousMain = () => previousRelease('dist/main.js');
const fixture = (name: string) => fileURLToPath(new URL(`../../core/store/${name}`, import.meta.url));

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-previous-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

function assertExits(code: number, ...args: string[]): void {
  const options = { encoding: 'utf8', timeout: LIMIT_MS } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [previousMain(), ...args], options);
  assert.equal(status, code, stdout + stderr);
}

/** Stores through a current node a sample of what agents and scripts store. */
async function fill(url: string): Promise<void> {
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
  assert.deepEqual([epoch !== undefined, dhcp.map(({ guarded }) => guarded)], [true, [true, true]]);
  await vms.delete('mail');
  const { held } = await agent.getVm('hv1', 'mail');
  assert.deepEqual(held.map(({ ip }) => ip).sort(), ['10.9.0.10', '10.9.0.2']);
  const kept = held.map(({ id }) => ({ id, by: 'saved' as const }));
  await agent.report('hv1', { bindings, kept, missing: [{ vm_id: 'db', remedy: 'Delete it' }] });
  await agent.declareVm('hv1', 'web', { reason: 'start', nics: [nicOf(3)] }, { epoch: 0 });
  await hosts.as(machineOf(3)).report('hv2', { bindings });
  // These store a reservation's kind and a retired address.
  await networks.reserve('lan', { range: '10.9.0.99', reason: 'In use by the host itself: hv9' });
  await networks.update('lan', { gateway: '10.9.0.254' });
  await networks.add({ name: 'micro', cidr: '10.12.0.0/24', subnet_length: 30 });
  const job = { network: 'micro', vm_id: 'job', host: 'hv3', lifetime: 'run' };
  assert.equal((await call(url, 'POST', '/ip/allocate', job)).body.lifetime, 'run');
  await fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: ['web'] });
}

async function assertWorksBeside(store: readonly string[]): Promise<void> {
  const servers: Server[] = [];
  const serve = async (main: string, id: string) => {
    const server = await startServer({ command: [process.execPath, main, 'serve'], args: [...store, '--node-id', id] });
    servers.push(server);
    return server;
  };
  const stateOf = ({ url }: Server) => answersOf(url, ['/allocations', '/networks/lan/reservations', '/fenced-groups']);
  try {
    const follower = await serve(previousMain(), 'old');
    const current = await serve(MAIN, 'new');
    await fill(current.url);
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
    const old = await serve(previousMain(), 'old');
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

describe('the previous release and the newest format', { skip: missingProgram(previousRelease) }, () => {
  const knowsNewest = async () => (await previousFormat()).journal === NEWEST.journal;

  it('the previous release reads a data folder of the newest format if it knows that format, and otherwise refuses it unchanged', async (t) => {
    const source = fixture(`journal/fixture-v${NEWEST.journal}`);
    const dir = folder(t);
    cpSync(source, dir, { recursive: true });
    if (await knowsNewest()) assertExits(0, 'journal', 'verify', dir);
    else assertExits(78, 'serve', '--port', '0', '--data', dir);

    const filesIn = (path: string) =>
      readdirSync(path)
        .filter((name) => name !== 'LOCK')
        .map((name) => [name, readFileSync(join(path, name), 'utf8')]);
    assert.deepEqual(filesIn(dir), filesIn(source));
  });

  it('the previous release restores a backup of the newest format if it knows that format, and otherwise refuses it', async (t) => {
    const backup = fixture(`backup/fixture-v${NEWEST.journal}.gz`);
    assertExits((await knowsNewest()) ? 0 : 78, 'restore', backup, '--db', join(folder(t), 'data'));
  });
});

describe('a node of the previous release', { skip: missingProgram(previousRelease) }, () => {
  it(
    'a node of the previous release works with the data that a current node writes to their shared etcd',
    { skip: missingEtcd() },
    async (t) => {
      const etcd = await startEtcd();
      t.after(() => etcd.stop());
      await assertWorksBeside(['--etcd', etcd.endpoints.join()]);
    },
  );

  it(
    'a node of the previous release works with the data that a current node writes to their shared PostgreSQL',
    { skip: missingPostgres() },
    async (t) => {
      const postgres = await Postgres.start();
      t.after(() => postgres.stop());
      await assertWorksBeside(['--postgres', postgres.url]);
    },
  );
});
