// Lays out the files that the Debian package and the tarball share.
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { filesBelow, ROOT, write } from './files.ts';
import { run } from './run.ts';
import type { Runtime } from './runtime.ts';

/** Type declarations, source maps, and the settings of tools. They are half of the dependencies' files, and Node loads none of them. */
const FOR_DEVELOPERS = /\.d\.[cm]?ts$|\.[cm]?[jt]s\.map$|\/\.(eslint|git|npmignore)[^/]*$/;

/** @param prefix the folder that becomes /usr */
export function layOut(prefix: string, runtime: Runtime): void {
  const home = join(prefix, 'lib/ippool');
  installDependencies(home);
  copyProgram(home);
  // Their `#!` lines ask for a node on the PATH, which the host may not have.
  for (const path of filesBelow(home)) chmodSync(path, 0o644);
  copyManualAndConfig(home);
  cpSync(runtime.path, join(home, 'node'));
  cpSync(join(ROOT, 'scripts/package/ippool.sh'), join(prefix, 'bin/ippool'));
  symlinkSync('ippool', join(prefix, 'bin/ipam'));
  writeUnits(join(home, 'config'), join(prefix, 'lib/systemd/system'));
  writeShellHelp(prefix);

  const documents = join(prefix, 'share/doc/ippool');
  write(join(documents, 'copyright'), copyright(home, runtime));
  write(join(documents, 'LICENSE.node.gz'), readFileSync(runtime.license));
  symlinkSync('../../../lib/ippool/docs', join(documents, 'manual'));
}

/** Unlike a copy of the checkout's node_modules, `npm ci` verifies each package against its checksum in the lock file. */
function installDependencies(home: string): void {
  const inputs = ['package.json', 'package-lock.json'];
  for (const name of inputs) cpSync(join(ROOT, name), join(home, name));
  const flags = ['--omit=dev', '--ignore-scripts', '--no-bin-links', '--prefer-offline', '--no-audit', '--no-fund'];
  run('npm', ['ci', '--prefix', home, ...flags], { cwd: home });
  for (const name of inputs) rmSync(join(home, name));
  for (const path of filesBelow(join(home, 'node_modules'))) {
    if (FOR_DEVELOPERS.test(path)) rmSync(path);
  }
}

function copyProgram(home: string): void {
  const dist = join(ROOT, 'dist');
  // The rest of dist/ is the library with its types, the stamps of the build, and the compile cache.
  const files = readdirSync(dist).filter((file) => /\.(js|map|txt)$/.test(file));
  for (const file of files) cpSync(join(dist, file), join(home, 'dist', file));
  const { name, version, license, type, dependencies } = manifest;
  write(join(home, 'package.json'), `${JSON.stringify({ name, version, license, type, dependencies }, null, 2)}\n`);
}

function copyManualAndConfig(home: string): void {
  // Files that Git ignores stay out, such as a config/.env with passwords.
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', 'config', 'docs', 'README.md'];
  for (const path of run('git', args, { cwd: ROOT }).split('\0')) {
    if (path !== '' && existsSync(join(ROOT, path))) cpSync(join(ROOT, path), join(home, path), { dereference: true });
  }
  const alerts = join(home, 'config/monitoring/alerts.yaml');
  write(alerts, readFileSync(alerts, 'utf8').replaceAll('/usr/local/lib/node_modules/ippool', '/usr/lib/ippool'));
}

function writeUnits(config: string, folder: string): void {
  for (const name of readdirSync(config).filter((file) => /\.(service|timer)$/.test(file))) {
    const unit = readFileSync(join(config, name), 'utf8');
    write(join(folder, name), unit.replaceAll('/usr/local/bin/ippool', '/usr/bin/ippool'));
  }
}

/** The packaged command prints these files, which also proves that it runs. */
function writeShellHelp(prefix: string): void {
  const ippool = (...args: string[]): string => run(join(prefix, 'bin/ippool'), args, { env: {} });
  const share = join(prefix, 'share');
  write(join(share, 'man/man1/ippool.1.gz'), ippool('man'));
  symlinkSync('ippool.1.gz', join(share, 'man/man1/ipam.1.gz'));
  write(join(share, 'bash-completion/completions/ippool'), ippool('completion', 'bash'));
  write(join(share, 'fish/vendor_completions.d/ippool.fish'), ippool('completion', 'fish'));
  // zsh loads this file at the first Tab, and expects it to complete that word too.
  write(join(share, 'zsh/vendor-completions/_ippool'), `${ippool('completion', 'zsh')}_ippool "$@"\n`);
}

function copyright(home: string, runtime: Runtime): string {
  const { packages } = JSON.parse(readFileSync(join(home, 'node_modules/.package-lock.json'), 'utf8')) as {
    packages: Record<string, { version: string; license?: string }>;
  };
  const lines = Object.entries(packages).map(
    ([folder, { version, license = 'see its folder' }]) => `  ${folder} ${version} (${license})`,
  );
  return `${readFileSync(join(ROOT, 'LICENSE'), 'utf8')}
This package includes Node.js ${runtime.version}. Its license, and those of the libraries
in it, are in LICENSE.node.gz beside this file.

The licenses of the libraries in the web console are in
/usr/lib/ippool/dist/LICENSES.txt.

The following npm packages are in /usr/lib/ippool, with the copyright notices
and licenses that their authors published. On Debian, the Apache License is
also in /usr/share/common-licenses/Apache-2.0.

${lines.join('\n')}
`;
}
