import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PROGRAMS = fileURLToPath(new URL('typed-programs', import.meta.url));
const FLAGS = '--noEmit --strict --skipLibCheck --module nodenext --target es2023 --types node'.split(' ');

function assertCompiles(cwd: string, args: readonly string[]): void {
  const tsc = join(ROOT, 'node_modules/typescript-7/bin/tsc');
  const { status, stdout, stderr } = spawnSync(process.execPath, [tsc, ...args], { cwd, encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

it("programs that use the client's and the library's types of an earlier release compile with the current declarations", (t) => {
  const project = mkdtempSync(join(tmpdir(), 'ippool-typed-'));
  t.after(() => rmSync(project, { recursive: true }));

  const installed = join(project, 'node_modules/ippool');
  assertCompiles(ROOT, ['-p', 'tsconfig.build.json', '--outDir', join(installed, 'dist')]);
  cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'));
  for (const name of ['typebox', '@types']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name));
  }

  cpSync(PROGRAMS, project, { recursive: true });
  assertCompiles(project, [...FLAGS, ...readdirSync(PROGRAMS)]);
});
