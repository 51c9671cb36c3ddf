import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { packageVersion } from '../../src/base/process/version.ts';
import { brokenReferences } from '../docs/references.ts';
import { SOURCE } from '../install/checkout.ts';
import { spawnRun } from '../install/run.ts';
import { allocate, assertConsoleLoads, stop } from '../install/serving.ts';
import { cached } from '../support/programs/cache.ts';
import { missingTools } from '../support/programs/tools.ts';
import { sized } from '../support/size.ts';
import { BUILD } from './build.ts';

const output = (program: string, ...args: string[]) =>
  execFileSync(program, args, { cwd: SOURCE, encoding: 'utf8', maxBuffer: 2 ** 24 });

/** At their default levels, xz and gzip take minutes for the binary of Node.js. */
const COMPRESSION = sized('DPKG_DEB_COMPRESSOR_LEVEL=0 GZIP=-1', '');

const skip = missingTools({ 'dpkg-deb': 'dpkg', lintian: 'lintian' });

describe('the files of a release, built with Node.js 26 under umask 077', { skip }, () => {
  let folder: string;
  let deb: string;
  let tarball: string;
  /** Where the tarball is unpacked. */
  let prefix: string;

  const read = (path: string) => readFileSync(join(prefix, path), 'utf8');

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'ippool-release-'));
    const node = join(cached('nodejs-org-26'), 'package/bin/node');
    const flags = ['--node', node, '--out', folder];
    const printed = output(
      'sh',
      '-c',
      `umask 077 && ${COMPRESSION} exec "$@"`,
      'sh',
      process.execPath,
      ...BUILD,
      ...flags,
    );
    [deb = '', tarball = ''] = printed.split('\n');

    const parent = join(folder, 'other programs');
    mkdirSync(parent);
    output('tar', '-xf', tarball, '-C', parent);
    prefix = join(parent, 'ippool');
    symlinkSync(join(prefix, 'bin/ippool'), join(folder, 'link'));
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('release files are named after the version and the architecture', () => {
    const name = join(folder, `ippool_${packageVersion()}_${output('dpkg', '--print-architecture').trim()}`);
    assert.deepEqual([deb, tarball], [`${name}.deb`, `${name}.tar.gz`]);
  });

  it('release packages contain the same files, owned by root and readable by everybody', () => {
    const entries = (listing: string) =>
      Array.from(listing.matchAll(/^(\S+ \S+) +(\d+) \S+ \S+ (?:\.\/usr|ippool)(\/.*)$/gm), (match) =>
        match.slice(1).join(' '),
      ).sort();
    const packaged = entries(output('dpkg-deb', '--contents', deb));
    assert.deepEqual(entries(output('tar', '-tvf', tarball)), packaged);
    assert.deepEqual(
      [...new Set(packaged.map((entry) => entry.split(' ', 2).join(' ')))],
      ['-rw-r--r-- root/root', '-rwxr-xr-x root/root', 'drwxr-xr-x root/root', 'lrwxrwxrwx root/root'],
    );
  });

  it('release packages depend on the programs and libraries that ippool uses', () => {
    assert.equal(
      output('dpkg-deb', '--field', deb, 'Pre-Depends', 'Depends', 'Recommends'),
      'Pre-Depends: libatomic1, libc6 (>= 2.28), libgcc-s1, libstdc++6\nDepends: curl, iproute2\nRecommends: dnsmasq-base, nftables\n',
    );
  });

  it('release packages contain dist/ unchanged, including the bill of materials', () => {
    const files = readdirSync(join(SOURCE, 'dist')).filter((file) => file.endsWith('.js'));
    for (const file of [...files, 'ippool.cdx.json']) {
      assert.ok(read(`lib/ippool/dist/${file}`) === readFileSync(join(SOURCE, 'dist', file), 'utf8'), file);
    }
  });

  it('release packages have a compile cache that is valid wherever they are unpacked', () => {
    const env = { NODE_DEBUG_NATIVE: 'COMPILE_CACHE' };
    const { stderr } = spawnSync(join(folder, 'link'), ['version'], { env, encoding: 'utf8' });
    assert.match(stderr, /cli-\w+\.js was accepted/);
  });

  it('the V8 compile cache in a release package contains over 20% more than the cache that Node.js would build by itself', () => {
    const cachedBytes = (variables: object): number => {
      const env = { NODE_DEBUG_NATIVE: 'COMPILE_CACHE', ...variables };
      const { stderr } = spawnSync(join(folder, 'link'), ['version'], { env, encoding: 'utf8' });
      return [...stderr.matchAll(/success, size=(\d+)/g)].reduce((sum, [, size]) => sum + Number(size), 0);
    };
    const ordinary = { NODE_COMPILE_CACHE: join(folder, 'ordinary-cache') };
    assert.equal(cachedBytes(ordinary), 0);
    assert.ok(cachedBytes({}) > 1.2 * cachedBytes(ordinary));
  });

  it('release packages contain every systemd unit, pointing to the packaged command', () => {
    const names = readdirSync(join(prefix, 'lib/systemd/system'));
    assert.deepEqual(
      names,
      readdirSync(join(SOURCE, 'config')).filter((name) => name.startsWith('ippool')),
    );
    for (const name of names) assert.doesNotMatch(read(`lib/systemd/system/${name}`), /^Exec.*\/usr\/local/m);
    assert.match(read('lib/systemd/system/ippool.service'), /^ExecStart=\/usr\/bin\/ippool\b/m);
  });

  it('release packages contain the licenses', () => {
    assert.match(read('share/doc/ippool/copyright'), /the ippool authors[^]*Node\.js 26\.[^]* koa 4\S+ \(MIT\)/);
    const ofNode = gunzipSync(readFileSync(join(prefix, 'share/doc/ippool/LICENSE.node.gz')));
    assert.match(ofNode.toString(), /^Node\.js is licensed for use as follows/);
    assert.match(read('lib/ippool/dist/LICENSES.txt'), /^koa 4.*\n\n.*MIT License/m);
    assert.match(read('lib/ippool/dist/LICENSES.txt'), /^preact /m);
  });

  it('release packages contain the hypervisor scripts, ready to run', () => {
    const scripts = ['hook-host.sh', 'libvirt/wrapper.sh', 'vm-clone.sh', 'vm-hook.sh', 'vm-run.sh'];
    for (const name of [...scripts.map((script) => `config/${script}`), 'examples/shell/start-vm.sh']) {
      assert.ok(statSync(join(prefix, 'lib/ippool', name)).mode & 0o100, name);
    }
  });

  it('release packages contain the manual pages that messages and alerts refer to', () => {
    assert.deepEqual(brokenReferences(join(prefix, 'lib/ippool'), ['dist', 'config']), []);
    assert.match(read('lib/ippool/config/monitoring/alerts.yaml'), /file:\/\/\/usr\/lib\/ippool\/docs\/operate\//);
    assert.ok(existsSync(join(prefix, 'share/doc/ippool/manual/start/install.md')));
  });

  it('the packaged ippool command works through a symlink, and execs the bundled Node.js instead of starting a child process', async (t) => {
    const run = spawnRun('sh', ['-c', 'echo "shell $$"; exec ./link --port 0'], { cwd: folder, env: {} });
    t.after(() => run.end('SIGKILL'));
    assert.deepEqual(await allocate(run), { status: 201, ip: '172.16.0.2' });
    await assertConsoleLoads(run);
    assert.equal(readlinkSync(`/proc/${await run.printed(/shell (\d+)/)}/exe`), join(prefix, 'lib/ippool/node'));
    await stop(run);
  });

  it('the packaged ippool command finds an optional npm dependency in the folder where `npm install --global --prefix` puts it', async (t) => {
    const collector = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
    t.after(() => collector.close());
    await once(collector, 'listening');
    const { port } = collector.address() as AddressInfo;
    const start = () => {
      const args = ['--memory', '--port', '0', '--otlp', `http://127.0.0.1:${port}`];
      const run = spawnRun(join(folder, 'link'), args, { cwd: folder, env: {} });
      t.after(() => run.end('SIGKILL'));
      return run.printed(/ready on|is not installed/);
    };
    assert.equal(await start(), 'is not installed');
    symlinkSync(join(SOURCE, 'node_modules'), join(prefix, 'lib/node_modules'));
    assert.equal(await start(), 'ready on');
  });

  it('the Debian package gets no error from lintian, and explains each override', () => {
    // The spelling check of binaries never reports an error, and is slow on Node.js.
    const args = ['--fail-on', 'error', '--dont-check-part', 'binaries/spelling', deb];
    const { status, stdout, stderr } = spawnSync('lintian', args, { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    for (const group of read('share/lintian/overrides/ippool').split('\n\n')) assert.match(group, /^# /);
  });
});
