import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SOURCE } from '../install/checkout.ts';
import { BUILD } from '../package/build.ts';
import { cached } from '../support/programs/cache.ts';
import { quoted } from '../support/programs/machine.ts';
import { previousRelease } from '../support/programs/releases.ts';

/** Builds the Debian package of the previous release with that release's own scripts, and returns its path. */
export async function previousPackage(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'previous-package-'));
  const node = join(cached('nodejs-org-26'), 'package/bin/node');
  const build = [process.execPath, ...BUILD, '--quick', '--node', node];
  // The cached build lacks the manual, and the scripts ask Git for their files.
  const script = `git -C ${quoted(SOURCE)} archive e93866d4 | tar -x --exclude=test
    git init --quiet
    ln -s ${quoted(previousRelease('dist'))} ${quoted(join(SOURCE, 'node_modules'))} .
    ${build.map(quoted).join(' ')}`;
  const { stdout } = await promisify(execFile)('sh', ['-ec', script], { cwd: folder });
  return stdout.trim();
}
