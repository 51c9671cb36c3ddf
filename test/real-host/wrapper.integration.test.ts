// The cheap checks of the manual's libvirt wrapper. At full size, test/real-host/own-kernel runs it while AppArmor enforces.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { missingRealHost, RealHost } from './host.ts';
import { scriptBelow } from './libvirt.ts';

const BLOCK = scriptBelow('Use the hook with libvirt', 'docs/reference/generic-hook.md');
const WRAPPER = '/etc/libvirt/hooks/qemu';
/** Rust's coreutils come from a later release of Debian, so they run with its libraries. */
const LIBRARIES = '/srv/rust/usr/lib/x86_64-linux-gnu';
const RUST = `${LIBRARIES}/ld-linux-x86-64.so.2 --library-path ${LIBRARIES} /srv/rust/usr/bin/coreutils`;
const USE_RUST = ['install', 'cat', 'chmod', 'mv'].map((name) => `${name}() { ${RUST} ${name} "$@"; }`).join('; ');
/** Stands in for systemctl, and prints each change. As with systemd, a restart starts a stopped unit, and fails for a missing one. */
const SYSTEMCTL = `#!/bin/sh
for unit; do :; done
case $1 in is-active) [ "$unit" = "$ACTIVE" ] || exit 3; exit ;; esac
case " $INSTALLED " in *" $unit "*) echo "$*" ;; *) exit 5 ;; esac
`;

const skip = missingRealHost() || missingProgram(() => cached('real-host-coreutils'));

/** The paths that an AppArmor profile may execute, without those of its child profiles. */
function executablesIn(profile: string): RegExp[] {
  return [...profile.matchAll(/^ {2}(\/\S*) \w*x\w*,$/gm)].map(([, glob = '']) => {
    const pattern = glob
      .replaceAll('.', '\\.')
      .replaceAll(/\*+/g, (stars) => (stars === '*' ? '[^/]*' : '.*'))
      .replaceAll(/\{(.*?)\}/g, (_, choices) => `(${choices.replaceAll(',', '|')})`);
    return new RegExp(`^${pattern}$`);
  });
}

describe("the manual's libvirt wrapper", { skip }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ config: resolve('config'), rust: cached('real-host-coreutils') });
    // These tests need no running libvirt, whose start is dear.
    await host.write('systemctl', SYSTEMCTL);
    await host.run('install systemctl /usr/local/bin');
  });
  after(() => host.stop());

  const paste = (token: string, prefix = '', block = BLOCK) =>
    host.run(`cd /srv; ${prefix}\n${block.replace('=default', `=default IPPOOL_TOKEN=${token}`)}`);

  it("libvirt's AppArmor profile allows every script that the wrapper runs", async () => {
    await paste('first');
    const rules = executablesIn(await host.run('cat /etc/apparmor.d/usr.sbin.libvirtd'));
    const isAllowed = (path: string) => rules.some((rule) => rule.test(path));

    // AppArmor judges the target of a link.
    const paths = await host.run(`realpath -e ${WRAPPER} $(grep -o '/[^ ]*vm-hook.sh' ${WRAPPER})`);
    assert.deepEqual(paths.trim().split('\n').map(isAllowed), [true, true], paths);
    assert.equal(isAllowed('/usr/local/bin/vm-hook.sh'), false);
  });

  for (const [installed, active] of [
    ['libvirtd', 'libvirtd'],
    ['virtqemud', 'virtqemud'],
    ['libvirtd virtqemud', 'libvirtd'],
    ['libvirtd virtqemud', 'virtqemud'],
    ['libvirtd virtqemud', ''],
  ]) {
    it(`with ${installed.replace(' ', ' and ')} installed, the commands restart ${active ? `only the active ${active}` : 'nothing if neither is active'}`, async () => {
      const changes = await paste('first', `export INSTALLED='${installed}' ACTIVE=${active}`);
      assert.equal(changes, active && `restart ${active}\n`);
    });
  }

  it("pasting the wrapper again replaces it, also with Rust's coreutils", async () => {
    assert.match(await host.run(`${USE_RUST}; install --version`), /uutils/);
    await paste('second', USE_RUST);
    await paste('third', USE_RUST);

    assert.match(await host.run(`cat ${WRAPPER}`), /IPPOOL_TOKEN=third/);
    assert.equal(await host.run(`stat -c %a ${WRAPPER}; ls /etc/libvirt/hooks`), '700\nqemu\nvm-hook.sh\n');
  });

  it('other users can never read the token, even if the former files were readable', async () => {
    const listReadable = 'find /etc/libvirt -type f -perm /044 -exec grep -l =fourth {} + || true';
    const prefix = `touch ${WRAPPER}.new; chmod 755 ${WRAPPER}*; umask 022; set -T; trap '${listReadable}' DEBUG EXIT`;
    assert.equal(await paste('fourth', prefix), '');
    await host.run(`grep =fourth ${WRAPPER}; : > ${WRAPPER}`);

    assert.match(await paste('fourth', prefix, BLOCK.replace('umask 077', '')), /qemu\.new/);
  });

  it('in the wrong folder, the commands fail and leave the former wrapper alone', async () => {
    const former = await host.run(`cat ${WRAPPER}`);
    await assert.rejects(paste('other', 'cd /; set +e'), /cannot stat .config\/vm-hook\.sh/);
    assert.equal(await host.run(`cat ${WRAPPER}`), former);
  });

  it('if the former hook is a link to the script, the wrapper replaces only the link', async () => {
    await host.run(`cp /srv/config/vm-hook.sh .; ln -sf /root/vm-hook.sh ${WRAPPER}`);
    await paste('fifth');
    await host.run(`cmp /srv/config/vm-hook.sh vm-hook.sh; grep =fifth ${WRAPPER}`);
  });
});
