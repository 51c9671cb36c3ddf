import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { readSecretFile } from '../../../../src/features/clouds/provider/secrets.ts';

it("a provider's secret can be read only from a non-hidden file directly inside the --secrets folder", async (t) => {
  const parent = mkdtempSync(join(tmpdir(), 'ippool-secrets-'));
  t.after(() => rmSync(parent, { recursive: true }));
  const folder = join(parent, 'secrets');
  mkdirSync(join(folder, 'inner'), { recursive: true });
  for (const file of ['outside', 'secrets/token', 'secrets/_token', 'secrets/.hidden', 'secrets/inner/token']) {
    writeFileSync(join(parent, file), file);
  }
  assert.equal(await readSecretFile(folder, 'token'), 'secrets/token');
  assert.equal(await readSecretFile(folder, '_token'), 'secrets/_token');
  for (const name of ['../outside', join(parent, 'outside'), '.hidden', 'inner/token', 'inner', 'none', '']) {
    await assert.rejects(readSecretFile(folder, name), { failure: 'denied' }, name);
  }
  await assert.rejects(readSecretFile(undefined, 'token'), { failure: 'denied', message: /--secrets/ });
});
