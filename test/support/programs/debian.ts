import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/debian', import.meta.url));

/**
 * Unpacks Debian packages below node_modules without installing them: no service is started, and the machine does not
 * change. Unpacked packages are cached. Returns the folder that corresponds to `/`.
 *
 * @throws Error when apt fails
 */
export function unpacked(packages: readonly string[]): string {
  return cached(packages.join('+'), (debs, root) => {
    apt(['download', ...packages], debs);
    extract(debs, root);
  });
}

/**
 * Like {@link unpacked}, with all that the packages depend on, so that their programs run under `chroot`. It takes seconds where
 * debootstrap takes minutes, because no package is configured: there is no user but root, and no link of `update-alternatives`.
 *
 * @throws Error when apt fails
 */
export function chrootOf(packages: readonly string[]): string {
  return cached(`chroot+${packages.join('+')}`, (debs, root) => {
    mkdirSync(join(debs, 'partial'));
    const nothingInstalled = ['Dir::State::status=/dev/null', 'Dir::Cache::pkgcache=', 'Dir::Cache::srcpkgcache='];
    const options = [
      ...nothingInstalled,
      `Dir::Cache::archives=${debs}`,
      'Debug::NoLocking=true',
      'Acquire::Retries=3',
    ];
    const install = [
      'install',
      '--yes',
      '--download-only',
      '--no-install-recommends',
      ...options.flatMap((each) => ['-o', each]),
    ];
    apt([...install, 'base-files', 'dash', 'coreutils', ...packages], debs);
    extract(debs, root);
    writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/root:/bin/sh\n');
    writeFileSync(join(root, 'etc/group'), 'root:x:0:\n');
    writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost\n');
  });
}

function cached(name: string, make: (debs: string, root: string) => void): string {
  const folder = join(CACHE, name);
  if (existsSync(folder)) return folder;
  mkdirSync(CACHE, { recursive: true });
  const making = mkdtempSync(join(CACHE, 'making-'));
  try {
    make(making, join(making, 'root'));
    // Another test file may have finished first; its folder has the same content.
    if (!existsSync(folder)) renameSync(join(making, 'root'), folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(making, { recursive: true, force: true });
  }
  return folder;
}

function extract(debs: string, root: string): void {
  for (const deb of readdirSync(debs).filter((name) => name.endsWith('.deb'))) {
    execFileSync('dpkg', ['-x', join(debs, deb), root], { stdio: 'pipe' });
  }
}

function apt(args: readonly string[], cwd: string): void {
  const run = (each: readonly string[]) =>
    execFileSync('apt-get', ['-qq', ...each], { cwd, stdio: 'pipe', timeout: 600_000 });
  try {
    run(args);
  } catch {
    // The package lists are missing or outdated.
    run(['update']);
    run(args);
  }
}
