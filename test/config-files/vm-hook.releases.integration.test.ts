import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { missingTools } from '../support/programs/tools.ts';
import { until } from '../support/until.ts';
import { makeSite } from './hook-site.ts';

/** A host on which the release of `web` has failed. */
async function failRelease(t: TestContext) {
  const site = await makeSite(t);
  await site.client().networks.update('default', { strategy: 'lowest' });
  await site.hook('start web');

  site.handlers.release = (response) => response.destroy();
  const { code, stderr } = await site.attempt('destroy web', { IPPOOL_SECONDS: '1' });
  assert.equal(code, 1);
  assert.match(stderr, /next call repeats the release of web/);
  assert.deepEqual(site.names(), ['web,172.16.0.2.pending']);
  delete site.handlers.release;
  return site;
}

describe('the releases of config/vm-hook.sh', { skip: missingTools({ curl: 'curl' }) }, () => {
  for (const next of ['offer', 'start db', 'destroy db']) {
    it(`"${next}" repeats a release that has failed`, async (t) => {
      const site = await failRelease(t);
      await site.hook(next);
      assert.doesNotMatch([...(await site.pool()), ...site.names()].join(), /web/);
    });
  }

  it('a repeated release spares a new VM with the same ID and address', async (t) => {
    const site = await failRelease(t);
    await site.client().ip.release('web');
    await site.client().ip.allocate({ vm_id: 'web', host: 'hv1' });

    await site.hook('offer');
    assert.deepEqual([await site.pool(), site.names()], [['172.16.0.2 web hv1'], ['web,172.16.0.2,copy']]);
  });

  it('a start cancels the pending release of its VM', async (t) => {
    const site = await failRelease(t);
    await site.hook('start web');
    await site.hook('offer');
    assert.deepEqual([await site.pool(), site.names()], [['172.16.0.2 web hv1'], ['web,172.16.0.2']]);
  });

  it('a release after a failed start leaves a marker again', async (t) => {
    const site = await failRelease(t);
    site.handlers.start = site.handlers.release = (response) => response.writeHead(403).end();
    for (const verb of ['start', 'destroy']) assert.equal((await site.attempt(`${verb} web`)).code, 1);

    delete site.handlers.release;
    await site.hook('offer');
    assert.deepEqual([await site.pool(), site.names()], [[], []]);
  });

  it('the markers come with the note, and one that must stay holds up no other', async (t) => {
    const site = await failRelease(t);
    const [note] = site.files('/note');
    fs.writeFileSync(join(dirname(note), 'moved,172.16.0.9,1.json.pending'), '');
    const notes = [];
    const [kept] = fs.readFileSync(note, 'utf8').split('\n');
    site.handlers.release = (response, request) => {
      const query = new URL(request.url, site.url).searchParams;
      notes.push(query.get('note'));
      const done = query
        .get('pending')
        .split('/')
        .filter((marker) => !marker.startsWith('moved'));
      response.writeHead(200).end(`ippool more\ndelete ${done.join()}\n`);
    };

    await site.attempt('offer');
    assert.deepEqual(
      [notes, site.names().filter((name) => name.endsWith('.pending'))],
      [[kept], ['moved,172.16.0.9,1.pending']],
    );
  });

  it('a release that fails removes the file of 1.2.0 too', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    const [file] = site.files('.json');
    const boot = fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    const old = join(site.runDir, `hv1@${boot}`, basename(dirname(file)));
    fs.mkdirSync(old, { recursive: true });
    fs.copyFileSync(file, join(old, 'my-web,2.json'));
    fs.renameSync(file, join(old, 'web,1.json'));

    site.handlers.release = (response) => response.writeHead(403).end();
    assert.equal((await site.attempt('destroy web')).code, 1);
    assert.deepEqual(site.names(), ['my-web,2', 'my-web,2']);
  });

  it('a pending release neither stops a start, nor gets its response back', async (t) => {
    const site = await failRelease(t);
    site.handlers.release = (response) => response.writeHead(503).end();
    await site.hook('start db');
    assert.deepEqual(site.names(), ['db,172.16.0.3', 'web,172.16.0.2.pending']);
  });

  it('a release that fails after a recovery names the allocation that the repair has made', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    await site.loseData();
    await site.hook('offer');

    site.handlers.release = (response) => response.writeHead(403).end();
    await site.attempt('destroy web');
    delete site.handlers.release;
    await site.hook('offer');
    assert.deepEqual(await site.pool(), []);
  });

  it("a start waits while another call is sending its VM's pending release", async (t) => {
    const site = await failRelease(t);
    const held = new Promise<() => void>((resolve) => {
      site.handlers.release = (response, request) => resolve(() => site.forward(request, response));
    });
    const offer = site.attempt('offer');
    const sendOn = await held;

    site.calls.length = 0;
    const start = site.hook('start web');
    await until('the start has removed the marker', () => site.files('.pending').length === 0);
    assert.deepEqual(site.calls, []);
    sendOn();
    await Promise.all([start, offer]);
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
  });

  it('a start waits for a release of the same VM that is still retrying', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    site.handlers.release = (response) => response.writeHead(503).end('ippool retry 2\n');
    const release = site.hook('destroy web');
    await until('the release has failed once', () => site.calls.includes('release'));
    assert.deepEqual(site.files('.json'), []);

    delete site.handlers.release;
    const [ip] = await Promise.all([site.hook('start web'), release]);
    assert.deepEqual(site.calls, ['start', 'release', 'release', 'start']);
    assert.deepEqual(await site.pool(), [`${ip} web hv1`]);
  });

  it('a start ends the retries of a release that outlasts its time limit, and does not wait for a killed one', async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    site.handlers.release = (response) => response.writeHead(503).end();
    const release = site.attempt('destroy web');
    await until('the release has failed once', () => site.calls.includes('release'));
    const [lock] = site.files('.release');
    await site.hook('start web', { IPPOOL_SECONDS: '1' });
    assert.match((await release).stderr, /web is starting again/);
    assert.deepEqual(site.names(), ['web,172.16.0.2']);

    // That process has ended, so this is what kill -9 would have left.
    fs.writeFileSync(lock, '');
    await site.hook('start web', { IPPOOL_SECONDS: '86400' });
    assert.deepEqual(site.files('.release'), []);
  });
});
