import assert from 'node:assert/strict';
import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ApiError, open } from '../../src/library/open.ts';

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-library-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return dir;
}

describe('open', () => {
  it('closing the library finishes running calls, and their addresses are there after reopening', async (t) => {
    const data = folder(t);
    const pool = await open({ data, network: '10.5.0.0/24', exclude: ['10.5.0.2-10.5.0.9'], sticky: 0, actor: 'me' });
    const calls = Promise.all(['a', 'b', 'c'].map((vm_id) => pool.ip.allocate({ vm_id })));
    await Promise.all([pool.close(), pool.close()]);
    const ips = (await calls).map(({ ip }) => ip);
    assert.deepEqual(ips.toSorted(), ['10.5.0.10', '10.5.0.11', '10.5.0.12']);
    await assert.rejects(pool.health(), { name: 'Unreachable', message: /the pool is closed/ });

    const again = await open({ data });
    assert.equal((await again.vms.get('b')).nics[0].addresses[0].ip, ips[1]);
    assert.equal((await again.auditPage({ limit: 1 })).rows[0].user, 'me');
    await again.close();
  });

  it('the library refuses to open a data folder that is already open or was created for another network', async (t) => {
    const data = folder(t);
    const pool = await open({ data, network: '10.5.0.0/24' });
    await pool.ip.allocate({ vm_id: 'a' });
    await assert.rejects(open({ data }), { code: 'data_locked' });
    await pool.close();
    await assert.rejects(open({ data, network: '10.6.0.0/24' }), { code: 'data_mismatch' });
    await (await open({ data })).close();
  });

  it('the library refuses unknown and invalid options', async () => {
    await assert.rejects(open({ memory: true, netwrok: '10.5.0.0/24' }), { code: 'usage', message: /mean network/ });
    await assert.rejects(open({ memory: true, port: 80 }), { code: 'usage' });
    await assert.rejects(open({ memory: true, network: '10.5.0.0/33' }), { code: 'usage' });
    await assert.rejects(open('folder'), { code: 'usage', message: /must be an object/ });
    await assert.rejects(open([]), { code: 'usage', message: /must be an object/ });
    await assert.rejects(open({ memory: true, exclude: ['x'] }), { code: 'usage', message: /--exclude \["x"\] must/ });
  });

  it('ippool as a library needs no API token, and throws the same ApiError as the HTTP client', async (t) => {
    const pool = await open({ memory: true });
    t.after(() => pool.close());
    await pool.tokens.create({ name: 'admin', role: 'admin' });
    await assert.rejects(pool.vms.get('a'), (error) => error instanceof ApiError && error.status === 404);
  });

  it('the library rejects the current call and all later ones when the disk fails', async (t) => {
    const data = folder(t);
    const pool = await open({ data });
    const failure = Object.assign(new Error('EIO'), { code: 'EIO' });
    const write = t.mock.method(fs, 'write', (...args) => args.at(-1)(failure));
    syncBuiltinESMExports();
    const repair = () => {
      write.mock.restore();
      syncBuiltinESMExports();
    };
    t.after(repair);
    const isDiskFailure = ({ name, cause }) => name === 'Unreachable' && cause.code === 'data_io';
    await assert.rejects(pool.ip.allocate({ vm_id: 'a' }), isDiskFailure);
    await assert.rejects(pool.vms.get('a'), isDiskFailure);
    repair();
    await pool.close();
    await (await open({ data })).close();
  });
});
