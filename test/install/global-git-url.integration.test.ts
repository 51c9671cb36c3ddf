import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { cloneCheckout } from './checkout.ts';

describe('a git URL, installed globally', () => {
  if (!IS_FULL_SIZE) return;

  it('a global npm install from a git URL fails with instructions for installing from a clone, and leaves no broken symlink', async (t) => {
    const checkout = cloneCheckout();
    t.after(() => checkout.remove());
    const prefix = join(checkout.beside, 'prefix');
    const run = checkout.spawnBeside('npm', ['install', '--global', '--prefix', prefix, `git+file://${checkout.dir}`]);
    assert.notEqual((await run.exited).code, 0);
    assert.match(run.stderr(), /Clone the repository, and run there: npm install --global "\$\(npm pack --silent\)"/);
    assert.deepEqual(
      readdirSync(prefix, { recursive: true, encoding: 'utf8' }).filter((path) => /ippool|ipam/.test(path)),
      [],
    );
  });
});
