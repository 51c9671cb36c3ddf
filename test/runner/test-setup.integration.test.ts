import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';

const SCRIPT = fileURLToPath(new URL('../../scripts/test-setup.sh', import.meta.url));
const CONTROL = 'Package: old\nVersion: 1\nArchitecture: all\nMaintainer: ippool\nDescription: old\n';

/** A cache, an empty mirror, and an archive with one package, all in a temporary folder. */
function site(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-setup-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const path of ['old/DEBIAN', 'archive/pool/main']) mkdirSync(join(folder, path), { recursive: true });
  writeFileSync(join(folder, 'old/DEBIAN/control'), CONTROL);
  writeFileSync(join(folder, 'old/program'), '');
  const deb = join(folder, 'archive/pool/main/old.deb');
  execFileSync('dpkg-deb', ['--build', join(folder, 'old'), deb]);
  const install = (steps: string, archive = '') => {
    const lines = `source "$SCRIPT"
      cache=$FOLDER/cache
      update_package_lists() { :; }
      debian_mirror() { echo "copy:$FOLDER/mirror/"; }
      install_all() { ${steps}; }
      main`;
    const env = { PATH: process.env.PATH, SCRIPT, FOLDER: folder, IPPOOL_DEBIAN_ARCHIVE: archive };
    return spawnSync('bash', ['-c', lines], { env, encoding: 'utf8' });
  };
  return {
    install,
    has: (path: string) => existsSync(join(folder, 'cache', path)),
    archive: `copy:${folder}/archive`,
    oldPackage: `cached old unpack_from_pool old.deb ${hash('sha256', readFileSync(deb))}`,
  };
}

describe('scripts/test-setup.sh', { skip: missingTools({ 'apt-get': 'apt', 'dpkg-deb': 'dpkg' }) }, () => {
  it('installs the other programs if a package has left the mirror, and says what to do', (t) => {
    const { install, has, oldPackage } = site(t);
    const { status, stderr } = install(`${oldPackage}; cached later mkdir`);
    assert.deepEqual([status, has('old/.complete'), has('later/.complete')], [1, false, true]);
    assert.match(stderr, /set IPPOOL_DEBIAN_ARCHIVE.*\n.*could not install: old\./);
  });

  it('takes such a package from the archive, if its checksum is right', (t) => {
    const { install, has, oldPackage, archive } = site(t);
    assert.equal(install(`cached old unpack_from_pool old.deb ${'0'.repeat(64)}`, archive).status, 1);
    assert.deepEqual([install(oldPackage, archive).status, has('old/program')], [0, true]);
  });

  it('does not take a half-finished installation for a complete one', (t) => {
    const { install, has } = site(t);
    const { status } = install('half() { mkdir "$1"; false; true; }; has no-such-program || cached half half');
    assert.deepEqual([status, has('half/.complete')], [1, false]);
  });
});
