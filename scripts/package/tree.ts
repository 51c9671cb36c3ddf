// Lays out the files that the Debian package and the tarball share.
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, write } from './files.ts';
import { run } from './run.ts';
import type { Runtime } from './runtime.ts';

/** @param prefix the folder that becomes /usr */
export function layOut(prefix: string, runtime: Runtime): void {
  const home = join(prefix, 'lib/ippool');
  run(runtime.path, [join(ROOT, 'scripts/copy-program.mjs'), home], { env: {} });
  // Its `#!` line asks for a node on the PATH, which the host may not have.
  chmodSync(join(home, 'dist/main.js'), 0o644);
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

function copyManualAndConfig(home: string): void {
  // Files that Git ignores stay out, such as a config/.env with passwords.
  const paths = ['config', 'docs', 'examples/shell', 'examples/typescript', 'CHANGELOG.md', 'README.md'];
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ...paths];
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
  const { components } = JSON.parse(readFileSync(join(home, 'dist/ippool.cdx.json'), 'utf8')) as {
    components: { name: string; version: string; licenses: [{ expression: string }] }[];
  };
  const lines = components.map(({ name, version, licenses }) => `  ${name} ${version} (${licenses[0].expression})`);
  return `${readFileSync(join(ROOT, 'LICENSE'), 'utf8')}
This package includes Node.js ${runtime.version}. Its license, and those of the libraries
in it, are in LICENSE.node.gz beside this file.

The program contains the following npm packages. The copyright notices and
licenses that their authors published are in /usr/lib/ippool/dist/LICENSES.txt,
beside the bill of materials, ippool.cdx.json. On Debian, the Apache License is
also in /usr/share/common-licenses/Apache-2.0.

${lines.join('\n')}
`;
}
