// Finds the tests that recent commits are most likely to have broken.
import { spawnSync } from 'node:child_process';

const RECENT_COMMITS = 30;
const HYPERVISORS = ['libvirt', 'proxmox', 'real-host'];

/** A change in src/NAME or test/NAME concerns test/NAME. These paths concern other folders of test/ too. */
const ALSO_TESTED_IN: Readonly<Record<string, readonly string[]>> = {
  'README.md': ['docs'],
  Dockerfile: ['container'],
  '.ci/': ['runner'],
  'config/': ['config-files', ...HYPERVISORS],
  'docs/': ['docs', ...HYPERVISORS],
  'scripts/': ['setup', 'package', 'container'],
  'site/': ['docs'],
  'src/agent/': ['dnsmasq', ...HYPERVISORS],
  'src/cli/setup/': HYPERVISORS,
  'src/pool/': ['faults'],
  'src/store/': ['faults', 'migration'],
};

/** The folders of tests that these paths concern, each with a final slash. */
export function changedFolders(paths: readonly string[]): string[] {
  const names = paths.flatMap((path) => [
    ...(/^(?:src|test)\/([^/]+)\//.exec(path)?.slice(1) ?? []),
    ...Object.entries(ALSO_TESTED_IN).flatMap(([start, others]) => (path.startsWith(start) ? others : [])),
  ]);
  return [...new Set(names)].map((name) => `test/${name}/`);
}

/** The files that the latest commits have changed. There are none outside a Git checkout. */
export function recentPaths(): string[] {
  return git('log', `--max-count=${RECENT_COMMITS}`, '--name-only', '--format=', '-z').split('\0').filter(Boolean);
}

/** Empty outside a Git checkout. */
export function currentCommit(): string {
  return git('rev-parse', 'HEAD');
}

function git(...args: string[]): string {
  return spawnSync('git', args, { encoding: 'utf8', maxBuffer: Infinity }).stdout ?? '';
}
