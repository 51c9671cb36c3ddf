import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SOURCE } from './checkout.ts';

const MANIFEST = /^(node_modules\/(@[^/]+\/)?[^/]+\/)+package\.json$/;

/** Asserts that an installation of ippool has the production packages of the lock file, in their versions, and no others. */
export function assertLockedDependencies(folder: string): void {
  const { packages } = JSON.parse(readFileSync(join(SOURCE, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { version: string; dev?: boolean; devOptional?: boolean }>;
  };
  const locked = Object.entries(packages)
    .filter(([path, { dev, devOptional }]) => path !== '' && !dev && !devOptional)
    .map(([path, { version }]) => `${path} ${version}`);
  const installed = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => MANIFEST.test(path))
    .map((path) => {
      const { version } = JSON.parse(readFileSync(join(folder, path), 'utf8')) as { version: string };
      return `${dirname(path)} ${version}`;
    });
  assert.deepEqual(installed.sort(), locked.sort());
}
