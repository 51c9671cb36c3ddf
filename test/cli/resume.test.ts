import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, it, type TestContext } from 'node:test';
import { join } from 'node:path';
import { nicOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

/** hv1 and hv2 run agents in `lan`. hook1 and hook2 have a VM each in `web`. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { app, admin, url } = site;
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  await admin.networks.add({ name: 'web', cidr: '10.8.0.0/24' });
  const allocate = (vm_id: string, network = 'web', host?: string) =>
    admin.allocations.create({ network, vm_id, host });
  const offer = (host: string) => admin.offer({ host, allocations: [], complete: true });
  for (const host of ['hook1', 'hook2']) {
    await allocate(`vm-of-${host}`, 'web', host);
    await offer(host);
  }

  const { secret } = await admin.tokens.create({ name: 'anna', role: 'admin' });
  const run = (line: string, token = secret) =>
    ippool(line.split(' '), { env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: token } });
  /** Returns what an agent reports once it has registered its VMs again. */
  const lose = () => {
    app.pass(1000);
    for (const event of app.reducers.afterRestore(app.clock.now)) app.reducers.apply(event);
    return { recovered_from: new Date(app.clock.now).toISOString() };
  };
  const awaited = async () => (await admin.hosts.listAll()).filter((host) => host.awaited).map(({ name }) => name);
  return { ...site, hv1, hv2, allocate, offer, run, lose, awaited };
}

const PENDING = { code: 'agents_pending' };

describe('ippool resume', () => {
  it('ends the wait for agents and hooks at once, says what that risks, and is audited', async (t) => {
    const { admin, allocate, run, lose, awaited } = await start(t);
    lose();
    await assert.rejects(allocate('a', 'lan'), PENDING);
    await assert.rejects(allocate('b', 'web'), PENDING);

    const { code, stdout } = await run('resume');
    assert.equal(code, 0);
    assert.match(stdout, /no longer waits for hook1, hook2, hv1 and 1 more\. New VMs get addresses again/);
    assert.match(stdout, /a new VM can get that address too/);
    assert.deepEqual(await awaited(), []);
    await allocate('a', 'lan');
    await allocate('b', 'web');

    const audit = JSON.parse((await run('audit --json')).stdout).filter(({ action }) => /resumed/.test(action));
    assert.deepEqual(
      audit.map(({ action, user }) => [action, user]),
      [['wait_resumed', 'anna']],
    );
    assert.equal((await admin.summary()).host_wait, undefined);
  });

  it('ends the wait for one host only, and names those that remain', async (t) => {
    const { allocate, offer, run, lose, awaited } = await start(t);
    lose();
    assert.match(
      (await run('resume hook1')).stdout,
      /no longer waits for hook1\.\n.*\n.*heard from hook2, hv1 \(agent\)/,
    );
    await run('resume hv1');
    assert.deepEqual(await awaited(), ['hook2', 'hv2']);
    await assert.rejects(allocate('a', 'lan'), PENDING);

    await run('resume hv2');
    await offer('hook2');
    await allocate('a', 'lan');
  });

  it('changes nothing if nothing waits, the host is not awaited, or its name is wrong or empty', async (t) => {
    const { app, offer, run, lose, awaited } = await start(t);
    const snapshot = () => JSON.stringify([...app.reducers.snapshot().events]);
    let before = snapshot();
    for (const line of ['resume', 'resume hv9']) {
      assert.deepEqual(await run(line), {
        code: 0,
        stdout: 'Nothing was changed: ippool is not waiting for any host.\n',
        stderr: '',
      });
    }
    assert.equal(snapshot(), before);

    lose();
    await offer('hook1');
    before = snapshot();
    assert.match((await run('resume hook1')).stdout, /^Nothing was changed: hook1 is not awaited\.\n.*hook2/);
    const wrong = await run('resume hv9');
    assert.match(wrong.stderr, /no host hv9\. ippool waits for hook2, hv1, hv2/);
    assert.notEqual(wrong.code, 0);
    assert.notEqual((await run('resume ')).code, 0, 'an unset shell variable must not end the whole wait');
    assert.equal(snapshot(), before);
    assert.deepEqual(await awaited(), ['hook2', 'hv1', 'hv2']);
  });

  it('still lets a resumed agent register its VMs, and starts no VM on its host before that', async (t) => {
    const { admin, hv1, hv2, run, lose } = await start(t);
    const done = lose();
    await hv1.report(done);
    await run('resume');
    assert.equal((await hv1.declare(1)).awaited, undefined);

    assert.equal((await hv2.report()).restored_at, done.recovered_from);
    assert.match((await admin.hosts.get('hv2')).problems.join(), /has not registered its VMs/);
    await assert.rejects(hv2.declare(3), PENDING);
    const recovered = await hv2.declare(2, { reason: 'recover', nics: [{ ...nicOf(2), ips: ['10.9.0.5'] }] });
    assert.deepEqual([recovered.awaited, recovered.dhcp[0]?.ip], ['this_host', '10.9.0.5']);
    await hv1.declare(4);

    await hv2.report(done);
    assert.equal((await admin.hosts.get('hv2')).in_step, true);
    await hv2.declare(3);
  });

  it('outlasts a snapshot, but not the next loss', async (t) => {
    const { app, run, lose, awaited } = await start(t);
    lose();
    await run('resume');

    const copy = await startSite(t);
    for (const event of app.reducers.snapshot().events) if (/^host_/.test(event.type)) copy.app.reducers.apply(event);
    assert.deepEqual(
      (await copy.admin.hosts.listAll()).map((host) => host.awaited),
      [false, false],
    );

    lose();
    assert.deepEqual(await awaited(), ['hook1', 'hook2', 'hv1', 'hv2']);
  });

  it('refuses an allocator, a host, and a limited operator, and names no host to them', async (t) => {
    const { admin, hv1, run, lose, awaited } = await start(t);
    const allocator = await admin.tokens.create({ name: 'script', role: 'allocator' });
    const limited = await admin.tokens.create({ name: 'team', role: 'operator', networks: ['web'] });
    lose();

    for (const token of [allocator.secret, limited.secret, hv1.token]) {
      const { code, stderr } = await run('resume hv9', token);
      assert.notEqual(code, 0);
      assert.doesNotMatch(stderr, /hook\d|hv2/);
      await run('resume', token);
    }
    assert.equal((await awaited()).length, 4);
    for (const line of ['host list', 'host show hook1', 'audit', 'status', 'why new']) {
      const { stdout, stderr } = await run(line, limited.secret);
      assert.doesNotMatch(stdout + stderr, /hv\d|loss_noticed|no agent/, line);
    }
  });
});

