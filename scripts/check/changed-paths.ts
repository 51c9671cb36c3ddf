import { execFileSync, spawnSync } from 'node:child_process';

export interface Changes {
  /** The revision that the working tree was compared with. */
  readonly since: string;
  /** Relative to the root. Includes untracked and deleted files, and both names of a renamed file. */
  readonly paths: readonly string[];
}

/** Returns the uncommitted changes. In a clean tree, returns those of the branch, or those of main that are not pushed yet. */
export function latestChanges(root: string): Changes {
  const uncommitted = changesSince(root, 'HEAD');
  if (uncommitted.paths.length > 0) return uncommitted;
  const isOnMain = git(root, 'branch', '--show-current').trim() === 'main';
  const base = (isOnMain ? ['origin/main'] : ['main', 'origin/main']).find(
    (name) => spawnSync('git', ['merge-base', name, 'HEAD'], { cwd: root }).status === 0,
  );
  return base === undefined ? uncommitted : changesSince(root, base);
}

/**
 * Compares the working tree with the last commit that it shares with a revision.
 *
 * @throws Error outside a Git checkout, or if the revision is unknown
 */
export function changesSince(root: string, since: string): Changes {
  const base = git(root, 'merge-base', '--end-of-options', since, 'HEAD').trim();
  const tracked = git(root, 'diff', '--name-only', '--no-renames', '-z', base, '--');
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z');
  return { since, paths: [...new Set((tracked + untracked).split('\0').filter(Boolean))].sort() };
}

function git(cwd: string, ...args: string[]): string {
  return execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });
}
