import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { openAuthority } from '../../src/server/auto-tls/authority.ts';
import { WaitingKeys } from '../../src/server/auto-tls/waiting-keys.ts';
import { sealKey } from '../../src/base/process/sealed-key.ts';

/** The data folder of a node, with a CA. */
export async function nodeFolder(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-invitations-'));
  t.after(() => rmSync(dir, { recursive: true }));
  await openAuthority(join(dir, 'tls'));
  const key = readFileSync(join(dir, 'tls/ca.key'), 'utf8');
  /** The request that root sends, and the password that stays with root. */
  const seal = (name: string) => {
    const { password, ...sealed } = sealKey(key, name);
    return { password, request: { name, ...sealed } };
  };
  return { dir, key, seal, keyFiles: new WaitingKeys(dir, join(dir, 'tls')) };
}