describe('the wait after a loss', () => {
  it('is one problem in status, which names three hosts and both ways on', async (t) => {
    const { run, lose } = await start(t);
    lose();
    const { attention } = JSON.parse((await run('status --json')).stdout);
    const [wait, ...others] = attention.filter(({ kind }) => /awaited/.test(kind));
    assert.deepEqual([wait.kind, others], ['hosts_awaited', []]);
    assert.match(wait.problem, /heard from hook1, hook2, hv1 \(agent\) and 1 more$/);
    assert.match(wait.remedy, /NEW_URL.*vm-hook\.sh offer.*ippool resume HOST.*on purpose, run ippool resume\./);
  });

  it('names ippool resume in the refusals of agents and hooks, and in why', async (t) => {
    const { hv1, allocate, offer, run, lose } = await start(t);
    await hv1.report(lose());
    await assert.rejects(allocate('a'), { message: /heard from hook1, hook2\. .*ippool resume HOST/ });
    assert.match((await run('why a')).stdout, /heard from hook1, hook2, hv2 \(agent\).*ippool resume/s);

    for (const host of ['hook1', 'hook2']) await offer(host);
    await assert.rejects(allocate('a', 'lan'), {
      message: /^ippool has lost data.* hv2 \(agent\)\. .*ippool resume hv2/,
    });
    await assert.rejects(hv1.declare(1), {
      message: /hv2 \(agent\) since, so this VM may be running there.*resume hv2/,
    });
  });
});

describe('restore and resume on a data folder', () => {
  it('restore names what will wait, and resume --db ends that before a server runs', async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-resume-'));
    t.after(() => rmSync(dir, { recursive: true, force: true }));
    const run = (line: string) => ippool(line.split(' '), { cwd: dir });
    await run('network add 10.1.0.0/24 --name web --db old');
    await run('network add 10.2.0.0/24 --name lab --db old');
    await run('allocate --vm a --network web --host hv1 --db old');
    await run('allocate --vm b --network lab --db old');
    await run('backup copy.gz --db old');

    const { stdout } = await run('restore copy.gz --db new');
    assert.match(stdout, /until ippool has heard from hv1\./);
    assert.match(stdout, /new VMs in 10\.2\.0\.0\/24 wait for ippool resume/);

    assert.match((await run('resume hv1 --db new')).stdout, /10\.2\.0\.0\/24 has addresses that no host reports/);
    assert.equal((await run('allocate --vm c --network web --db new')).code, 0);
    assert.match((await run('allocate --vm d --network lab --db new')).stderr, /agents_pending/);
    assert.match((await run('resume --db new')).stdout, /^The wait has ended\. New VMs get addresses again/);
    assert.equal((await run('allocate --vm d --network lab --db new')).code, 0);
  });
});

