import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Spec, Validation } from '@cyclonedx/cyclonedx-library';

const ROOT = new URL('../../', import.meta.url);
const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8');

describe('dist/ippool.cdx.json', () => {
  const text = read('dist/ippool.cdx.json');

  it('is a bill of materials that scanners read', async () => {
    assert.equal(await new Validation.JsonStrictValidator(Spec.Version.v1dot5).validate(text), null);
  });

  it('has every package of which there is code in dist/, with its checksum', () => {
    // esbuild names the file above its code.
    const code = readdirSync(new URL('dist/', ROOT), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.c?js$/.test(file))
      .flatMap((file) => [...read(`dist/${file}`).matchAll(/^\s*\/\/ .*node_modules\/((?:@[^/]+\/)?[^/]+)\//gm)]);
    const { components } = JSON.parse(text) as { components: { name: string; hashes: { content: string }[] }[] };
    const bundled = [...new Set(code.map(([, name]) => name))].sort();
    assert.ok(bundled.includes('koa') && bundled.includes('@grpc/grpc-js'));
    const names = new Set(components.map(({ name }) => name));
    assert.deepEqual(
      bundled.filter((name) => !names.has(name ?? '')),
      [],
    );
    assert.ok(components.every(({ hashes }) => hashes[0]?.content.length === 128));
  });
});

describe('an installation', () => {
  it('of ippool runs no script of any package', () => {
    const { packages } = JSON.parse(read('package-lock.json')) as {
      packages: Record<string, { dev?: boolean; devOptional?: boolean; hasInstallScript?: boolean }>;
    };
    const production = Object.entries(packages).filter(([, { dev, devOptional }]) => !dev && !devOptional);
    assert.ok(production.some(([path]) => path === 'node_modules/typebox'));
    assert.deepEqual(
      production.filter(([, { hasInstallScript }]) => hasInstallScript),
      [],
    );
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    for (const name of ['preinstall', 'install', 'postinstall']) assert.equal(scripts[name], undefined);
  });

  it('of a clone, or in the image, runs none either', () => {
    assert.match(read('scripts/setup.mjs'), /'ci',[^;]*'--ignore-scripts'/);
    assert.match(read('Dockerfile'), /npm ci .*--ignore-scripts/);
  });
});
