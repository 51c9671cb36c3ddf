import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { missingTools } from '../support/programs/tools.ts';
import { fakeClock, ipIn } from './hook-run.ts';
import { makeSite, UUID } from './hook-site.ts';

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

  it('an ordinary start is one request, and after a loss it is two', async (t) => {
    const site = await makeSite(t);
    for (const vm of ['web', 'db', 'web']) await site.hook(`start ${vm}`);
    assert.deepEqual(site.calls.splice(0), ['start', 'start', 'start']);

    await site.loseData();
    await site.hook('start web');
    assert.deepEqual(site.calls.splice(0), ['start', 'start']);
    await site.hook('start web');
    assert.deepEqual(site.calls, ['start']);
  });

  it('a start keeps the response of a VM that has started again since the server answered', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    await site.client().ip.release('web');
    site.handlers.start = async (response, request) => {
      const body = await text(request);
      const answer = await (await fetch(site.client().server + request.url, { method: 'POST', body })).text();
      if (answer.includes('\ndelete web,')) {
        delete site.handlers.start;
        await site.hook('start web');
      }
      response.end(answer);
    };
    await site.hook('start db');
    assert.match((await site.attempt('offer')).stdout, /: 3\n$/);
    // That start has also copied the address of db, which was not saved yet.
    assert.deepEqual(site.names(), ['db,172.16.0.3', 'web,172.16.0.2']);
  });

  it('after a loss of data, a start first brings back every NIC of the existing VMs, and no destroyed VM', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web web-1', { IPPOOL_MAC: 'auto' });
    await site.hook('start web web-1', { IPPOOL_NIC: 'eth1' });
    await site.hook('start stopped');
    await site.hook('stop stopped');
    assert.equal((await site.attempt('destroy web 172.16.0.99')).code, 0);
    const before = await site.pool();

    await site.hook(`start ${UUID.toUpperCase()}`);
    await site.hook(`destroy ${UUID}`);
    await site.hook('start kept');
    await site.hook('destroy kept', { IPPOOL_RELEASE: 'never' });
    for (const path of [site.runDir, ...site.files()]) assert.equal(fs.statSync(path).mode & 0o077, 0, path);

    await site.loseData();
    await site.hook('start new');
    assert.deepEqual(await site.pool(), [...before, '172.16.0.67 new hv1']);
  });

  it('if the data is lost between two attempts, the second brings the addresses back', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    const empty = await site.startEmpty();
    site.handlers.start = async (response) => {
      delete site.handlers.start;
      await site.loseData(empty);
      response.destroy();
    };
    assert.equal(ipIn((await site.attempt('start new')).stdout), '172.16.0.66');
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

  it('if the saved responses cannot be sent after a loss, a known VM starts with a warning, and a new one waits', async (t) => {
    const site = await makeSite(t);
    for (const vm of ['web', 'db']) await site.hook(`start ${vm}`);
    await site.loseData();
    await site.client().ip.allocate({ vm_id: 'web', host: 'hv1' });

    for (const status of [413, 504]) {
      site.handlers.start = (response, request) =>
        Number(request.headers['content-length']) > 800
          ? response.writeHead(status).end()
          : site.forward(request, response);
      const { stdout, stderr } = await site.attempt('start web', { IPPOOL_SECONDS: '1' });
      assert.equal(ipIn(stdout), '172.16.0.2');
      assert.match(stderr, /could not take the saved responses/);
      assert.equal((await site.attempt('start new', { IPPOOL_SECONDS: '1' })).code, 1);
    }
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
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
      [link, `${link} is a symbolic link, or belongs to another user`],
      [othersFolder, `${othersFolder} is a symbolic link, or belongs to another user`],
    ]) {
      site.calls.length = 0;
      const start = await site.attempt('start db', { IPPOOL_RUN_DIR });
      assert.equal(start.code, 0);
      assert.ok(start.stderr.startsWith(`ippool: warning: ${reason}, so addresses are not saved`), start.stderr);

      const offer = await site.attempt('offer', { IPPOOL_RUN_DIR });
      assert.deepEqual([offer.code, offer.stdout], [1, '']);
      assert.ok(offer.stderr.startsWith(`ippool: ${reason}: `), offer.stderr);
      await site.hook('destroy db', { IPPOOL_RUN_DIR });
      assert.deepEqual(site.calls, ['start', 'release']);
    }
  });

  it('a start gives up on a hung server after 18 seconds', async (t) => {
    const site = await makeSite(t);
    const hang = 'until [ "$1" = --max-time ]; do shift; done; sleep "$2"; printf "\\n000 $2.000100"; exit 28';
    const clock = fakeClock(site.folder, hang);
    const { code } = await site.attempt('start db', { PATH: clock.path, IPPOOL_SECONDS: '' });
    assert.deepEqual([code, clock.seconds()], [1, 18]);
  });

  it('a start says to upgrade a service that has no routes for the hook', async (t) => {
    const site = await makeSite(t);
    site.handlers.start = (response) => response.writeHead(404).end('{"code":"route_not_found"}');
    assert.match((await site.attempt('start web')).stderr, /upgrade the service before the hook/);
  });
});

