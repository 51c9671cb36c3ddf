// A shell that calls the scripts may have IPPOOL_NETWORK and IPPOOL_HOST with values that are not the server's.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { withServiceSettings } from '../../src/cli/doctor/settings-file.ts';
import { ippool } from './in-process.ts';

describe("commands in a shell with the scripts' older variables", () => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-variables-'));
  after(() => rmSync(dir, { recursive: true }));
  const env = { IPPOOL_NETWORK: 'default', IPPOOL_HOST: 'rack1/hv1' };

  it('commands that look for a data folder or a database give the same result as without the variables', async () => {
    const missing = join(dir, 'missing');
    const postgres = `postgresql://ippool@/ippool?host=${missing}`;
    for (const args of [
      ['reinstate', '--data', dir],
      ['db', 'status'],
      ['backup', join(dir, 'backup.gz'), '--postgres', postgres],
    ]) {
      assert.deepEqual(await ippool(args, { env }), await ippool(args), args[0]);
    }
  });

  it('doctor still reads them as the server would', async () => {
    const file = join(dir, 'settings');
    writeFileSync(file, 'IPPOOL_HOST=127.0.0.2\n');
    assert.equal(withServiceSettings(file, {}, { IPPOOL_HOST: '127.0.0.3' }).env.IPPOOL_HOST, '127.0.0.3');

    const { code, stderr } = await ippool(['doctor', '--settings', file], { env: { IPPOOL_NETWORK: 'default' } });
    assert.equal(code, 2);
    assert.match(stderr, /IPPOOL_NETWORK "default"/);
  });
});
