import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Libvirtd, networkXml } from '../../../features/clouds/provider/libvirt/libvirtd.ts';
import { missingChroot } from '../../../support/programs/chroot.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { childrenOf, cpuOfFamily } from '../family.ts';
import { macOf } from '../kea.ts';
import type { Place } from '../place.ts';
import { addressOf, type Product } from './product.ts';

/** libvirtd and its dnsmasq, in namespaces of their own. /etc/libvirt is on the measured disk, and /var/lib/libvirt is in memory. */
export async function startVirsh(_: Place, held: number): Promise<Product> {
  const missing = missingChroot('libvirt');
  if (missing !== false) throw new Error(missing);
  const libvirtd = await Libvirtd.start();
  const { chroot } = libvirtd;
  copyFileSync('/bin/bash', join(chroot.folder, 'bash'));
  const start = async (hosts: number) => {
    await libvirtd.define(network(hosts));
    await libvirtd.virsh('net-start bench');
  };
  await start(held);
  const pid = childrenOf(chroot.pid).find((child) => readFileSync(`/proc/${child}/comm`, 'latin1') === 'libvirtd\n');
  return {
    name: `libvirt ${(await chroot.run('virsh --version')).trim()}, virsh`,
    note:
      'libvirt: net-update --live --config adds a DHCP host, rewrites the files of the network, and makes dnsmasq reload them. ' +
      'The caller chooses the address. No other product here also updates a DHCP server.',
    line: (n) => `virsh -c qemu:///system net-update bench add ip-dhcp-host ${quoted(host(n))} --live --config`,
    success: /^Updated network bench/gm,
    bash: (script) => chroot.run(`./bash --norc -c ${quoted(script)}`),
    server: { pid: pid ?? 0, cpu: () => cpuOfFamily(chroot.pid) },
    empty: async () => {
      await libvirtd.virsh('net-destroy bench');
      await start(0);
    },
    stop: () => chroot.stop(),
  };
}

function host(n: number): string {
  return `<host mac="${macOf(n)}" ip="${addressOf(n)}"/>`;
}

/** The range keeps DHCP on without any host. Otherwise, libvirt would restart dnsmasq for the first one. */
function network(held: number): string {
  const hosts = Array.from({ length: held }, (_, n) => host(n)).join('\n');
  const dhcp = `<dhcp><range start="10.1.255.1" end="10.1.255.254"/>${hosts}</dhcp>`;
  return networkXml(1, 'bench', `<ip address="10.1.0.1" prefix="16">${dhcp}</ip>`);
}
