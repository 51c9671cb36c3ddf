import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const ROOT = new URL('../../', import.meta.url);
const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8');

describe('an installation', () => {
  it("installing ippool needs no package's install script", () => {
    const { packages } = JSON.parse(read('package-lock.json')) as {
      packages: Record<string, { dev?: boolean; devOptional?: boolean; hasInstallScript?: boolean }>;
    };
    const production = Object.entries(packages).filter(([, { dev, devOptional }]) => !dev && !devOptional);
    assert.ok(production.some(([path]) => path === 'node_modules/koa'));
    // The script of protobufjs only prints a warning about version ranges.
    assert.deepEqual(
      production.filter(([, { hasInstallScript }]) => hasInstallScript).map(([path]) => path),
      ['node_modules/@grpc/proto-loader/node_modules/protobufjs'],
    );
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    for (const name of ['preinstall', 'install', 'postinstall']) assert.equal(scripts[name], undefined);
  });

  // npm also accepts `true` instead of the list, but dependency-cruiser does not.
  it('the npm tarball bundles every dependency', () => {
    const { dependencies, bundleDependencies } = JSON.parse(read('package.json'));
    assert.deepEqual(bundleDependencies, Object.keys(dependencies));
  });

  it('the manual installs the client from the tarball, because npm 12 refuses a git URL', () => {
    assert.match(read('docs/start/install.md'), /^npm install \.\/ippool-\*\.tgz$/m);
    assert.doesNotMatch(read('docs/guides/client.md'), /git\+/);
  });

  it('Compose and Helm pin one maintained version each of etcd and nginx', () => {
    const files = [
      'compose.cluster.yaml',
      'compose.postgres.yaml',
      'kubernetes/cluster.yaml',
      'kubernetes/ippool/values.yaml',
    ];
    const text = files.map((name) => read(`config/${name}`)).join('\n');
    for (const [image, oldest] of Object.entries({ etcd: '3.5.30', nginx: '1.30' })) {
      const [version = '', ...others] = new Set(text.match(new RegExp(`(?<=image: .*${image}:v?)[\\d.]+`, 'g')));
      assert.deepEqual(others, []);
      assert.ok(version.localeCompare(oldest, 'en', { numeric: true }) >= 0, `${image} ${version}`);
    }
  });

  it('the setup script and the Dockerfile install npm dependencies with --ignore-scripts', () => {
    assert.match(read('scripts/setup.mjs'), /const flags = [^;]*'--ignore-scripts'/);
    assert.match(read('Dockerfile'), /npm ci .*--ignore-scripts/);
  });
});
