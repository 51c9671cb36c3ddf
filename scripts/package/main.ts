// `npm run package`: builds the Debian package, and a tarball of the same files. It prints their paths.
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { packageVersion } from '../../src/base/process/version.ts';
import { buildDeb } from './deb.ts';
import { ROOT } from './files.ts';
import { run } from './run.ts';
import { inspectRuntime, type Runtime } from './runtime.ts';
import { layOut } from './tree.ts';

const USAGE = `Usage: npm run package -- [options]

  --node PATH           the Node.js binary to include (default: the one that runs this build)
  --node-license FILE   its license (default: the LICENSE that was installed with it)
  --out DIR             where to write the files (default: build/ in the checkout)
  --quick               build only the Debian package, without compression
`;

const OPTIONS = {
  node: { type: 'string', default: process.execPath },
  'node-license': { type: 'string' },
  out: { type: 'string', default: join(ROOT, 'build') },
  quick: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

try {
  main();
} catch (error) {
  const { message, code = '' } = error as NodeJS.ErrnoException;
  const isUsage = code.startsWith('ERR_PARSE_ARGS');
  process.stderr.write(`Cannot build the package: ${message}\n${isUsage ? USAGE : ''}`);
  process.exitCode = isUsage ? 2 : 1;
}

function main(): void {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) {
    process.stdout.write(USAGE);
    return;
  }
  const runtime = inspectRuntime(values.node, values['node-license']);
  // A missing program is reported before the slow steps.
  run('dpkg-deb', ['--version']);
  mkdirSync(values.out, { recursive: true });

  const scratch = mkdtempSync(join(tmpdir(), 'ippool-package-'));
  try {
    const tree = join(scratch, 'tree');
    layOut(join(tree, 'usr'), runtime);
    const files = values.quick
      ? [buildDeb(tree, runtime, 'none')]
      : [buildDeb(tree, runtime, 'xz'), buildTarball(tree, runtime)];
    for (const file of files) {
      const path = resolve(values.out, basename(file));
      copyFileSync(file, path);
      process.stdout.write(`${path}\n`);
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Packs the tree's usr/ as a folder named ippool/. @returns the path of the tarball, which is beside the tree */
function buildTarball(tree: string, { architecture }: Runtime): string {
  const path = join(tree, '..', `ippool_${packageVersion()}_${architecture}.tar.gz`);
  const flags = ['--sort=name', '--owner=root:0', '--group=root:0', '--transform=s/^usr/ippool/S'];
  run('tar', ['--create', '--gzip', '--file', path, ...flags, 'usr'], { cwd: tree });
  return path;
}