describe('config/vm-hook.sh offer', { skip: missingTools({ curl: 'curl' }) }, () => {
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

  it('under a new URL, a start warns and "offer" fails until their command has taken the responses over', async (t) => {
    const site = await makeSite(t);
    const formerUrl = { IPPOOL_URL: site.client().server };
    for (const vm of ['web', 'db']) await site.hook(`start ${vm}`, formerUrl);
    // The response under the new URL is the later one, so it must stay.
    await site.client().ip.release('db');
    await site.client().ip.allocate({ vm_id: 'db', ip: '172.16.0.9' });
    const start = await site.attempt('start db');
    assert.equal(start.code, 0);
    assert.match(start.stderr, /^ippool: warning: .* has responses from another URL.*: cp -pu .*\n$/);
    assert.equal(site.files('/note').length, 1, 'the new folder has no note');
    assert.deepEqual(site.names(), ['db,172.16.0.3', 'db,172.16.0.9', 'web,172.16.0.2']);
    const before = await site.pool();
    await site.loseData();

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /give each its own IPPOOL_RUN_DIR/);

    execSync(/cp -pu .*/.exec(stderr)[0]);
    await site.hook('offer');
    assert.deepEqual(await site.pool(), before);
    assert.deepEqual(site.names(), ['db,172.16.0.9', 'web,172.16.0.2']);
  });

  it('"offer" rewrites a damaged response, and brings its address back from its name', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web web-1');
    const [file] = site.files('.json');
    const content = fs.readFileSync(file, 'utf8');
    fs.truncateSync(file, 100);
    await site.hook('offer');
    assert.equal(fs.readFileSync(file, 'utf8'), content);

    fs.writeFileSync(file, Buffer.alloc(content.length));
    await site.loseData();
    await site.hook('offer');
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
  });

  it('"offer" fails for a damaged file whose name has no address, until that VM has started again', async (t) => {
    const site = await makeSite(t);
    await site.hook('start db');
    fs.writeFileSync(join(dirname(site.files('.json')[0]), 'web,1.json'), '{"created":1,');

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /web,1\.json is incomplete or unreadable: repeat that VM's start/);
    await site.hook('start web');
    await site.hook('offer');
  });

  it('"offer" refuses to send an empty offer if the VMs were started under another host name', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web', { IPPOOL_HYPERVISOR: 'real' });

    const { code, stderr } = await site.attempt('offer');
    assert.equal(code, 1);
    assert.match(stderr, /hv1 has no responses, but \S+\/real has some/);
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

  it('a start works with a folder whose name has a line end', async (t) => {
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
    site.handlers.offer = (response) => {
      delete site.handlers.offer;
      response.writeHead(503).end('{"code":"overloaded"}');
    };
    await site.hook('offer');
    assert.deepEqual(site.calls, ['offer', 'offer']);

    for (const [status, expected] of [
      [403, /^ippool: status 403 from /],
      [200, /is not from ippool/],
    ] as const) {
      site.handlers.offer = (response) => response.writeHead(status).end('{}');
      const { code, stdout, stderr } = await site.attempt('offer');
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, expected);
    }
  });

  it('after a loss, a new VM starts once each host has run "offer" with the folder of its starts', async (t) => {
    const site = await makeSite(t);
    const hv2 = { IPPOOL_HYPERVISOR: 'hv2', IPPOOL_RUN_DIR: join(site.folder, 'of-hv2') };
    await site.hook('start db', hv2);
    await site.hook('start web');
    const wrong = { ...hv2, IPPOOL_RUN_DIR: join(site.folder, 'wrong') };
    await site.hook('offer', wrong);
    await site.hook('start later', hv2);

    await site.loseData();
    await site.hook('offer');
    const { code, stderr } = await site.attempt('offer', wrong);
    assert.equal(code, 1);
    assert.match(stderr, /^ippool: ippool still waits for hv2/);
    assert.equal((await site.attempt('start new', { IPPOOL_SECONDS: '1' })).code, 1);

    await site.hook('offer', hv2);
    await site.hook('start new');
    assert.equal((await site.pool()).length, 4);
  });
});
