// Finds the tests that recent commits are most likely to have broken.
import { spawnSync } from 'node:child_process';

const RECENT_COMMITS = 30;
const HYPERVISORS = ['libvirt', 'proxmox', 'real-host'];

/** A folder of src/ or test/. Those that only group other folders, such as `features/ipam/`, are too large to count as one. */
const FOLDER = /^(?:src|test)\/((?:(?:base|core|server|features\/[^/]+)\/)?[^/]+)\//;

/** A change in a {@link FOLDER} concerns the one of that name in test/. These paths concern other folders of test/ too. */
const ALSO_TESTED_IN: Readonly<Record<string, readonly string[]>> = {
  'README.md': ['docs'],
  Dockerfile: ['container'],
  '.ci/': ['runner'],
  '.github/': ['runner'],
  'config/': ['config-files', ...HYPERVISORS],
  'docs/': ['docs', ...HYPERVISORS],
  'examples/': ['docs', 'real-host/docker'],
  'scripts/': ['install', 'package', 'container', 'dev-tools'],
  'site/': ['docs'],
  'src/features/hypervisors/agent/': ['features/hypervisors/dnsmasq', ...HYPERVISORS],
  'src/cli/setup/': HYPERVISORS,
  'src/features/checks/': ['features/ipam/reports', 'server/http/reports'],
  'src/importer/': ['cli/exchange', 'importer/formats'],
  'src/base/input/': ['importer/formats'],
  'src/base/linux/': [
    'features/hypervisors/agent',
    'cli/setup',
    'cli/doctor',
    'features/hypervisors/dnsmasq',
    'features/clouds/provider/libvirt',
    'features/clouds/provider/neighbor',
    ...HYPERVISORS,
  ],
  'src/core/own-labels.ts': ['core/own-labels'],
  'src/core/pool/': ['faults'],
  'src/core/store/': ['faults', 'server/migration', 'features/cluster'],
  'src/features/cluster/': ['faults', 'server/migration'],
  'src/core/installation/': ['features/hypervisors/holds', 'features/hypervisors/hosts'],
  'src/features/hypervisors/host-state/': ['features/hypervisors/holds', 'features/hypervisors/hosts'],
};

/** The folders of tests that these paths concern, each with a final slash. */
export function changedFolders(paths: readonly string[]): string[] {
  const folders = paths.flatMap((path) => [
    ...(FOLDER.exec(path)?.slice(1) ?? []).map((name) => `test/${name}/`),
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
