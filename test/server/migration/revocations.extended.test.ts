import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { loadBackup, restoreFolder } from '../../../src/server/migration/restore.ts';
import { emptyReducers } from '../../../src/server/wiring/offline.ts';
import { ippool, startService } from '../../cli/in-process.ts';

function folders(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'ippool-revocations-'));
  t.after(() => rmSync(home, { recursive: true }));
  const file = join(home, 'saved.backup.gz');
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await ippool(args);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  const folder = (name: string) => {
    const dir = join(home, name);
    const token = async (...args: string[]): Promise<string> =>
      JSON.parse(await run('token', ...args, '--db', dir, '--json')).secret;
    return {
      dir,
      init: async () => (await startService({ data: dir })).stop(),
      create: (name: string, role: string) => token('create', name, '--role', role),
      rotate: (name: string) => token('rotate', name, '--grace', '0'),
      revoke: (name: string) => run('token', 'revoke', name, '--db', dir),
      backUp: () => run('backup', file, '--db', dir),
      restore: async (from = file) => (await run('restore', from, '--db', dir, '--replace')).replaceAll(/\s+/g, ' '),
      /** Deletes the history so far, as its retention does. Unlike the command `restore`, it records no loss. */
      expire: async () => {
        await run('backup', `${file}.all`, '--db', dir, '--without-history');
        await restoreFolder(await loadBackup(`${file}.all`, emptyReducers()), dir, Date.now(), 'expired');
      },
      /** Returns the status of a list for each secret. */
      statuses: async (...secrets: string[]) => {
        const service = await startService({ data: dir });
        const list = (secret: string) =>
          fetch(`${service.url}/api/v1/networks`, { headers: { Authorization: `Bearer ${secret}` } });
        const responses = await Promise.all(secrets.map(list)).finally(() => service.stop());
        return responses.map(({ status }) => status);
      },
    };
  };
  return { folder, run, file };
}

