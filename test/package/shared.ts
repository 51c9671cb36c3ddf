import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { filesBelow } from '../../scripts/package/files.ts';
import { SOURCE } from '../install/checkout.ts';
import { cached } from '../support/programs/cache.ts';
import { BUILD } from './build.ts';

/** The build prints the path last, so an interrupted build leaves that file empty. */
const BUILD_ONCE = 'test -s "$0/path" || "$@" > "$0/path"; cat "$0/path"';

/**
 * Returns the path of an uncompressed Debian package of this checkout, which all files of a run share and must not change. Like a
 * release, it includes Node.js 26 with a compile cache, which also makes each command cheaper.
 */
export async function sharedPackage(): Promise<string> {
  const parent = process.env.IPPOOL_TEST_SHARED ?? mkdtempSync(join(tmpdir(), 'shared-'));
  const folder = join(parent, `package-${digestOfInputs()}`);
  mkdirSync(folder, { recursive: true });
  const node = ['--node', join(cached('nodejs-org-26'), 'package/bin/node')];
  const build = [process.execPath, ...BUILD, '--quick', '--out', folder, ...node];
  const args = [folder, 'sh', '-ec', BUILD_ONCE, folder, ...build];
  const { stdout } = await promisify(execFile)('flock', args, { cwd: SOURCE });
  return stdout.trim();
}

function digestOfInputs(): string {
  // dist/.compiled is the digest of the program's sources.
  const files = ['dist/.compiled', 'CHANGELOG.md', 'README.md', 'LICENSE'].map((name) => join(SOURCE, name));
  const trees = ['config', 'docs', 'examples', 'scripts'].flatMap((name) => filesBelow(join(SOURCE, name)));
  const hash = createHash('sha256');
  for (const path of [...files, ...trees]) hash.update(`\0${path}\0`).update(readFileSync(path));
  return hash.digest('hex');
}
