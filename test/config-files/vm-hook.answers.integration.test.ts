import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { HISTORY_MS, Service } from '../faults/hook/service.ts';
import { runCli } from '../support/cli.ts';
import { missingTools, pathOf } from '../support/programs/tools.ts';
import { type Env, ipIn, runHook } from './hook-run.ts';

const UUID = '0B2F4A0E-1C5D-4E7A-9F3B-6D8C2E1A7B90';
const ON_STOP = { IPPOOL_RELEASE: 'stop' };

async function makeSite(t: TestContext, { network = {}, env = {}, shell = undefined } = {}) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'ippool-answers-'));
  const service = new Service({ cidr: '10.0.1.0/24', strategy: 'lowest', ...network });
  await service.open();
  t.after(() => {
    service.close();
    fs.rmSync(folder, { recursive: true });
  });

  /** @param call the host, followed by the hook's arguments */
  const attempt = (call: string, more: Env = {}, stdin = '') => {
    const [IPPOOL_HYPERVISOR, ...args] = call.split(' ');
    service.pass(1000);
    return runHook(
      { folder, url: service.url, seconds: '100', env: { IPPOOL_HYPERVISOR, ...env, ...more }, stdin, shell },
      args,
    );
  };
  /** Makes calls that must succeed without a warning, and returns the address that the last one prints. */
  const hook = async (...calls: string[]) => {
    let ip = '';
    for (const call of calls) {
      const { code, stdout, stderr } = await attempt(call);
      assert.deepEqual([code, stderr], [0, ''], call);
      ip = ipIn(stdout);
    }
    return ip;
  };
  const pool = async () =>
    (await service.client.allocations.page({}, { limit: 100 })).rows.map(
      ({ ip, vm_id, host }) => `${ip} ${vm_id} ${host}`,
    );
  /** Returns the VM's part of each file's name. */
  const files = () =>
    fs
      .readdirSync(folder, { recursive: true, withFileTypes: true })
      .flatMap((entry) => (entry.name.endsWith('.json') ? entry.name.split(',')[0] : []))
      .sort();
  return { folder, service, attempt, hook, pool, files };
}

/** `b` runs with 10.0.1.2. After the restore of a backup that lacks hv1, that address was given to a VM that has yet to start. */
async function disputeAddress(t: TestContext, vm_id: string, options = {}) {
  const site = await makeSite(t, { env: ON_STOP, ...options });
  assert.equal(await site.hook('hv1 start b'), '10.0.1.2');
  await site.service.restartWith([], { isRestore: true });
  site.service.pass(60_000);
  await site.service.client.ip.allocate({ vm_id, host: 'hv1' });
  return site;
}

