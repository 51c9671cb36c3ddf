import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';

const SCRIPT = fileURLToPath(new URL('../../scripts/test-setup.sh', import.meta.url));
/** The `$0` of a shell that sources the script, which finds the checkout by it. */
const NAME = `${SCRIPT}.sourced`;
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
  const install = (steps: string, archive = '', ...args: string[]) => {
    const lines = `source "$SCRIPT"
      cache=$FOLDER/cache
      update_package_lists() { :; }
      debian_mirror() { echo "copy:$FOLDER/mirror/"; }
      install_all() { ${steps}; }
      main "$@"`;
    const env = { PATH: process.env.PATH, SCRIPT, FOLDER: folder, IPPOOL_DEBIAN_ARCHIVE: archive };
    return spawnSync('bash', ['-c', lines, NAME, ...args], { env, encoding: 'utf8' });
  };
  return {
    install,
    has: (path: string) => existsSync(join(folder, 'cache', path)),
    archive: `copy:${folder}/archive`,
    oldPackage: `cached old unpack_from_pool old.deb ${hash('sha256', readFileSync(deb))}`,
  };
}

describe('scripts/test-setup.sh', { skip: missingTools({ 'apt-get': 'apt', 'dpkg-deb': 'dpkg' }) }, () => {
  it('if one Debian package is no longer on the mirror, test-setup.sh still installs the others, and fails with advice to use the archive', (t) => {
    const { install, has, oldPackage } = site(t);
    const { status, stderr } = install(`${oldPackage}; cached later mkdir`);
    assert.deepEqual([status, has('old/.complete'), has('later/.complete')], [1, false, true]);
    assert.match(stderr, /set IPPOOL_DEBIAN_ARCHIVE.*\n.*could not install: old\./);
  });

  it('if a Debian package is no longer on the mirror, test-setup.sh can download it from an archive, and verifies its checksum', (t) => {
    const { install, has, oldPackage, archive } = site(t);
    assert.equal(install(`cached old unpack_from_pool old.deb ${'0'.repeat(64)}`, archive).status, 1);
    assert.deepEqual([install(oldPackage, archive).status, has('old/program')], [0, true]);
  });

  it('test-setup.sh installs only what the named tests need', (t) => {
    const { install, has } = site(t);
    const { status } = install(
      'cached generators mkdir; cached moto mkdir',
      '',
      'test/api/generated-clients.integration.test.ts',
    );
    assert.deepEqual([status, has('generators'), has('moto')], [0, true, false]);
  });

  it('test-setup.sh installs nothing if an argument is invalid', (t) => {
    const { install, has } = site(t);
    for (const argument of ['test/nowhere', '', 'src', 'test/..', 'test/run.mjs', '--all', '--cache']) {
      const { status, stderr } = install('cached generators mkdir', '', 'test/api', argument);
      assert.deepEqual([status, stderr.includes(`"${argument}"`), has('')], [2, true, false], stderr);
    }
  });

  it('test-setup.sh prints a notice if it cannot install an optional package, but fails if it cannot install a required program', (t) => {
    const { install, oldPackage, archive } = site(t);
    const optional = oldPackage.replace('cached', 'optional');
    const { status, stdout } = install(optional);
    assert.equal(status, 0);
    assert.match(stdout, /^Not installed: old\..*\n\n/m);
    assert.match(install(`cached broken false; ${optional}`).stderr, /could not install: broken\./);
    assert.doesNotMatch(install(optional, archive).stdout, /Not installed/);
  });

  it('test-setup.sh does not mistake a half-finished installation for a complete one', (t) => {
    const { install, has } = site(t);
    const { status } = install('half() { mkdir "$1"; false; true; }; has no-such-program || cached half half');
    assert.deepEqual([status, has('half/.complete')], [1, false]);
  });
});

/** The words that some lines print, with the script's functions and these arguments. */
function wordsOf(lines: string, args: readonly string[]): string[] {
  const options = { env: { PATH: process.env.PATH, SCRIPT }, encoding: 'utf8' } as const;
  return execFileSync('bash', ['-c', `source "$SCRIPT"; ${lines}`, NAME, ...args], options).match(/\S+/g) ?? [];
}

/** The packages and programs that root would install on an empty machine. */
function programsFor(...paths: string[]): string[] {
  const lines = `has() { false; }; id() { echo 0; }
    install_packages() { echo "$@"; }
    cached() { if is_needed "$1"; then echo "$1"; fi; }
    choose "$@"; install_all`;
  return wordsOf(lines, paths);
}

/** Each name that tests compute, with a test and a program that it needs. A new one also needs a case in the script's `is_needed`. */
const COMPUTED = {
  '*-clients': ['test/features/clouds/provider/gcp', 'google-clients'],
  'chroot-*': ['test/features/clouds/provider/neighbor', 'chroot-neighbor'],
  'nodejs-conda-*': ['test/package/refusals.integration.test.ts', 'nodejs-conda-26'],
  'nodejs-org-*': ['test/container', 'nodejs-org-26'],
  'postgresql-*': ['test/features/cluster/postgres/versions.faults.test.ts', 'postgresql-18'],
} as const;

/** Large downloads that only the full size needs. */
const ONLY_IF_NAMED = ['real-host-kubernetes', 'real-host-kernel'];

describe('the programs that scripts/test-setup.sh chooses', () => {
  it('given the .ci folder and tests that need no external program, test-setup.sh installs only actionlint and shellcheck', () => {
    assert.deepEqual(programsFor('.ci', 'test/base/net').sort(), ['actionlint', 'shellcheck']);
  });

  it('test-setup.sh installs only the programs that the given test folders and files need', () => {
    const programs = programsFor(
      './test/features/clouds/provider/neighbor/',
      'test/features/hypervisors/site-dns/powerdns.integration.test.ts',
    );
    const some = ['iproute2', 'chroot-neighbor', 'powerdns', 'bind', 'chroot-openstack', 'moto', 'valgrind'];
    assert.deepEqual(
      some.filter((name) => programs.includes(name)),
      ['iproute2', 'chroot-neighbor', 'powerdns', 'bind'],
    );
  });

  it('every program that test-setup.sh installs is needed by a test or by CI, and it installs the large ones only for a named test', () => {
    const all = programsFor('test', '.ci');
    for (const name of ONLY_IF_NAMED) assert.ok(all.includes(name), name);
    assert.deepEqual(
      all.filter((name) => !ONLY_IF_NAMED.includes(name)),
      programsFor(),
    );
  });

  it('test-setup.sh can install every external program that a test expects to find in the download cache', () => {
    const known = [...programsFor(), ...ONLY_IF_NAMED, ...Object.keys(COMPUTED)];
    const reached = wordsOf('sources_of test', []);
    const files = readdirSync('test', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
    for (const file of files.map((name) => join('test', name))) {
      for (const [, name = ''] of readFileSync(file, 'utf8').matchAll(/\bcached\(['`](.+?)['`]\)/g)) {
        assert.ok(reached.includes(file), `The script finds no integration or fault test that loads ${file}`);
        assert.ok(
          known.includes(name.replace(/\$\{.*\}/, '*')),
          `${file} needs ${name}, which the script does not know`,
        );
      }
    }
  });

  for (const [path, program] of Object.values(COMPUTED)) {
    it(`test-setup.sh detects that the test ${path} needs the program ${program}`, () =>
      assert.ok(programsFor(path).includes(program)));
  }
});
