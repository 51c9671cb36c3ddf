// The disk of a guest that boots by itself, and whose systemd-networkd configures every NIC by DHCP.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cached } from '../support/programs/cache.ts';
import { guestScript, KERNEL_FLAGS } from '../support/programs/guest.ts';

const NETWORKD = '/usr/lib/systemd/systemd-networkd';

// A read-only /sys tells systemd-networkd not to wait for udev.
const INIT = `#!/bin/busybox sh
/bin/busybox --install -s /bin
mkdir -p /sys /run/systemd /lib/modules/$(uname -r)
mount -t proc none /proc
mount -t sysfs -o ro none /sys
mount -t devtmpfs none /dev
mv /*.ko /lib/modules/$(uname -r)
depmod
modprobe -a virtio_pci virtio_net
exec ${NETWORKD}
`;

const FILES = {
  init: INIT,
  'etc/machine-id': `${'1'.repeat(32)}\n`,
  'etc/systemd/network/80-dhcp.network': '[Match]\nName=eth*\n[Network]\nDHCP=yes\n',
};

/**
 * Puts the small guest on a disk with syslinux, and replaces its init with the systemd-networkd of the host's Debian 13.
 *
 * @returns the path of the raw disk
 */
export function makeNetworkdDisk(): string {
  const folder = mkdtempSync(join(tmpdir(), 'disk-'));
  const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: folder, stdio: 'pipe' });
  shell(guestScript(folder));

  for (const [name, text] of Object.entries(FILES)) {
    const path = join(folder, 'initrd', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  const pack = `tar --create --dereference /etc/passwd /etc/group ${NETWORKD} $(ldd ${NETWORKD} | grep -o "/[^ ]*")`;
  shell(`chroot ${cached('real-host')}/root sh -ec '${pack}' | tar --extract --directory initrd
    cd initrd; find . | busybox cpio -o -H newc > ../initrd.cpio`);

  writeFileSync(join(folder, 'syslinux.cfg'), `default vmlinuz initrd=initrd.cpio ${KERNEL_FLAGS}\n`);
  shell(`PATH=${cached('real-host-tools')}/usr/bin:$PATH
    truncate --size 64M disk.raw
    mformat -i disk.raw -t 64 -h 64 -s 32 ::
    mcopy -i disk.raw vmlinuz initrd.cpio syslinux.cfg ::
    syslinux --install disk.raw`);
  return join(folder, 'disk.raw');
}
