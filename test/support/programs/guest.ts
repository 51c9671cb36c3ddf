import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';
import { quoted } from './machine.ts';

/** Parts of the kernel that no guest uses, and whose start is slow under emulation: BTF, tracing, and the keys of module signatures. */
const SKIPPED_INITCALLS = [
  'cubictcp_register,btf_module_init,bpf_tcp_ca_kfunc_init,bpf_prog_test_run_init,kfunc_init,bpf_rstat_kfunc_init,bpf_key_sig_kfuncs_init',
  'trace_eval_init,tracer_init_tracefs,init_blk_tracer,slab_sysfs_init,load_system_certificate_list',
].join();

// nr_cpus: QEMU 7.2 can crash when two emulated CPUs run at the same time, and virt-install gives a guest two.
export const KERNEL_FLAGS = `console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests tsc=reliable no_timer_check nr_cpus=1 initcall_blacklist=${SKIPPED_INITCALLS}`;

/** The path of the guest's kernel without compression. It boots faster than `vmlinuz`. */
export const vmlinux = () => join(cached('guest-vmlinux'), 'vmlinux');

const MODULES =
  'virtio_ring virtio virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci failover net_failover virtio_net';

// The long timeout keeps a busy machine from causing a second DISCOVER. Tests run commands through port 23.
const INIT = `#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc none /proc
mount -t devtmpfs none /dev
for module in ${MODULES}; do insmod /$module.ko; done
ip link set eth0 up
nc -ll -p 23 -e /command &
if [ -n "$ip" ]; then
  ifconfig eth0 $(echo $ip | cut -d: -f1) netmask $(echo $ip | cut -d: -f4)
  gateway=$(echo $ip | cut -d: -f3)
  [ -z "$gateway" ] || ip route add default via $gateway
  wait
fi
udhcpc -f -T 20 -i eth0 -s /configure > /dhcp.log 2>&1
`;
const CONFIGURE = `#!/bin/sh
echo "event $1 ip=$ip server=$serverid router=$router dns=$dns domain=$domain"
case $1 in
  deconfig) ip address flush dev $interface ;;
  bound) ip address add $ip/$mask dev $interface ;;
esac
`;
const COMMAND = '#!/bin/sh\nread -r line\neval "$line"\n';

/**
 * Prepares a guest of Debian's kernel and busybox, which configures eth0 by DHCP and logs that to /dhcp.log.
 * With the kernel parameter `ip=`, it uses that address instead.
 *
 * @returns lines of shell that finish `vmlinuz` and `initrd.cpio` in the folder
 */
export function guestScript(folder: string): string {
  const kernel = quoted(cached('guest-kernel'));
  const names = MODULES.split(' ')
    .map((name) => `-name ${name}.ko`)
    .join(' -o ');
  for (const name of ['bin', 'dev', 'proc']) mkdirSync(join(folder, 'initrd', name), { recursive: true });
  for (const [name, text] of Object.entries({ init: INIT, configure: CONFIGURE, command: COMMAND })) {
    writeFileSync(join(folder, 'initrd', name), text, { mode: 0o755 });
  }
  return `cd ${quoted(folder)}; cp ${kernel}/boot/vmlinuz-* vmlinuz; cd initrd; cp "$(command -v busybox)" bin
    find ${kernel}/lib/modules '(' ${names} ')' -exec cp -t . {} +
    find . | busybox cpio -o -H newc > ../initrd.cpio`;
}
