// The cheap checks of hook-host.sh's commands for root. At full size, test/real-host/own-kernel runs the wrapper under AppArmor.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  INSTALL_LEAK_TIMER,
  INSTALL_OFFER_TIMER,
  INSTALL_WRAPPER,
  PASTED_WRAPPER,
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
const USE_RUST = `mkdir -p /opt/rust; PATH=/opt/rust:$PATH
  for name in cat chmod id mkdir mv stat sync; do
    printf '#!/bin/sh\\nexec ${RUST} %s "$@"\\n' $name > /opt/rust/$name; /bin/chmod +x /opt/rust/$name
  done`;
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

describe('the installation of the settings file, the libvirt wrapper, and the timers', { skip }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ config: resolve('config'), rust: cached('real-host-coreutils') });
    // These tests need no running libvirt, whose start is dear.
    await host.write('systemctl', SYSTEMCTL);
    await host.run(`install systemctl /usr/local/bin; useradd --create-home alice; cd /srv\n${WRITE_SETTINGS}`);
  });
  after(() => host.stop());

  const paste = (prefix = '', block = INSTALL_WRAPPER) => host.run(`cd /srv; ${prefix}\n${block}`);
  const settingsFor = (user: string) => `${WRITE_SETTINGS.trim()} ${user}`;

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
      assert.equal(changes, `${active && `restart ${active}\n`}Installed ${WRAPPER}.\n`);
    });
  }

  it("replaces an older version of its wrapper, also with Rust's coreutils", async () => {
    assert.match(await host.run(`${USE_RUST}; mv --version`), /uutils/);
    await host.run(`echo '# older' >> ${WRAPPER}`);
    await paste(USE_RUST);

    await host.run(`cmp ${WRAPPER} /srv/config/libvirt/wrapper.sh`);
    assert.equal(await host.run(`stat -c %a ${WRAPPER}; ls -A /etc/libvirt/hooks`), '700\nqemu\nvm-hook.sh\n');
  });

  it('without the files beside it, the script fails and leaves the former wrapper alone', async () => {
    const former = await host.run(`echo '# edited' >> ${WRAPPER}; cat ${WRAPPER}`);
    const alone = 'install -D config/hook-host.sh /tmp/config/hook-host.sh; cd /tmp';
    await assert.rejects(paste(alone), /vm-hook\.sh is missing/);
    assert.equal(await host.run(`cat ${WRAPPER}`), former);
  });

  it('does not replace another hook, or a pasted wrapper, and says what to do', async () => {
    for (const former of ['modprobe vfio-pci\n', PASTED_WRAPPER]) {
      await host.write(WRAPPER, former);
      await assert.rejects(paste(), /qemu exists: move any variables.*Then delete it/);
      assert.equal(await host.run(`cat ${WRAPPER}`), former);
    }
    await paste(`rm ${WRAPPER}`);
  });

  it("installs no wrapper beside the agent's hook", async (t) => {
    t.after(() => host.run('rm -r /etc/libvirt/hooks/qemu.d'));
    await assert.rejects(paste('install -D /dev/null /etc/libvirt/hooks/qemu.d/ippool'), /must not have both/);
  });

  it('leaves existing settings alone', async () => {
    await host.run(`echo '# edited' >> ${SETTINGS_FILE}`);
    await assert.rejects(paste('', WRITE_SETTINGS), /exists already/);
    await host.run(`grep edited ${SETTINGS_FILE}`);
  });

  it('installs no timer whose first run fails', async () => {
    await host.run(`echo export IPPOOL_SECONDS=1 IPPOOL_LIST_COMMAND=no-virsh >> ${SETTINGS_FILE}`);
    await assert.rejects(paste('', INSTALL_OFFER_TIMER), /no response from[^]*first run has failed/);
    await assert.rejects(paste('', INSTALL_LEAK_TIMER), /no-virsh: not found[^]*first run has failed/);
    assert.equal(await host.run('find /etc/cron.d -name "*ippool*"'), '');
  });

  it('does not replace a cron file that has other jobs, or a pasted timer, and says what to do', async () => {
    const pasted = (job: string) => `* * * * * root (. ${SETTINGS_FILE} && ${job}) 2>&1 | logger -t ippool\n`;
    for (const [name, block, former] of [
      ['ippool-offer', INSTALL_OFFER_TIMER, '* * * * * root backup\n'],
      ['ippool-offer', INSTALL_OFFER_TIMER, pasted("'/srv/config/vm-hook.sh' offer")],
      ['ippool-leaks', INSTALL_LEAK_TIMER, pasted('/usr/local/bin/ippool-end-leaks')],
    ]) {
      await host.write(`/etc/cron.d/${name}`, former);
      await assert.rejects(
        paste('', block),
        new RegExp(`${name} has lines that this script did not write.*Then delete it`),
      );
      assert.equal(await host.run(`cat /etc/cron.d/${name}`), former);
    }
  });

  it("only the hook's user can read the settings, and an unknown user gets none", async () => {
    await assert.rejects(paste(`rm ${SETTINGS_FILE}`, settingsFor('alise')), /user alise does not exist/);
    await assert.rejects(paste('', `runuser -u alice -- ${settingsFor('alice')}`), /run this command as root/);
    await paste('umask 022', settingsFor('alice'));
    assert.equal(await host.run(`stat -c '%U %a' ${SETTINGS_FILE}`), 'alice 600\n');
  });

  it("root never runs another user's settings", async () => {
    await host.run(`echo touch /tmp/ran >> ${SETTINGS_FILE}`);
    for (const command of ['offer', 'end-leaks', 'install libvirt']) {
      await assert.rejects(paste('', `config/hook-host.sh ${command}`), /belongs to alice/);
    }
    await host.run('test ! -e /tmp/ran');
  });

  it('installs no wrapper without settings', async () => {
    await assert.rejects(paste(`rm ${WRAPPER} ${SETTINGS_FILE}`), /is missing: as root, run \/srv\S+ settings/);
    await host.run(`test ! -e ${WRAPPER}`);
  });
});
