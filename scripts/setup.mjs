// @ts-check
// Prepares a checkout: installs the packages of the lock file if they are missing, and compiles if a source has changed.
// Plain JavaScript without dependencies, because it runs before they are installed.
//
//   (no flag)   what `npm start` needs: the dependencies, and the three packages of the build
//   --all       also the tools for tests
//   --prepare   npm's hook after an install and before packing: keeps what npm has installed, and adds the types of the client
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import './check-node.cjs';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Not if bin.cjs imports this: then the arguments are those of `ippool`. */
const flag = process.argv[1] === fileURLToPath(import.meta.url) ? process.argv[2] : undefined;
const BUILD_TOOLS = ['esbuild', 'preact', 'uplot'];
/** npm writes this list of what it has installed last, so an interrupted install leaves none. */
const INSTALLED = join('node_modules', '.package-lock.json');
/** The open folder of the checkout, for its lock. */
const checkout = openSync(root, 'r');

try {
  // An installed package has no sources and needs no setup.
  if (existsSync(join(root, 'tsconfig.build.json'))) {
    refuseGlobalGitInstall();
    lock();
    install();
    compile();
  }
} catch (error) {
  process.stderr.write(`ippool: setup failed: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
} finally {
  // bin.cjs continues in this process.
  closeSync(checkout);
}

/**
 * npm prepares a git URL with a second `npm install` in a temporary clone. That one inherits --global, so it moves the folder that the
 * first one is about to fill aside, to `.ippool-HASH`, and links the clone there. npm then deletes the clone, and reports success.
 */
function refuseGlobalGitInstall() {
  const { _PACOTE_NO_PREPARE_: gitUrls, npm_config_global_prefix: prefix = '' } = process.env;
  const isGlobal = process.env.npm_config_global === 'true' || process.env.npm_config_location === 'global';
  const folder = join(prefix, 'lib', 'node_modules');
  if (!gitUrls || !isGlobal || !existsSync(folder)) return;
  if (!readdirSync(folder).some((name) => name.startsWith('.ippool-'))) return;
  throw new Error(
    'npm cannot install ippool globally from a git URL. ' +
      'Clone the repository, and run there: npm install --global "$(npm pack --silent)"',
  );
}

function install() {
  const [locked, installed] = [packagesIn('package-lock.json'), packagesIn(INSTALLED)];
  // npm also runs `prepare` without an install: for `npm install --global .` and `npx .`.
  if (flag === '--prepare' && existsSync(join(root, INSTALLED))) return;
  // Once installed, the tools for tests stay.
  const wantsAll = flag !== undefined || has('typescript');
  const isCurrent = Object.entries(locked).every(([path, { version, dev, optional, devOptional }]) => {
    const isNeeded = path !== '' && !optional && !devOptional && (wantsAll || !dev);
    return path in installed ? installed[path]?.version === version : !isNeeded;
  });
  if (isCurrent) return;
  process.stderr.write(`ippool: install ${wantsAll ? 'all packages' : 'packages'} …\n`);
  // npm passes its flags on to its scripts, such as those of `npm install --global .` and `npm publish --dry-run`.
  const flags = [
    '--no-global',
    '--no-dry-run',
    '--ignore-scripts',
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
  ];
  if (wantsAll) return run('npm', ['ci', '--include=dev', ...flags]);
  // A third of the time of a full install. `npm ci` cannot pick among the devDependencies; `npm install` follows the lock file too,
  // and --save-prod exempts the named packages from --omit=dev.
  rmSync(join(root, 'node_modules'), { recursive: true, force: true });
  const tools = BUILD_TOOLS.map((name) => `${name}@${locked[`node_modules/${name}`]?.version}`);
  run('npm', ['install', '--omit=dev', '--no-save', '--save-prod', ...flags, ...tools]);
}

function compile() {
  const embedded = [
    'ippool.service',
    'ippool-agent.service',
    'ippool-backup.service',
    'ippool-backup.timer',
    'ippool-checksum@.service',
    'ippool-dnsmasq@.service',
    'libvirt/hook.sh',
    'proxmox/hookscript.sh',
  ].map((name) => `config/${name}`);
  const settings = ['package.json', 'tsconfig.json', 'tsconfig.build.json', ...embedded];
  const scripts = ['scripts/build.mjs', 'scripts/bundle.mjs', 'scripts/container/files.mjs', 'scripts/web/bundle.mjs'];
  const hash = createHash('sha256');
  for (const input of [...settings, ...scripts, ...filesBelow('src')]) {
    hash.update(`\0${input}\0`).update(readFileSync(join(root, input)));
  }
  const locked = packagesIn('package-lock.json');
  for (const [path, { version }] of Object.entries(locked)) hash.update(`\0${path}@${version}`);
  const digest = hash.digest('hex');

  const compiled = join(root, 'dist', '.compiled');
  if (!isStamped(compiled, digest) && !BUILD_TOOLS.every(has)) {
    const problem =
      `dist/ is ${existsSync(compiled) ? 'out of date' : 'missing'}, and the devDependencies that build it are not installed. ` +
      'Run `npm ci --include=dev`, which builds it; `npm prune --omit=dev` then removes them again.';
    if (flag !== '--prepare') throw new Error(problem);
    // `npm ci --omit=dev` must succeed: dist/ may be copied in afterwards.
    process.stderr.write(`ippool: ${problem}\n`);
    return;
  }
  stage('compile', compiled, digest, [join('scripts', 'build.mjs')]);
  if (flag === '--prepare' && has('typescript-7')) {
    const tsc = [join('node_modules', 'typescript-7', 'bin', 'tsc'), '-p', 'tsconfig.build.json'];
    stage('declare types', join(root, 'dist', '.typed'), digest, tsc);
  }
}

/** @param {string} name */
function has(name) {
  return existsSync(join(root, 'node_modules', name, 'package.json'));
}

/**
 * @param {string} lockFile
 * @returns {Record<string, { version?: string, dev?: boolean, optional?: boolean, devOptional?: boolean }>} by their paths
 */
function packagesIn(lockFile) {
  const path = join(root, lockFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {};
}

/**
 * Waits until no other process sets up this checkout. flock(2) on the folder leaves no file behind, and the kernel
 * releases the lock when this process and its tools have ended, even after kill -9. flock(1) locks the descriptor that it
 * inherits. If it is missing, or the file system has no locks, two setups may run at the same time.
 */
function lock() {
  spawnSync('flock', ['-x', '3'], { stdio: ['ignore', 'ignore', 'ignore', checkout] });
}

/** @param {string} stamp @param {string} digest */
function isStamped(stamp, digest) {
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === digest;
}

/**
 * Runs a script with Node, unless its stamp has the digest of its inputs.
 * @param {string} name @param {string} stamp @param {string} digest @param {string[]} args
 */
function stage(name, stamp, digest, args) {
  if (isStamped(stamp, digest)) return;
  process.stderr.write(`ippool: ${name} …\n`);
  // An interrupted stage must not leave a stamp.
  rmSync(stamp, { force: true });
  run(process.execPath, args);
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
