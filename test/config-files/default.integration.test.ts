import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { loadConfig, SERVE_SETTINGS } from '../../src/config/load.ts';
import { STRATEGY_NAMES } from '../../src/pool/space/strategy.ts';
import { startServer } from '../support/server.ts';

const FILE = fileURLToPath(new URL('../../config/default.json', import.meta.url));

describe('config/default.json', () => {
  it("the sample configuration default.json lists exactly the server's settings, in the order in which they are defined", async () => {
    const keys = Object.keys(await settings()).filter((key) => !key.startsWith('//'));
    assert.deepEqual(
      keys,
      SERVE_SETTINGS.map(({ name }) => name),
    );
  });

  it('default.json describes every setting in the comment above it', async () => {
    const keys = Object.keys(await settings());
    for (const { name } of SERVE_SETTINGS) assert.equal(keys[keys.indexOf(name) - 1], `// ${name}`);
    assert.equal(keys.length, 1 + 2 * SERVE_SETTINGS.length);
  });

  it("default.json shows every setting's default, as its value or in its comment", async () => {
    const file = await settings();
    for (const { name, kind, fallback } of SERVE_SETTINGS) {
      const value = file[name];
      if (kind === 'switch') assert.equal(value, fallback === 'on', name);
      else if (value !== null) assert.equal(String(value), fallback, name);
      else assert.ok(String(file[`// ${name}`]).includes(fallback ?? ''), name);
    }
    for (const name of STRATEGY_NAMES) assert.ok(String(file['// strategy']).includes(name), name);
  });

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

type Value = string | number | boolean | null;

async function settings(): Promise<Record<string, Value>> {
  return JSON.parse(await readFile(FILE, 'utf8')) as Record<string, Value>;
}

async function folder(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'ippool-config-'));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}