describe('config/vm-hook.sh and the answer to its offer', { skip: missingTools({ curl: 'curl' }) }, () => {
  it('after a restore, a guest keeps an address that the backup has for a VM that has stopped since', async (t) => {
    const site = await makeSite(t, { env: ON_STOP });
    await site.hook('hv1 start a');
    const backup = [...site.service.events];
    assert.equal(await site.hook('hv1 stop a', 'hv1 start b'), '10.0.1.2');
    await site.service.restartWith(backup, { isRestore: true });

    await site.hook('hv1 start a');
    assert.deepEqual(await site.pool(), ['10.0.1.2 b hv1', '10.0.1.3 a hv1']);
  });

  it('a start that replaces a saved address says to restart the guest', async (t) => {
    const site = await makeSite(t, { env: ON_STOP });
    assert.equal(await site.hook('hv1 start other', 'hv1 start a', 'hv1 stop other', 'hv1 start a'), '10.0.1.3');
    await site.service.restartWith([]);
    site.service.pass(60_000);
    await site.service.client.ip.allocate({ vm_id: 'a', host: 'hv1' });

    const { code, stdout, stderr } = await site.attempt('hv1 start a');
    assert.deepEqual([code, ipIn(stdout)], [0, '10.0.1.2']);
    assert.match(
      stderr,
      /^ippool: warning: a has lost 10\.0\.1\.3, .* restart it with the address from this call\.\n$/,
    );
    await site.hook('hv1 start other');
  });

  it("if stopping releases, a start on another VM's saved address is refused before it allocates or saves", async (t) => {
    const site = await disputeAddress(t, UUID);
    const before = await site.pool();
    const refusals = [
      await site.attempt(`hv1 start ${UUID} new-name`),
      await site.attempt('hv1 web prepare begin -', { IPPOOL_RELEASE: '' }, `<domain><uuid>${UUID}</uuid></domain>`),
    ];
    for (const { code, stdout, stderr } of refusals) {
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, /run ippool release \S+, .* run vm-hook\.sh destroy b 10\.0\.1\.2\. .*\n.* must not start/);
    }
    assert.deepEqual([await site.pool(), site.files()], [before, ['b']]);

    assert.equal(await site.hook('hv1 destroy b 10.0.1.2', `hv1 start ${UUID}`), '10.0.1.2');
  });

  it('a label is not taken for a member of the response', async (t) => {
    const site = await makeSite(t, { env: ON_STOP });
    const { allocations, networks } = site.service.client;
    await networks.add({ name: 'lab', cidr: '10.7.0.0/24' });
    const labels = { a: '"}', network_id: 'x', ip: '10.0.1.99' };
    await allocations.create({ network: 'default', vm_id: 'a', labels });

    const { stdout } = await site.attempt('hv1 start a', { IPPOOL_VM_NETWORK: 'default,lab' });
    assert.deepEqual(stdout.match(/^IP.*/gm), ["IP='10.0.1.2'", "IP_2='10.7.0.1'"]);

    await site.attempt('hv1 stop a 10.0.1.99');
    assert.deepEqual(site.files(), ['a', 'a']);
  });

  it('a refused start prints the warning about its own address first', async (t) => {
    const site = await makeSite(t, { env: ON_STOP });
    await site.hook('hv1 start b', 'hv1 start z');
    await site.service.restartWith([], { isRestore: true });
    site.service.pass(60_000);
    for (const vm_id of ['a', 'other']) await site.service.client.ip.allocate({ vm_id, host: 'hv1' });

    const { stderr } = await site.attempt('hv1 start other');
    assert.match(stderr, /^ippool: warning: hv1 lists VM z with .*\n.* lists VM b with .*\n.* must not start.*\n$/);
  });

  it('after the advised release, the refused VM gets another address, even while the released one cools down', async (t) => {
    for (const network of [{ sticky_seconds: 30 }, { cooldown_seconds: 30 }]) {
      const site = await disputeAddress(t, 'a', { network });
      await site.service.client.ip.releaseByIp('10.0.1.2');
      assert.equal(ipIn((await site.attempt('hv1 start a')).stdout), '10.0.1.3');

      site.service.pass(60_000);
      assert.equal(await site.hook('hv1 start b'), '10.0.1.2');
    }
  });

  it('the advised release frees nothing once the address is back with its guest', async (t) => {
    const site = await disputeAddress(t, 'a');
    const [, advised] = /run ippool release (\S+),/.exec((await site.attempt('hv1 start a')).stderr);
    await site.hook('hv1 destroy a', 'hv1 start a');

    const { code } = await runCli(['release', advised], { env: { IPPOOL_SERVER: site.service.url } });
    assert.deepEqual([code, await site.pool()], [1, ['10.0.1.2 b hv1', '10.0.1.3 a hv1']]);
  });

  it('the advised release frees the address while it is recorded for the refused VM', async (t) => {
    const site = await disputeAddress(t, 'a');
    const [, advised] = /run ippool release (\S+),/.exec((await site.attempt('hv1 start a')).stderr);

    assert.equal((await runCli(['release', advised], { env: { IPPOOL_SERVER: site.service.url } })).code, 0);
    assert.equal(await site.hook('hv1 start b'), '10.0.1.2');
  });

  it("libvirt's second call on the target of a migration is not refused", async (t) => {
    const site = await makeSite(t, { env: ON_STOP });
    await site.hook('hv1 start b');
    await site.service.restartWith([]);
    site.service.pass(60_000);
    await site.service.client.ip.allocate({ vm_id: UUID, host: 'hv2' });

    const call = (operation: string) =>
      site.attempt(`hv1 web ${operation} begin -`, {}, `<domain><uuid>${UUID}</uuid></domain>`);
    await call('migrate');
    const { code, stderr } = await call('prepare');
    assert.equal(code, 0, stderr);
    assert.match(stderr, /lists VM b with 10\.0\.1\.2/);
  });

  it('a migration, and a start in another release mode, only warn of that address', async (t) => {
    const site = await disputeAddress(t, 'a');
    const outcomes = [
      await site.attempt('hv1 migrate-begin a'),
      await site.attempt('hv1 start a', { IPPOOL_RELEASE: 'destroy' }),
    ];
    for (const { code, stderr } of outcomes) {
      assert.equal(code, 0);
      assert.match(stderr, /^ippool: warning: hv1 lists VM b with 10\.0\.1\.2, which is allocated to VM a.*\n$/);
    }
  });

  it('a VM that was released by hand, reclaimed, or deleted elsewhere stays gone when the history expires', async (t) => {
    const { service, attempt, hook, files, pool } = await makeSite(t);
    await hook('hv1 start web', `hv1 start ${UUID}`, 'hv1 start {reclaimed}', 'hv1 start moved');
    const { code, stderr } = await attempt('hv2 start moved', { IPPOOL_TAKE_OVER: '1' });
    assert.deepEqual([code, stderr], [0, '']);
    await hook('hv2 destroy moved');
    await service.client.ip.release(UUID);
    for (let run = 0; run < 2; run++) {
      await service.client.reconcile({ host: 'hv1', live: ['web'], complete: true, grace_seconds: 0, dry_run: false });
    }

    await hook('hv1 start web');
    assert.deepEqual(files(), ['web']);
    service.pass(HISTORY_MS);
    await hook('hv1 start web');
    assert.deepEqual(await pool(), ['10.0.1.2 web hv1']);
  });

  it('after a loss, a repeated start records a migrated VM for its real host again', async (t) => {
    const { service, hook, pool } = await makeSite(t);
    await hook('hv1 start web', 'hv1 start db', 'hv2 migrate-begin db', 'hv1 stop db', 'hv2 migrate-end db');
    await service.restartWith([]);
    await hook('hv1 start web', 'hv2 start db', 'hv1 start web');
    assert.deepEqual(await pool(), ['10.0.1.2 web hv1', '10.0.1.3 db hv2']);
  });

  it("after a loss, any start names a deleted VM that has taken a running guest's address", async (t) => {
    const { service, attempt, hook } = await makeSite(t);
    await hook('hv1 start web', 'hv2 start mail', 'hv1 start old', 'hv1 stop old', 'hv2 start old', 'hv2 destroy old');
    const ip = await hook('hv2 start db');
    await service.restartWith([]);
    await hook('hv1 start web');

    const { stderr } = await attempt('hv2 start mail');
    const [, advised] = /If VM old no longer uses the address, run ippool release (\S+), and repeat/.exec(stderr) ?? [];
    assert.ok(advised, stderr);
    await service.client.allocations.release(advised);
    assert.equal(await hook('hv1 start web', 'hv2 start db'), ip);
  });

  it("the remedy for a response from a VM's former network leaves its current address protected", async (t) => {
    const { service, attempt, hook, pool } = await makeSite(t);
    await service.client.networks.add({ name: 'lab', cidr: '10.7.0.0/24' });
    const former = ipIn((await attempt('hv1 start a', { IPPOOL_VM_NETWORK: 'lab' })).stdout);
    await hook('hv1 start a');
    await service.restartWith([]);

    const { stderr } = await attempt('hv1 start b');
    assert.ok(
      stderr.includes(`destroy a ${former}. After that command, repeat the start of a if it runs on hv1\n`),
      stderr,
    );
    await attempt(`hv1 destroy a ${former}`);
    await hook('hv1 start a');

    await service.restartWith([]);
    await hook('hv1 start b');
    assert.deepEqual((await pool()).sort(), ['10.0.1.2 a hv1', '10.0.1.3 b hv1']);
  });

  it('a start deletes at most 200 ended responses, and the next start goes on', async (t) => {
    const { folder, service, hook, files } = await makeSite(t);
    await hook('hv1 start a');
    const saved = fs.readdirSync(folder, { recursive: true }).find((path) => path.endsWith('.json'));
    for (let number = 0; number < 201; number++) {
      const vm_id = `gone-${number}`;
      const allocation = await service.client.allocations.create({ network: 'default', vm_id, host: 'hv1' });
      fs.writeFileSync(
        join(folder, dirname(saved), `${vm_id},1.json`),
        `${JSON.stringify({ results: [{ allocation }] })}\n`,
      );
      service.pass(1000);
      await service.client.allocations.release(allocation.id);
    }

    await hook('hv1 start a');
    assert.equal(files().length, 2);
    await hook('hv1 start a');
    assert.deepEqual(files(), ['a']);
  });

  it('on a full disk, a start keeps the responses that it has, and warns of one that it cannot save', async (t) => {
    const { folder, service, hook, pool } = await makeSite(t);
    const ip = await hook('hv1 start a');

    // With a size limit of 0 and that signal ignored, each write to a file fails, as on a full disk.
    const shell = join(folder, 'full-disk');
    fs.writeFileSync(shell, '#!/bin/sh\ntrap "" XFSZ; ulimit -f 0; exec "$@"\n', { mode: 0o755 });
    const surroundings = { folder, url: service.url, seconds: '100', env: { IPPOOL_HYPERVISOR: 'hv1' }, shell };
    const again = await runHook(surroundings, ['start', 'a']);
    assert.deepEqual([again.code, ipIn(again.stdout), again.stderr], [0, ip, '']);

    const { code, stderr } = await runHook(surroundings, ['start', 'b']);
    assert.equal(code, 0);
    assert.match(stderr, /^ippool: warning: cannot save \S+\/b,.*\.json.*\n$/);

    const before = await pool();
    await service.restartWith([]);
    assert.equal((await runHook(surroundings, ['offer'])).code, 0);
    assert.deepEqual(await pool(), before);
  });

  it('a start that ippool refuses after a loss says how to add the network again', async (t) => {
    const { service, attempt, hook } = await makeSite(t, { env: { IPPOOL_VM_NETWORK: 'lab' } });
    await service.client.networks.add({ name: 'lab', cidr: '10.7.0.0/24' });
    await hook('hv1 start web');
    await service.restartWith([]);

    const { code, stderr } = await attempt('hv1 start web');
    assert.equal(code, 1);
    assert.match(stderr, /^ippool: warning: .* run ippool network add 10\.7\.0\.0\/24 /);
  });
});

