import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chownSync, cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { SOURCE } from './checkout.ts';
import { copyProgram } from './copy-program.ts';

const OTHER_USER = 12_345;
const skip = process.getuid?.() !== 0 && 'needs root';

describe("sudo in a user's clone", { skip }, () => {
  if (!IS_FULL_SIZE) return;

  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ippool-sudo-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('root writes a compile cache only into a dist/ of its own', () => {
    const main = copyProgram(folder);
    const cache = join(folder, 'dist/.cache');
    for (const owner of [0, OTHER_USER]) {
      rmSync(cache, { recursive: true, force: true });
      chownSync(join(folder, 'dist'), owner, owner);
      execFileSync(process.execPath, [main, '--version']);
      assert.equal(existsSync(cache), owner === 0);
    }
  });

  it("the build replaces dist/ although it cannot delete another user's compile cache", () => {
    for (const name of ['src', 'scripts', 'config', 'package.json', 'package-lock.json', 'tsconfig.json']) {
      cpSync(join(SOURCE, name), join(folder, name), { recursive: true });
    }
    symlinkSync(join(SOURCE, 'node_modules'), join(folder, 'node_modules'));
    mkdirSync(join(folder, 'dist/.cache/v26'), { recursive: true });
    chownSync(join(folder, 'dist/.cache'), OTHER_USER, OTHER_USER);
    writeFileSync(join(folder, 'dist/stale.js'), '');
    // Without this capability, root can write only its own folders, like any user.
    execFileSync('setpriv', ['--bounding-set=-dac_override', process.execPath, 'scripts/build.mjs'], { cwd: folder });
    assert.deepEqual(
      [existsSync(join(folder, 'dist/main.js')), existsSync(join(folder, 'dist/stale.js'))],
      [true, false],
    );
  });
});