describe('restore --replace', () => {
  it('tokens that were revoked or rotated after the backup stay invalid, also after a second restore', async (t) => {
    const { folder, run } = folders(t);
    const site = folder('site');
    await site.init();
    const kept = await site.create('root', 'admin');
    const revoked = await site.create('leaver', 'admin');
    const leaked = await site.create('ci', 'allocator');
    await site.backUp();
    await site.revoke('leaver');
    const rotated = await site.rotate('ci');
    const later = await site.create('later', 'viewer');

    for (let round = 0; round < 2; round++) {
      const output = await site.restore();
      assert.match(output, /stay revoked: leaver .* newer secrets: ci /);
      assert.doesNotMatch(output, /work again/);
      assert.deepEqual(await site.statuses(kept, rotated, revoked, leaked, later), [200, 200, 401, 401, 401]);
    }
    await run('journal', 'verify', site.dir);
  });

  it("if the backup's only admin was revoked, its successor is kept, so that the service neither opens nor locks everyone out", async (t) => {
    const site = folders(t).folder('site');
    await site.init();
    const first = await site.create('first', 'admin');
    await site.backUp();
    const second = await site.create('second', 'admin');
    await site.revoke('first');

    assert.match(await site.restore(), /kept from the replaced data: second /);
    assert.deepEqual(await site.statuses(first, second), [401, 200]);
  });

  it('an older copy of the site, another site, and a new folder take nothing from a backup, and the restore says that they cannot tell', async (t) => {
    const { folder } = folders(t);
    const [site, older, other] = ['site', 'older', 'other'].map(folder);
    await site.init();
    await site.create('root', 'admin');
    const outdated = await site.rotate('root');
    cpSync(site.dir, older.dir, { recursive: true });
    const secrets = [await site.rotate('root'), await site.create('hv1', 'allocator')];
    await site.backUp();

    await other.init();
    await other.create('root', 'admin');
    await other.create('hv1', 'allocator');
    await other.revoke('hv1');

    for (const target of [older, other, folder('new')]) {
      assert.match(await target.restore(), /work again: revoke them/);
      assert.deepEqual(await target.statuses(...secrets, outdated), [200, 200, 401]);
    }
  });

  it('a restore to a new place says that revoked tokens work again, unless it is given a later backup', async (t) => {
    const { folder, run, file } = folders(t);
    const [site, plain, informed] = ['site', 'plain', 'informed'].map(folder);
    await site.init();
    const secrets = [await site.create('root', 'admin'), await site.create('leaver', 'admin')];
    await site.backUp();
    await site.revoke('leaver');
    await run('backup', `${file}.later`, '--db', site.dir);

    assert.match(await run('restore', file, '--db', plain.dir), /work\s+again[^]*--revocations-from/);
    const output = await run('restore', file, '--db', informed.dir, '--revocations-from', `${file}.later`);
    assert.match(output, /stay revoked: leaver/);
    assert.deepEqual(await informed.statuses(...secrets), [200, 401]);
  });

  it('a restore keeps the revocations of both the replaced data and a later backup', async (t) => {
    const { folder, run, file } = folders(t);
    const [site, stale] = ['site', 'stale'].map(folder);
    await site.init();
    const secrets = [
      await site.create('root', 'admin'),
      await site.create('a', 'admin'),
      await site.create('b', 'admin'),
    ];
    await site.backUp();
    secrets.push(await site.rotate('root'));
    await site.revoke('a');
    await run('backup', `${file}.later`, '--db', site.dir);
    cpSync(site.dir, stale.dir, { recursive: true });
    await site.revoke('b');
    secrets.push(await site.rotate('root'));
    await run('backup', `${file}.latest`, '--db', site.dir);

    for (const [{ dir, statuses }, later] of [
      [site, `${file}.later`],
      [stale, `${file}.latest`],
    ] as const) {
      await run('restore', file, '--db', dir, '--replace', '--revocations-from', later);
      assert.deepEqual(await statuses(...secrets), [401, 401, 401, 401, 200], dir);
    }
  });

  it('a restore refuses to take revocations from an older backup', async (t) => {
    const { folder, run, file } = folders(t);
    const [site, target] = ['site', 'target'].map(folder);
    await site.init();
    await run('backup', `${file}.earlier`, '--db', site.dir);
    await site.create('root', 'admin');
    await site.backUp();

    const { stderr } = await ippool(['restore', file, '--db', target.dir, '--revocations-from', `${file}.earlier`]);
    assert.match(stderr.replaceAll(/\s+/g, ' '), /is older than/);
    assert.equal(existsSync(target.dir), false);
  });

  for (const history of ['begins later', 'is empty']) {
    it(`tokens stay revoked and rotated although the history of the later data ${history}`, async (t) => {
      const { folder, run, file } = folders(t);
      const [site, target] = ['site', 'target'].map(folder);
      await site.init();
      const kept = await site.create('root', 'admin');
      const revoked = await site.create('leaver', 'admin');
      const leaked = await site.create('ci', 'allocator');
      await site.backUp();
      await site.revoke('leaver');
      const rotated = await site.rotate('ci');
      await site.expire();
      if (history !== 'is empty') await site.create('later', 'viewer');
      await run('backup', `${file}.later`, '--db', site.dir);

      await run('restore', file, '--db', target.dir, '--revocations-from', `${file}.later`);
      assert.match(await site.restore(), /stay revoked: leaver .* newer secrets: ci /);
      for (const { statuses } of [target, site]) {
        assert.deepEqual(await statuses(kept, rotated, revoked, leaked), [200, 200, 401, 401]);
      }
    });
  }

  it('a token stays revoked although its history has expired and no token of the backup is left', async (t) => {
    const site = folders(t).folder('site');
    await site.init();
    const first = await site.create('first', 'admin');
    await site.backUp();
    const second = await site.create('second', 'admin');
    await site.revoke('first');
    await site.expire();

    await site.restore();
    assert.deepEqual(await site.statuses(first, second), [401, 200]);
  });

  it('a restore of an older backup first neither revokes a later token nor forgets its revocation', async (t) => {
    const { folder, run, file } = folders(t);
    const site = folder('site');
    await site.init();
    await site.create('root', 'admin');
    await run('backup', `${file}.earlier`, '--db', site.dir);
    const secrets = [await site.create('hv1', 'allocator'), await site.create('leaver', 'admin')];
    await site.backUp();
    await site.revoke('leaver');
    secrets.push(await site.rotate('hv1'));

    await site.restore(`${file}.earlier`);
    await run('journal', 'verify', site.dir);
    await site.restore();
    assert.deepEqual(await site.statuses(...secrets), [401, 401, 200]);
  });

  it('a restore of an older backup without history first neither revokes a later token nor undoes a rotation', async (t) => {
    const { folder, run, file } = folders(t);
    const site = folder('site');
    await site.init();
    const leaked = await site.create('root', 'admin');
    await run('backup', `${file}.earlier`, '--db', site.dir, '--without-history');
    const secrets = [await site.create('hv1', 'allocator'), await site.rotate('root')];
    await site.backUp();

    rmSync(site.dir, { recursive: true });
    await site.restore(`${file}.earlier`);
    const output = await site.restore();
    assert.deepEqual(await site.statuses(...secrets, leaked), [200, 200, 401]);
    assert.match(output, /may work again/);
  });

  it("data that was imported from the site's export revokes no token", async (t) => {
    const { folder, run, file } = folders(t);
    const [site, imported] = ['site', 'imported'].map(folder);
    await site.init();
    await run('network', 'add', '10.7.0.0/24', '--name', 'lan', '--db', site.dir);
    const secret = await site.create('root', 'admin');
    await site.backUp();
    writeFileSync(`${file}.json`, await run('export', '--db', site.dir));
    await imported.init();
    await run('import', `${file}.json`, '--db', imported.dir);
    await imported.create('root', 'admin');

    await imported.restore();
    assert.deepEqual(await imported.statuses(secret), [200]);
  });

  it('a restore with --json also says that revoked tokens work again', async (t) => {
    const { folder, file } = folders(t);
    const [site, target] = ['site', 'target'].map(folder);
    await site.init();
    await site.create('root', 'admin');
    await site.backUp();

    const { stderr } = await ippool(['restore', file, '--db', target.dir, '--json']);
    assert.match(JSON.parse(stderr).warning, /work again/);
  });

  it('a restore over unreadable data succeeds, and says that revoked tokens work again', async (t) => {
    const site = folders(t).folder('site');
    await site.init();
    const secret = await site.create('root', 'admin');
    await site.backUp();
    const journal = readdirSync(site.dir).find((name) => name.startsWith('journal-'))!;
    writeFileSync(join(site.dir, journal), 'damaged\n'.repeat(100));

    assert.match(await site.restore(), /missing or unreadable/);
    assert.deepEqual(await site.statuses(secret), [200]);
  });
});
