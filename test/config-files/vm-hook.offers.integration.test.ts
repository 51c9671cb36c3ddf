import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { json } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { cached } from '../support/programs/cache.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { type Server, startServer } from '../support/server.ts';
import { until } from '../support/until.ts';
import { type Env, fakeClock, forward, HOOK, ipIn, runHook } from './hook-run.ts';

const FIXTURE = new URL('../compatibility/hook/fixture-v1', import.meta.url);
const MACHINE = fileURLToPath(new URL('../faults/hook/machine.sh', import.meta.url));
const UUID = '0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90';

type Call = 'offer' | 'bulk' | 'release';
type Handler = (response: ServerResponse, request: IncomingMessage) => unknown;

/** A host whose hook reaches ippool through a proxy, so that the URL stays when the server is replaced. */
async function makeSite(t: TestContext) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'ippool-offers-'));
  const runDir = join(folder, 'run');
  let server = await startServer({ args: ['--memory'] });

  const calls: Call[] = [];
  /** A handler responds in place of the server. */
  const handlers: Partial<Record<Call, Handler>> = {};
  const proxy = createServer((request, response) => {
    const call = /offer|bulk|release/.exec(request.url!)![0] as Call;
    calls.push(call);
    if (handlers[call]) handlers[call](response, request);
    else forward(server.url, request, response);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  t.after(async () => {
    proxy.close().closeAllConnections();
    await server.kill('SIGKILL');
    fs.rmSync(folder, { recursive: true });
  });

  const client = () => new Client({ server: server.url });
  const attempt = (words: string, env: Env = {}) =>
    runHook({ folder, url, seconds: '100', env: { IPPOOL_HOST: 'hv1', ...env } }, words.split(' '));
  return {
    url,
    runDir,
    calls,
    handlers,
    client,
    attempt,
    /** Runs the hook, which must succeed without a warning, and returns the address that it prints. */
    async hook(words: string, env?: Env) {
      const { code, stdout, stderr } = await attempt(words, env);
      assert.deepEqual([code, stderr], [0, '']);
      return ipIn(stdout);
    },
    /** @param empty a server that is already running, for a loss that must not outlast a request's time limit */
    async loseData(empty?: Server) {
      const old = server;
      server = empty ?? (await startServer({ args: ['--memory'] }));
      await old.kill('SIGKILL');
    },
    async pool() {
      const lines = [];
      for await (const { ip, vm_id, nic, mac, hostname, host } of client().allocations.list()) {
        lines.push([ip, vm_id, nic, mac, hostname, host].filter(Boolean).join(' '));
      }
      return lines.sort();
    },
    files: (suffix = '') =>
      fs
        .readdirSync(runDir, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith(suffix))
        .map((name) => join(runDir, name)),
  };
}

describe('the saved responses of config/vm-hook.sh', { skip: missingTools({ curl: 'curl' }) }, () => {
  it('a start warns if a restore has given its VM an address that another VM has got since', async (t) => {
    const site = await makeSite(t);
    await site.hook('start new');
    await site.loseData();
    await site.client().ip.allocate({ vm_id: 'old', host: 'hv1' });
    await site.attempt('start other');

    const { code, stderr } = await site.attempt('start old');
    assert.equal(code, 0);
    assert.match(stderr, /warning: hv1 lists VM new with 172\.16\.0\.2, which is allocated to VM old/);
  });

  it("with the answer of 0.8.0, a start warns only of its own VM's address, and is not refused", async (t) => {
    const site = await makeSite(t);
    await site.hook('start new');
    const problem = 'hv1 lists VM new with 172.16.0.2, which is allocated to VM old on hv1';
    const conflict = { vm_id: 'new', ip: '172.16.0.2', vrf: 'default', owner: 'old', problem, remedy: 'Stop new' };
    site.handlers.offer = (response) =>
      response.end(JSON.stringify({ restored: [], not_restored: [], conflicts: [conflict] }));

    await site.hook('start other');
    const { code, stderr } = await site.attempt('start old', { IPPOOL_RELEASE: 'stop' });
    const remedy = 'If both VMs run, stop old, release that address, and start old again.';
    assert.deepEqual([code, stderr], [0, `ippool: warning: ${problem}. ${remedy}\n`]);
  });

  it('a start keeps an ended response if another start has replaced it since the offer', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    await site.client().ip.release('web');
    site.handlers.offer = async (response, request) => {
      delete site.handlers.offer;
      const answer = await site.client().offer(await json(request));
      assert.equal(answer.ended.length, 1);
      await site.hook('start web');
      response.end(JSON.stringify(answer));
    };
    await site.hook('start db');
    assert.equal(site.files('.json').length, 2);
  });

  it('after a loss of data, a start first brings back every NIC of the existing VMs, and no destroyed VM', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web web-1', { IPPOOL_MAC: 'auto' });
    await site.hook('start web web-1', { IPPOOL_NIC: 'eth1' });
    await site.hook('start stopped');
    await site.hook('stop stopped');
    assert.equal((await site.attempt('destroy web 172.16.0.99')).code, 0);
    const before = await site.pool();

    await site.hook('start kept');
    await site.hook('destroy kept', { IPPOOL_RELEASE: 'never' });
    await site.hook(`start ${UUID.toUpperCase()}`);
    await site.hook(`destroy ${UUID}`);
    await site.hook('start elsewhere', { IPPOOL_HOST: 'hv2' });
    await site.hook('start other-service', { IPPOOL_URL: site.client().server });
    for (const path of [site.runDir, ...site.files()]) assert.equal(fs.statSync(path).mode & 0o077, 0, path);
    for (const file of site.files('.json')) fs.writeFileSync(join(dirname(file), 'torn,1.json'), '{"created":1,');

    await site.loseData();
    await site.hook('start new');
    assert.deepEqual(await site.pool(), [...before, '172.16.0.67 new hv1']);
  });

  it('if the data is lost between the offer and the allocation, the retry offers again', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    const empty = await startServer({ args: ['--memory'] });
    site.handlers.bulk = async (response) => {
      delete site.handlers.bulk;
      await site.loseData(empty);
      response.destroy();
    };
    assert.equal(ipIn((await site.attempt('start new')).stdout), '172.16.0.66');

    site.calls.length = 0;
    site.handlers.offer = (response) => {
      delete site.handlers.offer;
      response.writeHead(503).end();
    };
    await site.hook('start new');
    assert.deepEqual(site.calls, ['offer', 'offer', 'bulk']);
  });

  it("an offer works with an allocator's token, and with a host's own", async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    for (const own of [false, true]) {
      await site.loseData();
      const admin = await site.client().tokens.create({ name: 'admin', role: 'admin' });
      const { tokens } = new Client({ server: site.client().server, token: admin.secret });
      const { secret } = await tokens.create({ name: 'hv1', role: 'allocator', own });
      assert.equal(await site.hook('start new', { IPPOOL_TOKEN: secret }), '172.16.0.66');
      await site.hook('destroy new', { IPPOOL_TOKEN: secret });
    }
  });

  it("a crashed VM's response undoes neither a release by hand nor a clean-up", async (t) => {
    const site = await makeSite(t);
    for (const vm of ['web', 'released', 'reclaimed']) await site.hook(`start ${vm}`);
    await site.client().ip.release('released');
    for (let run = 0; run < 2; run++) {
      await site.client().reconcile({ host: 'hv1', live: ['web'], complete: true, grace_seconds: 0, dry_run: false });
      await site.hook('start web');
    }
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
  });

  it('a VM starts although the offer is refused or hangs', async (t) => {
    const site = await makeSite(t);
    const ip = await site.hook('start web');
    for (const status of [403, 404, 413, 500]) {
      site.handlers.offer = (response) => response.writeHead(status).end();
      assert.equal(await site.hook('start web'), ip);
    }

    site.handlers.offer = () => undefined;
    const { stdout, stderr } = await site.attempt('start web', { IPPOOL_SECONDS: '1' });
    assert.equal(ipIn(stdout), ip);
    assert.match(stderr, /did not take the saved responses/);
  });

  it('if IPPOOL_RUN_DIR is unusable, a VM starts with a warning, and "offer" fails before it sends', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    const link = `${site.runDir}-link`;
    fs.symlinkSync(site.runDir, link);
    const othersFolder = process.getuid() === 0 ? `${site.runDir}-other` : '/';
    if (othersFolder !== '/') fs.chownSync(fs.mkdirSync(othersFolder, { recursive: true }), 65_534, 65_534);

    for (const [IPPOOL_RUN_DIR, reason] of [
      ['/dev/null/run', 'cannot create the folder /dev/null/run'],
      [link, `${link} is a symbolic link`],
      [othersFolder, `${othersFolder} belongs to another user`],
    ]) {
      site.calls.length = 0;
      const start = await site.attempt('start db', { IPPOOL_RUN_DIR });
      assert.deepEqual([start.code, ipIn(start.stdout)], [0, '172.16.0.3']);
      assert.ok(start.stderr.startsWith(`ippool: warning: ${reason}, so this address is not saved`), start.stderr);

      const offer = await site.attempt('offer', { IPPOOL_RUN_DIR });
      assert.deepEqual([offer.code, offer.stdout], [1, '']);
      assert.ok(offer.stderr.startsWith(`ippool: ${reason}: `), offer.stderr);
      await site.hook('destroy db', { IPPOOL_RUN_DIR });
      assert.deepEqual(site.calls, ['bulk', 'release']);
    }
  });

  it('a start gives up on a hung server after 18 seconds', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');

    const clock = fakeClock(dirname(site.runDir), 'until [ "$1" = --max-time ]; do shift; done; sleep "$2"; exit 28');
    const { code } = await site.attempt('start db', { PATH: clock.path, IPPOOL_SECONDS: '' });
    assert.deepEqual([code, clock.seconds()], [1, 18]);
  });

  it('a start waits for a release of the same VM that is still retrying', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    site.handlers.release = (response) => response.writeHead(503, { 'Retry-After': '2' }).end();
    const release = site.hook('destroy web');
    await until('the release has failed once', () => site.calls.includes('release'));
    assert.deepEqual(site.files('.json'), []);

    delete site.handlers.release;
    const [ip] = await Promise.all([site.hook('start web'), release]);
    assert.deepEqual(site.calls, ['bulk', 'release', 'release', 'bulk']);
    assert.deepEqual(await site.pool(), [`${ip} web hv1`]);
  });

  it('a start ends the retries of a release that outlasts its time limit, and does not wait for a killed one', async (t) => {
    const site = await makeSite(t);
    site.handlers.release = (response) => response.writeHead(503).end();
    const release = site.attempt('destroy web');
    await until('the release has failed once', () => site.calls.includes('release'));
    const [marker] = site.files('.release');
    await site.hook('start web', { IPPOOL_SECONDS: '1' });
    assert.match((await release).stderr, /web is starting again/);

    // That process has ended, so this is what kill -9 would have left.
    fs.writeFileSync(marker, '');
    await site.hook('start web', { IPPOOL_SECONDS: '86400' });
    assert.deepEqual(site.files('.release'), []);
  });

  it('the hook offers, replaces, and removes the files of format 1, unless they are from an earlier boot', async (t) => {
    const site = await makeSite(t);
    const install = (bootId: string) =>
      fs.cpSync(FIXTURE, join(site.runDir, `hv1@${bootId}`, encodeURIComponent(site.url)), { recursive: true });
    const started = '172.16.0.2 new hv1';
    install(UUID);
    await site.hook('start new');
    assert.deepEqual(await site.pool(), [started]);

    fs.rmSync(site.runDir, { recursive: true });
    install(fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
    await site.client().networks.add({ name: 'six', cidr: 'fd00:9::/64' });
    await site.hook('start web');
    assert.deepEqual(await site.pool(), [
      started,
      '172.16.0.3 web 52:54:00:00:00:01 web-1 hv1',
      '172.16.0.4 web eth1 hv1',
      `172.16.0.5 ${UUID} hv1`,
      `fd00:9::1 ${UUID} hv1`,
    ]);
    assert.equal(site.files('.json').length, 3);

    for (const vm of ['web', UUID]) await site.hook(`destroy ${vm}`);
    assert.deepEqual(site.files('.json'), []);
  });
});

