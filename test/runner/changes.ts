// Finds the tests that recent commits are most likely to have broken.
import { spawnSync } from 'node:child_process';

const RECENT_COMMITS = 30;
const HYPERVISORS = ['libvirt', 'proxmox', 'real-host'];

/** A change in src/NAME or test/NAME concerns test/NAME. These paths concern other folders of test/ too. */
const ALSO_TESTED_IN: Readonly<Record<string, readonly string[]>> = {
  'README.md': ['docs'],
  Dockerfile: ['container'],
  '.ci/': ['runner'],
  '.github/': ['runner'],
  'config/': ['config-files', ...HYPERVISORS],
  'docs/': ['docs', ...HYPERVISORS],
  'scripts/': ['setup', 'package', 'container', 'check'],
  'site/': ['docs'],
  'src/agent/': ['dnsmasq', ...HYPERVISORS],
  'src/cli/setup/': HYPERVISORS,
  'src/health-checks/': ['service/reports', 'http/reports'],
  'src/importer/': ['cli/exchange', 'input'],
  'src/linux/': [
    'agent',
    'cli/setup',
    'cli/doctor',
    'dnsmasq',
    'provider/libvirt',
    'provider/neighbor',
    ...HYPERVISORS,
  ],
  'src/marks.ts': ['marks'],
  'src/pool/': ['faults'],
  'src/store/': ['faults', 'migration'],
  'src/system/': ['service/holds', 'service/hosts'],
};

/** The folders of tests that these paths concern, each with a final slash. */
export function changedFolders(paths: readonly string[]): string[] {
  const folders = paths.flatMap((path) => [
    ...(/^(?:src|test)\/([^/]+)\//.exec(path)?.slice(1) ?? []).map((name) => `test/${name}/`),
    ...alsoTestedIn(path),
  ]);
  return [...new Set(folders)];
}

/** The folders of tests that a path concerns besides its own, each with a final slash. */
export function alsoTestedIn(path: string): string[] {
  return Object.entries(ALSO_TESTED_IN)
    .flatMap(([start, names]) => (path.startsWith(start) ? names : []))
    .map((name) => `test/${name}/`);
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