describe(
  'config/vm-hook.sh in other shells',
  { skip: missingTools({ curl: 'curl', busybox: 'busybox-static' }) },
  () => {
    /** Returns a folder with curl and BusyBox's programs. */
    function installBusyBox(t: TestContext): string {
      const folder = fs.mkdtempSync(join(tmpdir(), 'ippool-busybox-'));
      t.after(() => fs.rmSync(folder, { recursive: true }));
      execFileSync(pathOf('busybox'), ['--install', '-s', folder]);
      fs.symlinkSync(pathOf('curl'), join(folder, 'curl'));
      return folder;
    }

    for (const name of ['dash', 'bash', 'BusyBox']) {
      const install = (t: TestContext) => {
        const PATH = name === 'BusyBox' ? installBusyBox(t) : process.env.PATH;
        return { PATH, shell: name === 'BusyBox' ? join(PATH, 'sh') : name };
      };

      it(`in ${name}, the hook works with a token, an odd folder, libvirt's XML, and a release that it has to repeat`, async (t) => {
        const { PATH, shell } = install(t);
        const env = { PATH, IPPOOL_RUN_DIR: 'Ärger\'s "VMs" \\ *', IPPOOL_TOKEN: '' };
        const site = await makeSite(t, { shell, env });
        const xml = `<domain><uuid>${UUID}</uuid><mac address='52:54:00:00:00:01'/><mac address="52:54:00:00:00:02"/></domain>`;
        await site.hook('hv1 start web');
        assert.deepEqual(await site.attempt('hv1 vm prepare begin -', {}, xml), { code: 0, stdout: '', stderr: '' });
        assert.equal((await site.pool()).length, 3);

        const admin = await site.service.client.tokens.create({ name: 'admin', role: 'admin' });
        assert.equal((await site.attempt('hv1 vm release end -', {}, xml)).code, 1);
        env.IPPOOL_TOKEN = admin.secret;
        await site.hook('hv1 offer');
        const released = site.service.events.filter(({ type }) => type === 'ip_released').map(({ ip }) => ip);
        assert.deepEqual([released, site.files()], [['10.0.1.3', '10.0.1.4'], ['web']]);
      });

      it(`in ${name}, and without a folder for temporary files, the hook saves, refuses, warns, deletes, and offers`, async (t) => {
        const { PATH, shell } = install(t);
        const site = await disputeAddress(t, 'a', { shell, env: { ...ON_STOP, PATH, TMPDIR: '/dev/null' } });
        assert.equal((await site.attempt('hv1 start a')).code, 1);

        const { stdout, stderr } = await site.attempt('hv1 start b');
        assert.equal(stdout, "IP='10.0.1.3'\nGATEWAY='10.0.1.1'\nPREFIX_LENGTH=24\nNETWORK='10.0.1.0/24'\n");
        assert.match(stderr, /^ippool: warning: b has lost 10\.0\.1\.2, .*\n$/);

        await site.hook('hv1 start a');
        for (const vm of ['a', 'b']) await site.service.client.ip.release(vm);
        await site.hook(`hv1 start ${UUID}`);
        assert.deepEqual(site.files(), [UUID.toLowerCase()]);

        await site.service.restartWith([]);
        const offer = await site.attempt('hv1 offer');
        assert.equal(offer.code, 0, offer.stderr);
        assert.match(offer.stdout, /^Saved responses offered from \S+: 1\nAddresses brought back: 1\n$/);
      });
    }
  },
);
