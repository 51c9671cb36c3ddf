import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';
import { sharedPackage } from './shared.ts';

// The tests follow one installation from beginning to end, in an overlay of this system that has no Node.js and no running systemd.

const INSTALL = 'dpkg --no-triggers --install /tmp/ippool.deb';
const REMOVE = 'dpkg --no-triggers --remove ippool';
const ENABLED = 'find /etc/systemd -type l -name "ippool*" -printf "%f\\n" | sort';
const UNITS = ['ippool-agent.service', 'ippool-backup.timer', 'ippool-dnsmasq@br0.service', 'ippool.service'];

const skip = missingMachine({ dpkg: 'dpkg', systemctl: 'systemd', mandoc: 'mandoc', fish: 'fish', zsh: 'zsh' });

describe('the Debian package', { skip }, () => {
  let machine: Machine;

  const attempt = (line: string) =>
    machine.run(`chroot root env -i HOME=/tmp PATH=/usr/sbin:/usr/bin bash -ec ${quoted(line)}`);

  async function succeed(line: string): Promise<string> {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  const setOnly = (file: string, text: string) =>
    succeed(`rm -rf /etc/ippool; mkdir /etc/ippool; echo ${quoted(text)} > /etc/ippool/${file}`);

  before(async () => {
    machine = await Machine.make();
    const deb = await sharedPackage();
    const { code, stderr } = await machine.run(`set -e
      mkdir layers root
      mount -t tmpfs tmpfs layers
      mkdir layers/upper layers/work
      mount -t overlay -o lowerdir=/,upperdir=layers/upper,workdir=layers/work overlay root
      for name in dev run tmp; do mount -t tmpfs tmpfs root/$name; done
      mount -t proc proc root/proc
      mknod -m 666 root/dev/null c 1 3
      mkdir root/dev/pts
      mount -t devpts devpts root/dev/pts
      ln -s pts/ptmx /proc/self/fd root/dev
      cp ${quoted(deb)} root/tmp/ippool.deb`);
    assert.equal(code, 0, stderr);
    // Container images tell dpkg to leave out documentation.
    await succeed('rm -f /usr/bin/node /etc/dpkg/dpkg.cfg.d/*');
  });
  after(() => machine.stop());

  it('installing the Debian package enables no systemd unit, and suggests running ippool setup next', async () => {
    assert.match(await succeed(INSTALL), /^Next, .*ippool setup libvirt/m);
    assert.equal(await succeed(ENABLED), '');
    assert.equal(await succeed('dpkg --verify ippool'), '');
  });

  it('the packaged commands ippool and ipam run for an unprivileged user without a usable PATH', async () => {
    for (const name of ['ippool', 'ipam']) {
      const line = `setpriv --reuid 65534 --regid 65534 --clear-groups env PATH=/nowhere /usr/bin/${name} --version`;
      assert.match(await succeed(line), /^ippool, \d/);
    }
  });

  it('the Debian package has a manual page', async () => {
    assert.match(await succeed('mandoc /usr/share/man/man1/ippool.1.gz'), /^IPPOOL\(1\)/);
  });

  it('the Debian package provides completion for bash, fish, and zsh', async () => {
    const bash = `source /usr/share/bash-completion/completions/ippool
      COMP_WORDS=(ippool doct) COMP_CWORD=1; _ippool; echo "$COMPREPLY"`;
    assert.equal(await succeed(bash), 'doctor\n');
    assert.match(await succeed(`fish -c 'complete --do-complete "ippool doct"'`), /^doctor\t/);
    // Types a single Tab, and then puts `echo` before the line.
    const zsh = String.raw`zmodload zsh/zpty
      zpty z zsh -f -i
      zpty -w z 'bindkey -e; autoload -Uz compinit; compinit -u -D; echo REA""DY'
      zpty -r z line '*READY*'
      zpty -w z $'ippool doct\t E""ND\C-aecho '
      zpty -r z line '*END*'
      echo $line`;
    assert.match(await succeed(`zsh -f -c ${quoted(zsh)}`), /ippool doctor END/);
  });

  it("upgrading the Debian package on a configured hypervisor leaves ippool's systemd units enabled", async () => {
    await setOnly('setup.json', '{"segments":[{"bridge":"br0"}]}');
    await succeed(`systemctl enable ${UNITS.join(' ')}; ${INSTALL}`);
    assert.equal(await succeed(ENABLED), `${UNITS.join('\n')}\n`);
  });

  const refusals = [
    ['setup.json', '{"segments":[{"bridge":"br0"}]}', /"ippool setup libvirt --undo"/],
    ['agent.json', '{"bindings":[{"bridge":"br0"}]}', /"ippool setup libvirt --undo"[^]*by hand/],
    ['agent.json', '{"hypervisor": "proxmox", "bindings": [{"bridge": "vmbr0"}]}', /"ippool setup proxmox --undo"/],
    ['setup.json', '{"segments":[', /setup\.json is damaged/],
  ] as const;
  for (const [file, text, message] of refusals) {
    it(`dpkg refuses to remove the ippool package, and says what to do, while ${file} contains ${text}`, async () => {
      await setOnly(file, text);
      const { code, stderr } = await attempt(REMOVE);
      assert.equal(code, 1);
      assert.match(stderr, message);
      assert.match(await succeed('dpkg --status ippool'), /^Status: \w+ ok installed$/m);
      assert.equal(await succeed(ENABLED), `${UNITS.join('\n')}\n`);
    });
  }

  it('dpkg refuses to remove the ippool package from a cluster node, even if the service is stopped', async () => {
    await setOnly('setup.json', '{"segments":[]}');
    await succeed(`printf '# %s of the cluster node.\\n' Begin End > /etc/default/ippool`);
    const { code, stderr } = await attempt(REMOVE);
    await succeed('rm /etc/default/ippool');
    assert.equal(code, 1);
    assert.match(stderr, /is a node.*setup server --undo/);
  });

  it('reinstalling the Debian package after a removal enables the systemd units that were enabled before', async () => {
    await setOnly('setup.json', '{"segments":[]}');
    assert.equal(await succeed(`${REMOVE} >&2; ${ENABLED}`), '');
    await succeed(INSTALL);
    assert.equal(await succeed(ENABLED), `${UNITS.join('\n')}\n`);
  });

  it('removing the Debian package removes its programs and systemd units, but even a purge keeps the data and the configuration', async () => {
    await setOnly('setup.json', '{"segments":[]}');
    await succeed('ippool network add 10.1.0.0/24 --db /var/lib/ippool');
    const checksums = 'find /etc/ippool /var/lib/ippool -type f -exec cksum {} + | sort';
    const data = await succeed(checksums);
    assert.match(data, /\/var\/lib\/ippool\/./);

    await succeed(REMOVE);
    assert.equal(await succeed(ENABLED), '');
    // The upper layer has every file that was written since the mount.
    assert.deepEqual(await machine.run('find layers/upper/usr -path "*ippool*"'), { code: 0, stdout: '', stderr: '' });
    await succeed('dpkg --no-triggers --purge ippool');
    assert.equal(await succeed(checksums), data);
  });

  it('installing the Debian package again after a purge enables no systemd unit', async () => {
    await succeed(INSTALL);
    assert.equal(await succeed(ENABLED), '');
  });

  it('dpkg refuses an upgrade before it replaces any file if a library of Node.js is missing', async () => {
    // This stands for an earlier release, whose Node.js does not need the library.
    await succeed('dpkg --no-triggers --force-depends --remove libatomic1; echo "echo earlier" > /usr/bin/ippool');
    const { code, stderr } = await attempt(INSTALL);
    assert.equal(code, 1);
    assert.equal(await succeed('ippool'), 'earlier\n');
    assert.match(stderr, /libatomic1 is not installed/);
  });
});