describe('config/vm-hook.sh offer', { skip: missingTools({ curl: 'curl' }) }, () => {
  const NOTHING_WRONG = { restored: [], not_restored: [], conflicts: [] };
  /** Returns the bodies of the offers, as they arrive. @param answer returns the status and the body */
  function answerOffers(site, answer) {
    const bodies = [];
    site.handlers.offer = async (response, request) => {
      bodies.push(await json(request));
      const [status, body] = answer(bodies.at(-1));
      response.writeHead(status).end(JSON.stringify(body));
    };
    return bodies;
  }

  it('"offer" brings back lost addresses, deletes ended responses, and names its folder and its count', async (t) => {
    const site = await makeSite(t);
    for (const vm of ['web', 'db']) await site.hook(`start ${vm}`);
    const before = await site.pool();
    const folder = dirname(site.files('.json')[0]);
    await site.loseData();

    const stdout = `Saved responses offered from ${folder}: 2\nAddresses brought back: 2\n`;
    assert.deepEqual(await site.attempt('offer'), { code: 0, stdout, stderr: '' });
    assert.deepEqual(await site.pool(), before);

    await site.client().ip.release('db');
    await site.hook('offer');
    assert.equal((await site.attempt('offer')).stdout, `Saved responses offered from ${folder}: 1\n`);
    assert.deepEqual(site.files('.offer'), []);
  });

  it('"offer" marks its offer as complete, even an empty one, and a start does not', async (t) => {
    const site = await makeSite(t);
    const bodies = answerOffers(site, () => [200, NOTHING_WRONG]);
    assert.match((await site.attempt('offer')).stdout, /^Saved responses offered from \S+: 0\n$/);
    assert.deepEqual(bodies, [{ host: 'hv1', complete: true, allocations: [null] }]);

    for (const vm of ['web', 'db']) await site.hook(`start ${vm}`);
    assert.deepEqual(Object.keys(bodies[1]), ['host', 'allocations']);
  });

  it('"offer" fails and prints the remedy if an address cannot come back', async (t) => {
    const site = await makeSite(t);
    await site.hook('start new');
    await site.loseData();
    await site.client().ip.allocate({ vm_id: 'old', host: 'hv2' });

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /^ippool: warning: hv1 lists VM new with 172\.16\.0\.2, .*\nippool: not every saved address/);
  });

  it('"offer" sends nothing while another URL has responses, and its command takes them over', async (t) => {
    const site = await makeSite(t);
    const formerUrl = { IPPOOL_URL: site.client().server };
    for (const vm of ['web', 'db']) await site.hook(`start ${vm}`, formerUrl);
    // The response under the new URL is the later one, so it must stay.
    await site.client().ip.release('db');
    await site.client().ip.allocate({ vm_id: 'db', ip: '172.16.0.9' });
    await site.hook('start db');
    const before = await site.pool();
    await site.loseData();

    site.calls.length = 0;
    const { code, stdout, stderr } = await site.attempt('offer');
    assert.deepEqual([code, stdout, site.calls], [1, '', []]);
    assert.match(stderr, /give each its own IPPOOL_RUN_DIR/);

    const [, cwd, command] = /In (\S+), run:\n(.*)/.exec(stderr);
    execSync(command, { cwd });
    await site.hook('offer');
    assert.deepEqual(await site.pool(), before);
  });

  it('"offer" sends nothing while a response is incomplete, until that VM has started again', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    fs.truncateSync(site.files('.json')[0], 100);

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /web,\w+\.json is incomplete: repeat that VM's start/);
    await site.hook('start web');
    await site.hook('offer');
  });

  it('"offer" refuses to send an empty offer if the VMs were started under another host name', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web', { IPPOOL_HYPERVISOR: 'real' });

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /hv1 has no responses, but \S+\/real@\S+ has some/);
    await site.hook('offer', { IPPOOL_HYPERVISOR: 'real' });
  });

  it('"offer" refuses a path that no shell has expanded, unless the starts use that path too', async (t) => {
    const site = await makeSite(t);
    for (const IPPOOL_RUN_DIR of ['$HOME/hook', '${HOME}/hook', '~/hook']) {
      site.calls.length = 0;
      const { code, stderr } = await site.attempt('offer', { IPPOOL_RUN_DIR });
      assert.deepEqual([code, site.calls], [1, []]);
      assert.ok(stderr.includes(`IPPOOL_RUN_DIR is ${IPPOOL_RUN_DIR}, which no shell has expanded`), stderr);
      assert.ok(!fs.existsSync(join(site.runDir, '..', dirname(IPPOOL_RUN_DIR))));

      await site.hook('start web', { IPPOOL_RUN_DIR });
      await site.hook('offer', { IPPOOL_RUN_DIR });
    }
    await site.hook('offer', { IPPOOL_RUN_DIR: 'machine$/hook~' });
  });

  it('"offer" refuses to send an empty offer if the default folder has responses, and its command takes them over', async (t) => {
    const site = await makeSite(t);
    const folder = dirname(site.runDir);
    const onMachine = (args: string[], more: Env = {}) => {
      const env = { HOOK, MACHINE: join(folder, 'machine'), MACHINE_NAME: 'hv1', ...more };
      return runHook({ folder, url: site.url, seconds: '100', wrapper: MACHINE, env }, args);
    };
    await onMachine(['start', 'web'], { IPPOOL_RUN_DIR: '' });
    assert.equal((await onMachine(['offer'], { IPPOOL_HYPERVISOR: 'hv2' })).code, 0);
    await site.loseData();

    site.calls.length = 0;
    const { code, stderr } = await onMachine(['offer']);
    assert.deepEqual([code, site.calls], [1, []]);

    const [, cwd, command] = /In (\S+), run:\n(.*)/.exec(stderr);
    await onMachine(['-c', `cd ${cwd} && ${command}`], { HOOK: 'sh' });
    assert.equal((await onMachine(['offer'])).code, 0);
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
  });

  it('"offer" sends the first response of the default folder, if a start saves it just then', async (t) => {
    const site = await makeSite(t);
    const folder = dirname(site.runDir);
    // Without a writable /run, the hook runs `id` each time it looks for the default folder.
    const id = `for each in /dev/shm/*/*/*/; do [ ! -d "$each" ] || cp run/*/*/*.json "$each"; done; echo 0`;
    fs.writeFileSync(join(folder, 'id'), `#!/bin/sh\n${id}\n`, { mode: 0o755 });
    await site.hook('start web');

    const script = `mount -n -t tmpfs -o ro none /run; mount -n -t tmpfs none /dev/shm; PATH=$PWD:$PATH exec '${HOOK}' offer`;
    const env = {
      HOOK: 'sh',
      MACHINE: join(folder, 'machine'),
      MACHINE_NAME: 'hv1',
      IPPOOL_HOST: 'hv1',
      IPPOOL_RUN_DIR: '',
    };
    const { stdout, stderr } = await runHook({ folder, url: site.url, wrapper: MACHINE, env }, ['-ec', script]);
    assert.equal(stderr, '');
    assert.match(stdout, /^Saved responses offered from \/dev\/shm\S+: 1\n/);
  });

  it('a start works with a folder whose name cannot stand in a header', async (t) => {
    const site = await makeSite(t);
    for (const IPPOOL_RUN_DIR of ['two\nlines', 'cr\r']) await site.hook('start web', { IPPOOL_RUN_DIR });
  });

  it('a start accepts a line end after IPPOOL_VM_NETWORK', async (t) => {
    const site = await makeSite(t);
    assert.equal(await site.hook('start web', { IPPOOL_VM_NETWORK: 'default\n' }), '172.16.0.2');
  });

  it('"offer" ignores the empty folder of another URL', async (t) => {
    const site = await makeSite(t);
    for (const verb of ['start', 'destroy']) await site.hook(`${verb} web`, { IPPOOL_URL: site.client().server });
    await site.hook('offer');
  });

  it('"offer" retries a temporary failure, and fails on a refusal or an answer that is not from ippool', async (t) => {
    const site = await makeSite(t);
    const bodies = answerOffers(site, () => (bodies.length === 1 ? [503, {}] : [200, NOTHING_WRONG]));
    await site.hook('offer');
    assert.equal(bodies.length, 2);

    for (const [status, expected] of [
      [403, /^ippool: Refused\n$/],
      [404, /takes no offers/],
      [200, /takes no offers/],
    ]) {
      answerOffers(site, () => [status, { error: 'Refused' }]);
      const { code, stdout, stderr } = await site.attempt('offer');
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, expected);
    }
  });

  for (const [version, release] of [
    ['1.0.0', 'release-7787ef6e'],
    ['0.8.0', 'release-c472916e'],
  ]) {
    const skip = missingProgram(() => cached(release));
    it(`with a server of ${version}, "offer" brings back addresses, and fails for a conflict`, { skip }, async (t) => {
      const site = await makeSite(t);
      await site.hook('start web');
      const command = [process.execPath, join(cached(release), 'dist/main.js')];
      await site.loseData(await startServer({ command, args: ['--memory'] }));
      assert.match((await site.attempt('offer')).stdout, /: 1\nAddresses brought back: 1\n$/);
      await site.hook('offer');

      await site.loseData(await startServer({ command, args: ['--memory'] }));
      await site.client().ip.allocate({ vm_id: 'other', host: 'hv2' });
      const { code, stderr } = await site.attempt('offer');
      assert.equal(code, 1);
      assert.match(stderr, /hv1 lists VM web with 172\.16\.0\.2/);
    });
  }

  it('with --wait-for, a new VM starts once each host has run "offer", which fails on a host that is not heard', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    await site.loseData(await startServer({ args: ['--memory', '--wait-for', 'hv1,hv2'] }));
    await site.hook('offer');

    const IPPOOL_RUN_DIR = join(site.files('.json')[0], '../../../of-hv2');
    const { code, stderr } = await site.attempt('offer', { IPPOOL_HOST: 'hv2.example', IPPOOL_RUN_DIR });
    assert.equal(code, 1);
    assert.match(stderr, /^ippool: .*hv2\.example.*\n$/);
    assert.equal((await site.attempt('start new', { IPPOOL_SECONDS: '1' })).code, 1);

    await site.hook('offer', { IPPOOL_HOST: 'hv2', IPPOOL_RUN_DIR });
    assert.notEqual(await site.hook('start new'), '172.16.0.2');
  });
});
