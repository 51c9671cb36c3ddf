// Two real hosts on one LAN, before ippool is installed. Root on hv2 can reach hv1 by SSH, and the guest db1 runs on hv2.
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mac } from '../libvirt/checks.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { cached } from '../support/programs/cache.ts';
import { guestScript, KERNEL_FLAGS, vmlinux } from '../support/programs/guest.ts';
import { nicXml } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import type { RealHost } from './host.ts';

export const GUEST_IP = '10.1.0.50';
/** Every host that runs a small guest needs these files, also the target of a migration. */
const COPY_KERNEL = 'cp --update /srv/vmlinux /srv/guest/initrd.cpio /opt';

/** What {@link buildLan} and {@link startGuest} need in the /srv of a host. */
export function lanFiles(): Record<string, string> {
  const guest = mkdtempSync(join(tmpdir(), 'guest-'));
  execFileSync('sh', ['-ec', guestScript(guest)], { stdio: 'pipe' });
  return { guest, vmlinux: vmlinux(), openssh: cached('real-host-ssh') };
}

/** Connects the bridges br0 of two hosts, as 10.1.0.11 and 10.1.0.12, and plugs a router and a laptop into that of hv2. */
export async function joinBridges(hv1: RealHost, hv2: RealHost): Promise<Lan> {
  hv1.connect(hv2);
  for (const [index, host] of [hv1, hv2].entries()) {
    await host.run(String.raw`ip link add br0 up address 02:00:00:00:00:0${index + 1} type bridge; ip link set lan0 master br0 up
      ip address add 10.1.0.1${index + 1}/24 dev br0; ip route add default via 10.1.0.1
      printf '10.1.0.11 hv1\n10.1.0.12 hv2\n' | grep -v $HOSTNAME >> /etc/hosts`);
  }
  return Lan.attach(hv2, { prefix: '10.1.0', leases: { [mac(9)]: GUEST_IP } });
}

export async function buildLan(hv1: RealHost, hv2: RealHost): Promise<Lan> {
  const lan = await joinBridges(hv1, hv2);
  for (const host of [hv1, hv2]) {
    // libvirt refuses to migrate between hosts with the same DMI UUID.
    await host.run(`echo 'host_uuid_source = "machine-id"' >> /etc/libvirt/libvirtd.conf; systemctl try-restart libvirtd
      ${COPY_KERNEL}; cp -a /srv/openssh/usr /; mkdir -p .ssh /etc/ssh`);
  }
  await allowSsh(hv2, hv1);
  await startGuest(hv2, 'db1', mac(9));
  // From hv1, so that hv2's neighbor table does not give the address away.
  await hv1.until(`ping -c 1 ${GUEST_IP}`, 3 * LIMIT_MS);
  return lan;
}

/**
 * Defines and starts a guest that is only a kernel and busybox, which boot many times faster than Debian.
 *
 * @param network a network of libvirt; without one, the guest is on the bridge br0
 */
export function startGuest(host: RealHost, name: string, address: string, network?: string): Promise<void> {
  const nic = network === undefined ? nicXml('bridge', 'br0', address) : nicXml('network', network, address);
  return bootGuest(host, name, nic, KERNEL_FLAGS);
}

/** Like {@link startGuest} on br0, but the guest has a static configuration. */
export function startStaticGuest(host: RealHost, name: string, address: string, ip: string): Promise<void> {
  return bootGuest(host, name, nicXml('bridge', 'br0', address), `${KERNEL_FLAGS} ip=${ip}:::255.255.255.0`);
}

async function bootGuest(host: RealHost, name: string, nic: string, kernelFlags: string): Promise<void> {
  await host.write(
    'guest.xml',
    `<domain type="qemu"><name>${name}</name><memory unit="MiB">128</memory>
      <os><type arch="x86_64" machine="pc">hvm</type>
        <kernel>/opt/vmlinux</kernel><initrd>/opt/initrd.cpio</initrd><cmdline>${kernelFlags}</cmdline></os>
      <devices>${nic}<controller type="usb" model="none"/><memballoon model="none"/></devices></domain>`,
  );
  await host.run(`${COPY_KERNEL}; virsh define guest.xml; virsh start ${name}`);
}

/** Runs a line of shell in the guest db1. */
export function inGuest(line: string): string {
  return `echo '${line}' | busybox nc ${GUEST_IP} 23`;
}

/** Runs a line of shell on the laptop, with the resolver and the search domains that the router's DHCP server gives it now. */
export function onLaptop(line: string): string {
  return String.raw`printf '%s\n' '#!/bin/sh' '[ $1 != bound ] || printf "nameserver $dns\nsearch $search\n" > /run/lan/resolv.conf' > save-resolver
    chmod +x save-resolver
    nsenter --net=/run/lan/laptop unshare --mount sh -ec 'busybox udhcpc -q -n -f -t 30 -T 2 -O search -i eth0 -s ./save-resolver
      mount --bind /run/lan/resolv.conf /etc/resolv.conf; ${line}'`;
}

async function allowSsh(client: RealHost, server: RealHost): Promise<void> {
  const newKey = (host: RealHost, path: string) =>
    host.run(`ssh-keygen -q -t ed25519 -N '' -f ${path}; cat ${path}.pub`);
  await server.write('.ssh/authorized_keys', await newKey(client, '.ssh/id_ed25519'));
  await client.write('.ssh/known_hosts', `hv1 ${await newKey(server, '/etc/ssh/ssh_host_ed25519_key')}`);
  await server.run('useradd --system sshd; mkdir -p /run/sshd; systemd-run /usr/sbin/sshd -D -f /dev/null');
}