describe('hosts without an agent', () => {
  it('are listed with their VMs and their last call, are not in the list of agents, and raise no alarm', async (t) => {
    const { app, admin, hv1, hv2, allocate, run } = await start(t);
    const heard = new Date(app.clock.now).toISOString();
    await allocate('second', 'web', 'hook1');
    await allocate('by-curl', 'web', 'plain');
    app.pass(3_600_000);
    for (const agent of [hv1, hv2]) await agent.report();

    const rows = JSON.parse((await run('host list --json')).stdout);
    assert.deepEqual(
      rows.map(({ name, status, vms, programs }) => `${name} ${status} ${vms} ${programs}`),
      [
        'hook1 no_agent 2 hook',
        'hook2 no_agent 1 hook',
        'hv1 online 0 agent',
        'hv2 online 0 agent',
        'plain no_agent 1 ',
      ],
    );
    assert.deepEqual([rows[0].last_seen, rows[4].last_seen], [heard, null]);
    assert.match((await run('host show hook1')).stdout, /Status: +no agent\n +VMs: +2\n/);

    assert.deepEqual(
      (await admin.hosts.list()).map(({ name }) => name),
      ['hv1', 'hv2'],
    );
    await assert.rejects(admin.hosts.get('hook1'), { code: 'host_not_found' });
    assert.deepEqual(JSON.parse((await run('status --json')).stdout).attention, []);
  });

  it('are retired by the command that retires an agent, and are then never awaited', async (t) => {
    const { app, run, lose, awaited } = await start(t);
    assert.match((await run('host retire hook1')).stderr, /reported 0 s ago.*--force/);
    assert.match((await run('host retire hook9')).stderr, /hook9 not found/);
    app.pass(100_000);

    assert.match((await run('host retire hook1')).stderr, /ippool vm move --from hook1 --to HOST/);
    assert.equal((await run('host retire hv1')).code, 0);
    lose();
    assert.deepEqual(await awaited(), ['hook2', 'hv2']);
    await run('host retire hook2');
    assert.deepEqual(await awaited(), ['hv2']);
  });

  it('are retired by the command that a refusal advises, which ends the wait and frees no address', async (t) => {
    const { app, admin, allocate, offer, run, lose } = await start(t);
    app.pass(3_600_000);
    lose();
    await offer('hook2');

    const { message } = await allocate('new').catch((error) => error);
    const [, advised] = /run ippool (host retire \S+?)\./.exec(message);
    assert.equal((await run(advised.replace('HOST', 'hook1'))).code, 0);

    const kept = await admin.ip.get('vm-of-hook1', { network: 'web' });
    assert.notEqual((await allocate('new')).ip, kept.ip);
  });

  it('no longer keep the VMs that they have started from other hosts once they are retired', async (t) => {
    const { app, admin, run } = await start(t);
    const boot = (host: string) => admin.ip.allocate({ vm_id: '100', network: 'web', host });
    const { ip } = await boot('hook1');
    await assert.rejects(boot('hook2'), { code: 'host_mismatch' });

    await run('host retire hook1 --force');
    assert.equal((await boot('hook2')).ip, ip);

    // Such a start does not bring hook1 back, so it is still retired when it fails again.
    app.pass(1000);
    await admin.ip.allocate({ vm_id: '100', network: 'web', host: 'hook1', take_over: true });
    await assert.rejects(boot('hook2'), { code: 'host_mismatch' });
    await run('host retire hook1 --force');
    assert.equal((await boot('hook2')).ip, ip);
  });

  it('cannot be deleted, and hold up their networks after a loss, if plain requests use them after their retirement', async (t) => {
    const { app, admin, allocate, offer, run, lose } = await start(t);
    await run('host retire hook1 --force');
    app.pass(1000);
    await admin.ip.allocate({ vm_id: '100', network: 'web', host: 'hook1' });
    await assert.rejects(admin.hosts.remove('hook1'), { code: 'host_alive' });

    lose();
    await offer('hook2');
    await assert.rejects(allocate('new'), PENDING);
    await run('resume');
    await allocate('new');
  });

  it('give up their VMs without --force once they are retired, and can then be deleted', async (t) => {
    const { admin, offer, run } = await start(t);
    const listed = async () =>
      (await admin.hosts.listAll()).map(({ name, status }) => `${name} ${status}`).slice(0, -2);
    assert.match((await run('host delete hook1')).stderr, /declare it dead first/);
    assert.match((await run('vm move --from hook1 --to hook2')).stderr, /declare hook1 dead/);

    await run('host declare-dead hook1 --force');
    assert.deepEqual(await listed(), ['hook1 retired', 'hook2 no_agent']);
    assert.equal((await run('vm move --from hook1 --to hook2')).code, 0);
    assert.equal((await run('host delete hook1')).code, 0);

    await run('host declare-dead hook2 --force');
    await run('host delete hook2');
    assert.deepEqual(await listed(), []);
    assert.equal((await admin.vms.get('vm-of-hook1')).host, null);

    await offer('hook2');
    assert.deepEqual(await listed(), ['hook2 no_agent']);
  });
});
