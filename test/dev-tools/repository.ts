import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';

/** Creates a temporary folder with these files. It becomes a Git repository with its first commit. */
export function makeRepository(t: TestContext, initial: Record<string, string>) {
  const root = mkdtempSync(join(tmpdir(), 'ippool-check-'));
  t.after(() => rmSync(root, { recursive: true }));
  const write = (files: Record<string, string>) => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
  };
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: root, env: { PATH: process.env.PATH }, stdio: 'pipe' });
  const commit = (files: Record<string, string> = {}) => {
    write(files);
    git('init', '--initial-branch=main');
    git('add', '--all');
    git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--message=change');
  };
  write(initial);
  return { root, write, git, commit };
}
