// @ts-check
// Prepares a checkout before `npm start` and `npm test`: installs packages if the lock file has changed since the last
// time, and compiles if a source has changed. A start needs only the packages that the bundle contains; `--all` adds the tools
// for tests and the types of the client. Plain JavaScript without dependencies, because it runs before they are installed.
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const needed = [20, 19];
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
/** Not if bin.cjs imports this: then the arguments are those of `ippool`. */
const isAll = process.argv[1] === fileURLToPath(import.meta.url) && process.argv[2] === '--all';
/** The open folder of the checkout, for its lock. */
const checkout = openSync(root, 'r');

try {
  if (major < (needed[0] ?? 0) || (major === needed[0] && minor < (needed[1] ?? 0))) {
    throw new Error(`Node ${needed.join('.')} or later is needed, this is ${process.versions.node}`);
  }
  // An installed package has no sources and needs no set-up.
  if (existsSync(join(root, 'tsconfig.build.json'))) {
    lock();
    const packages = join(root, 'node_modules');
    const locked = ['package.json', 'package-lock.json'];
    // The tools for tests are a workspace. Once installed, they stay.
    const hasAll = isAll || existsSync(join(packages, '.installed-all'));
    const what = hasAll ? 'install all packages' : 'install packages';
    stage(what, join(packages, hasAll ? '.installed-all' : '.installed'), locked, () => {
      // --no-global: `npm install --global .` runs this as its prepare script and passes on its own location.
      run('npm', [
        'ci',
        '--no-global',
        // --legacy-peer-deps: without the optional peers, which the lock file has because the tests use them.
        ...(hasAll ? [] : ['--no-workspaces', '--legacy-peer-deps']),
        '--include=dev',
        '--ignore-scripts',
        '--prefer-offline',
        '--no-audit',
        '--no-fund',
        '--loglevel=error',
      ]);
    });
    const settings = ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'package-lock.json'];
    const sources = [...settings, 'config/ippool.service', ...filesBelow('src')];
    stage('compile', join(root, 'dist', '.compiled'), sources, () => {
      run(process.execPath, [join('scripts', 'build.mjs')]);
    });
    if (isAll) {
      // For projects that import the client.
      stage('declare types', join(root, 'dist', '.typed'), sources, () => {
        run(process.execPath, [join('node_modules', 'typescript', 'bin', 'tsc'), '-p', 'tsconfig.build.json']);
      });
    }
  }
} catch (error) {
  process.stderr.write(`ippool: set-up failed: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
} finally {
  // bin.cjs continues in this process.
  closeSync(checkout);
}

/**
 * Waits until no other process sets up this checkout. flock(2) on the folder leaves no file behind, and the kernel
 * releases the lock when this process and its tools have ended, even after kill -9. flock(1) locks the descriptor that it
 * inherits. If it is missing, or the file system has no locks, two set-ups may run at the same time.
 */
function lock() {
  spawnSync('flock', ['-x', '3'], { stdio: ['ignore', 'ignore', 'ignore', checkout] });
}

/**
 * Runs a stage if its inputs have changed since it wrote its stamp.
 * @param {string} name @param {string} stamp @param {string[]} inputs @param {() => void} work
 */
function stage(name, stamp, inputs, work) {
  const hash = createHash('sha256').update(process.versions.modules);
  for (const input of inputs) hash.update(`\0${input}\0`).update(readFileSync(join(root, input)));
  const digest = hash.digest('hex');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === digest) return;
  process.stderr.write(`ippool: ${name} …\n`);
  // An interrupted stage must not leave a stamp.
  rmSync(stamp, { force: true });
  work();
  writeFileSync(stamp, digest);
}

/** @param {string} folder @returns {string[]} */
function filesBelow(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true })
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      return entry.isDirectory() ? filesBelow(path) : [path];
    })
    .sort();
}

/** @param {string} command @param {string[]} args */
function run(command, args) {
  // Tools print to stderr, because stdout belongs to the program that starts next. They inherit the lock, which
  // therefore lasts if only this process is killed.
  execFileSync(command, args, { cwd: root, stdio: ['ignore', process.stderr, process.stderr, checkout] });
}
