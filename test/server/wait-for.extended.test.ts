// When a server with --wait-for waits. test/core/host-lists/host-wait.test.ts has what it does meanwhile.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ippool, startService } from '../cli/in-process.ts';
import { call } from '../compatibility/data/scenario.ts';

const BOTH = ['hv1', 'hv2'];
const MARKER = new URL('../compatibility/wait/fixture-v1', import.meta.url);

function siteOf(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'ippool-wait-'));
  t.after(() => rmSync(root, { recursive: true }));
  const data = join(root, 'data');

  /** Runs a server, to which some hosts send a complete offer. Returns the hosts that it awaited at its start. */
  const serve = async (heard: string[] = [], flags: object = { data, 'wait-for': BOTH.join() }) => {
    const service = await startService(flags);
    try {
      const awaited = (await call(service.url, 'GET', '/summary')).body.host_wait?.hosts ?? [];
      for (const host of heard) {
        const allocations = [{ vm_id: `of-${host}`, ip: `172.16.0.1${host.at(-1)}` }];
        await call(service.url, 'POST', '/reconcile/offer', { host, complete: true, allocations });
      }
      return awaited;
    } finally {
      await service.stop();
    }
  };
  const run = async (...args: string[]) => {
    const { code, stderr } = await ippool(args);
    assert.equal(code, 0, stderr);
  };
  const damage = (from: string | RegExp, to: string) => {
    const journal = join(data, 'journal-0.jsonl');
    writeFileSync(journal, readFileSync(journal, 'utf8').replace(from, to));
  };
  return { root, data, backup: join(root, 'backup.gz'), serve, run, damage };
}

describe('serve --wait-for', () => {
  it('the first start waits, a restart during the wait goes on waiting, and a later restart does not', async (t) => {
    const { serve } = siteOf(t);
    assert.deepEqual(await serve(['hv1']), BOTH);
    assert.deepEqual(await serve(BOTH), ['hv2']);
    assert.deepEqual(await serve(), []);
  });

  it('a restart without the name of a host gives it up, and naming it again starts no wait', async (t) => {
    const { serve, data } = siteOf(t);
    await serve(['hv1']);
    assert.deepEqual(await serve([], { data, 'wait-for': 'hv1' }), []);
    assert.deepEqual(await serve(), []);
  });

  it('without the setting, nothing waits, and the first start with it does', async (t) => {
    const { serve, data } = siteOf(t);
    assert.deepEqual(await serve(BOTH, { data }), []);
    assert.deepEqual(await serve(), BOTH);
  });

  it('with --memory, every start waits, even beside a folder whose hosts were heard', async (t) => {
    const { serve, data } = siteOf(t);
    await serve(BOTH);
    assert.deepEqual(await serve([], { data, memory: true, 'wait-for': 'hv1' }), ['hv1']);
  });

  const loseFiles = ({ data }) => {
    for (const name of readdirSync(data)) rmSync(join(data, name));
    cpSync(MARKER, data, { recursive: true });
  };
  const ACCIDENTS = {
    'a restore that replaces the data': ({ run, backup, data }) => run('restore', backup, '--data', data, '--replace'),
    'a restore into a folder with only the marker': (site) => {
      loseFiles(site);
      return site.run('restore', site.backup, '--data', site.data);
    },
    'the loss of all other files': loseFiles,
    'a loss, and a start without the setting': (site) => {
      loseFiles(site);
      return site.serve([], { data: site.data });
    },
    'a repair with loss': ({ damage, run, data }) => {
      damage('of-hv1', 'of-hv7');
      return run('journal', 'repair', '--accept-loss', data);
    },
  };
  for (const [title, accident] of Object.entries(ACCIDENTS)) {
    it(`the server waits again after ${title}`, async (t) => {
      const site = siteOf(t);
      await site.serve(BOTH);
      await site.run('backup', site.backup, '--data', site.data);
      await accident(site);
      assert.deepEqual(await site.serve(), BOTH);
    });
  }

  it('neither a refused restore nor a repair without loss starts a wait', async (t) => {
    const { serve, run, damage, backup, data } = siteOf(t);
    await serve(BOTH);
    await run('backup', backup, '--data', data);
    assert.notEqual((await ippool(['restore', backup, '--data', data])).code, 0);
    damage(/(of-hv1.*)\n/, '$1 ');
    await run('journal', 'repair', data);
    assert.deepEqual(await serve(), []);
  });

  it('the marker of 1.2.0 is moved into the data', async (t) => {
    const { serve, data } = siteOf(t);
    await serve();
    cpSync(MARKER, data, { recursive: true });
    assert.deepEqual(await serve(), []);
    assert.ok(!readdirSync(data).includes('hosts-heard'));
    assert.deepEqual(await serve(), []);
  });
});
