import { join } from 'node:path';
import { cached } from '../../../support/programs/cache.ts';
import { guestScript, vmlinux } from '../../../support/programs/guest.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { type Host, missingHost, withLibrariesOf } from './host.ts';

/** For `skip`: why a host cannot run QEMU, or false. */
export function missingQemu(): string | false {
  return missingHost() || missingProgram(() => [cached('chroot-libvirt'), cached('guest-kernel'), vmlinux()]);
}

/** Puts QEMU on the host's PATH, and a guest's `vmlinuz` and `initrd.cpio` into its folder. */
export async function installQemu(host: Host, flags = ''): Promise<void> {
  const root = cached('chroot-libvirt');
  await host.run(guestScript(host.machine.folder));
  await host.run(`ln -sf ${quoted(vmlinux())} vmlinuz`);
  const firmware = ['share/qemu', 'share/seabios', 'lib/ipxe/qemu'].map(
    (path) => `-L ${quoted(join(root, 'usr', path))}`,
  );
  const qemu = quoted(join(root, 'usr/bin/qemu-system-x86_64'));
  host.install('qemu-system-x86_64', `${withLibrariesOf(root)} ${qemu} ${firmware.join(' ')} ${flags}`);
}
