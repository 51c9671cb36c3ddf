import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeRepository } from './repository.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CONFIGS = [
  '.gitignore',
  '.oxlintrc.json',
  'package.json',
  'scripts/lint/rules.js',
  'src/web/tsconfig.json',
  'tsconfig.json',
];

/** Runs oxlint on these files with the project's settings, and returns `FILE: SEVERITY RULE` for each finding. */
export function lint(t: TestContext, files: Record<string, string>): string[] {
  const configs = Object.fromEntries(CONFIGS.map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]));
  const { root } = makeRepository(t, { ...configs, ...files });
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));
  const args = ['node_modules/.bin/oxlint', '--format=json'];
  const { stdout } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity });
  const { diagnostics } = JSON.parse(stdout) as { diagnostics: Record<string, string>[] };
  return diagnostics.map(({ filename, severity, code = 'comment' }) => `${filename}: ${severity} ${code}`).sort();
}
