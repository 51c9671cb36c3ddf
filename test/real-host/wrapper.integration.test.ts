// The cheap checks of the manual's settings file and libvirt wrapper. At full size, test/real-host/own-kernel runs them under AppArmor.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  INSTALL_LEAK_TIMER,
  INSTALL_OFFER_TIMER,
  INSTALL_WRAPPER,
  LEAK_SCRIPT,
  SETTINGS_FILE,
  WRITE_SETTINGS,
} from '../docs/pasted-blocks.ts';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { missingRealHost, RealHost } from './host.ts';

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

describe("the manual's settings file and libvirt wrapper", { skip }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ config: resolve('config'), rust: cached('real-host-coreutils') });
    // These tests need no running libvirt, whose start is dear.
    await host.write('systemctl', SYSTEMCTL);
    await host.run(`install systemctl /usr/local/bin; useradd --create-home alice\n${WRITE_SETTINGS}`);
  });
  after(() => host.stop());

  const paste = (prefix = '', block = INSTALL_WRAPPER) => host.run(`cd /srv; ${prefix}\n${block}`);
  const settingsFor = (user: string) => WRITE_SETTINGS.replace('user=root', `user=${user}`);

  it("libvirt's AppArmor profile allows every script that the wrapper runs", async () => {
    await paste();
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
      const changes = await paste(`export INSTALLED='${installed}' ACTIVE=${active}`);
      assert.equal(changes, active && `restart ${active}\n`);
    });
  }

  it("pasting the wrapper again replaces it, also with Rust's coreutils", async () => {
    assert.match(await host.run(`${USE_RUST}; install --version`), /uutils/);
    await paste(`echo '. ${SETTINGS_FILE}' > ${WRAPPER}; ${USE_RUST}`);

    assert.match(await host.run(`cat ${WRAPPER}`), /^#!.*vm-hook/s);
    assert.equal(await host.run(`stat -c %a ${WRAPPER}; ls /etc/libvirt/hooks`), '700\nqemu\nvm-hook.sh\n');
  });

  it('in the wrong folder, the commands fail and leave the former wrapper alone', async () => {
    const former = await host.run(`echo '# edited' >> ${WRAPPER}; cat ${WRAPPER}`);
    await assert.rejects(paste('cd /; set +e'), /cannot stat .config\/vm-hook\.sh/);
    assert.equal(await host.run(`cat ${WRAPPER}`), former);
  });

  it('the commands do not replace another hook, or a wrapper with variables of its own', async () => {
    const formerWrapper = 'export IPPOOL_RELEASE=never\nexec /etc/libvirt/hooks/vm-hook.sh "$@"\n';
    for (const former of ['modprobe vfio-pci\n', formerWrapper]) {
      await host.write(WRAPPER, former);
      await assert.rejects(paste('set +e'), { message: /^First save what you need from \S+\/qemu, and delete it/ });
      assert.equal(await host.run(`cat ${WRAPPER}`), former);
    }
    await paste(`rm ${WRAPPER}`);
  });

  it("root's settings keep the folder of running guests, which is the hook's default or the README's", async () => {
    const folderAfter = (prefix: string) =>
      paste(`rm ${SETTINGS_FILE}; ${prefix}`, `${WRITE_SETTINGS}. ${SETTINGS_FILE}; echo $IPPOOL_RUN_DIR`);
    assert.equal(await folderAfter(''), '/run/ippool-vm-hook\n');

    // A timer creates its folder even if the starts use another one, and responses outlast a reboot there.
    const save = (boot: string) => `install -D /dev/null ~/.ippool-hook/hv1@${boot}/url/vm,1.json`;
    assert.equal(await folderAfter(save('earlier-boot')), '/run/ippool-vm-hook\n');
    assert.equal(await folderAfter(save('$(cat /proc/sys/kernel/random/boot_id)')), '/root/.ippool-hook\n');
  });

  it('pasting the settings again leaves the edited file alone', async () => {
    await host.run(`echo '# edited' >> ${SETTINGS_FILE}`);
    await assert.rejects(paste('set +e', WRITE_SETTINGS), /cannot overwrite existing file/);
    await host.run(`grep edited ${SETTINGS_FILE}`);
  });

  it('no timer is installed if its first offer fails', async () => {
    await assert.rejects(paste('cd /; set +e', INSTALL_OFFER_TIMER), /vm-hook\.sh: not found/);
    await host.run('test ! -e /etc/cron.d/ippool-offer');
  });

  it('the timer for leaks is not installed if its first run fails', async () => {
    await host.write('/usr/local/bin/ippool-end-leaks', LEAK_SCRIPT.replace('virsh ', 'no-virsh '));
    await assert.rejects(paste('set +e', INSTALL_LEAK_TIMER), /no-virsh: not found/);
    await host.run('test ! -e /etc/cron.d/ippool-leaks');
  });

  it("only the hook's user can read the settings, and an unknown user gets none", async () => {
    await assert.rejects(paste(`rm ${SETTINGS_FILE}; set +e`, settingsFor('alise')), /user alise does not exist/);
    await paste('umask 022', settingsFor('alice'));
    assert.equal(await host.run(`stat -c '%U %a' ${SETTINGS_FILE}`), 'alice 600\n');
  });

  it("no wrapper is installed if the settings are missing, or are another user's", async () => {
    for (const prefix of [`rm ${WRAPPER}`, `rm ${SETTINGS_FILE}`]) {
      await assert.rejects(paste(`${prefix}; set +e`), { message: /^First write/ });
      await host.run(`test ! -e ${WRAPPER}`);
    }
  });
});
