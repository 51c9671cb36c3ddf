import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { loadConfig } from '../../src/config/load.ts';
import { startServer } from '../support/server.ts';

const FILE = fileURLToPath(new URL('../../config/default.json', import.meta.url));

describe('config/default.json', () => {
  it('loading default.json changes nothing, because its values are the defaults', () => {
    assert.deepEqual(loadConfig({}, FILE, {}), loadConfig({}, undefined, {}));
  });

  it('a server starts with default.json', async (t) => {
    const cwd = await folder(t);
    const server = await startServer({ args: ['--config', FILE], cwd });
    t.after(() => server.kill('SIGKILL'));
    const response = await fetch(new URL('/api/v1/ip/stats', server.url));
    assert.equal(((await response.json()) as { network: string }).network, '172.16.0.0/24');
    assert.equal((await server.stop()).code, 0);
  });
});

async function folder(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'ippool-config-'));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}
