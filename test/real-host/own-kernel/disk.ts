// Turns the root of the real host into a disk that boots with Debian 13's kernel.
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { cached } from '../../support/programs/cache.ts';
import { CHEAPER_STARTS } from '../../support/programs/hypervisor.ts';
import { quoted } from '../../support/programs/machine.ts';
import { ENVIRONMENT } from '../shell.ts';

/** Says `ready`, and then answers each line `SECONDS SCRIPT` with `CODE,STDOUT,STDERR`. The three texts are in Base64. */
const SERIAL_SHELL = `exec < /dev/ttyS1 > /dev/ttyS1
stty raw -echo
cd /root
echo ready
while read -r seconds script; do
  timeout "$seconds" env -i ${ENVIRONMENT.join(' ')} bash -ec "$(echo "$script" | base64 -d)" < /dev/null > /run/stdout 2> /run/stderr
  echo "$?,$(base64 -w 0 /run/stdout),$(base64 -w 0 /run/stderr)"
  rm /run/stdout /run/stderr
done
`;

const INIT = `#!/busybox sh
for module in /*.ko; do /busybox insmod $module; done
/busybox mount -t devtmpfs none /dev
until [ -e /dev/vda ]; do /busybox sleep 1; done
/busybox mount -t ext4 /dev/vda /root
exec /busybox switch_root /root /sbin/init
`;

const FILES = {
  'etc/machine-id': `${'1'.repeat(32)}\n`,
  'etc/systemd/system.conf': '[Manager]\nDefaultTimeoutStartSec=900\n',
  // The kernel would leave out some of AppArmor's messages.
  'etc/sysctl.d/messages.conf': 'kernel.printk_ratelimit=0\n',
  'etc/systemd/system/serial-shell.service': '[Service]\nExecStart=sh /opt/serial-shell\n',
  'opt/serial-shell': SERIAL_SHELL,
  'boot/initrd/init': INIT,
};

/** Runs in the new root. Debian ships dnsmasq's profile in complain mode. Other programs' profiles only take long to compile. */
const PREPARE = `version=$(ls /usr/lib/modules)
  depmod $version
  systemctl unmask apparmor
  systemctl add-wants multi-user.target serial-shell
  find /etc/apparmor.d -maxdepth 1 -type f ! -name '*libvirt*' ! -name '*dnsmasq' -delete
  sed -i 's/(complain,/(/; s/ flags=(complain)//' /etc/apparmor.d/usr.sbin.dnsmasq
  ${CHEAPER_STARTS}

  cd /boot/initrd
  mkdir dev root
  chmod +x init
  modprobe --set-version $version --show-depends --all virtio_pci virtio_blk ext4 | sed -n 's/^insmod //p' | nl -n rz |
    while read -r order module; do busybox xzcat $module > $order.ko; done`;

/**
 * Writes `disk.raw`, `vmlinuz`, and `initrd.cpio` into a folder.
 *
 * @param shared files of this machine, by their names in the disk's /srv
 */
export async function makeDisk(folder: string, shared: Readonly<Record<string, string>>): Promise<void> {
  const added = join(folder, 'added');
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(added, name)), { recursive: true });
    writeFileSync(join(added, name), text);
  }
  mkdirSync(join(added, 'srv'));
  for (const [name, path] of Object.entries(shared)) copyFileSync(path, join(added, 'srv', name));

  const lower = ['added', `${cached('real-host')}/root`, cached('real-host-kernel')];
  const script = `mkdir layers; mount -t tmpfs none layers; mkdir layers/upper layers/work layers/root
    mount -t overlay none -o lowerdir=${lower.join(':')},upperdir=layers/upper,workdir=layers/work layers/root
    chroot layers/root env -i ${ENVIRONMENT.join(' ')} sh -ec ${quoted(PREPARE)}
    (cd layers/root/boot/initrd; cp "$(command -v busybox)" .; find . | busybox cpio -o -H newc) > initrd.cpio
    cp layers/root/boot/vmlinuz-* vmlinuz
    mkfs.ext4 -q -d layers/root disk.raw 3G`;
  await promisify(execFile)('unshare', ['--mount', 'sh', '-ec', script], { cwd: folder });
}
