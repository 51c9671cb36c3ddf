import { join } from 'node:path';
import { cached } from '../../../../support/programs/cache.ts';
import { Chroot } from '../../../../support/programs/chroot.ts';
import { CHEAPER_STARTS } from '../../../../support/programs/hypervisor.ts';
import { copyLazyLibraries } from '../../../../support/programs/lazy-libraries.ts';
import { quoted } from '../../../../support/programs/machine.ts';

/** Debian's libvirtd with QEMU and dnsmasq, in a network namespace of its own. */
export class Libvirtd {
  readonly chroot: Chroot;
  /** With it, `virsh` is that of the chroot, and finds the temporary files. */
  readonly environment: { readonly PATH: string; readonly TMPDIR: string };
  #guests = 0;

  private constructor(chroot: Chroot) {
    this.chroot = chroot;
    copyLazyLibraries(cached('chroot-libvirt'), join(chroot.folder, 'lazy'));
    this.environment = { PATH: chroot.pathWith('virsh', 'LD_LIBRARY_PATH=/tmp/lazy'), TMPDIR: chroot.folder };
  }

  static async start(): Promise<Libvirtd> {
    const libvirtd = new Libvirtd(await Chroot.start({ name: 'libvirt', network: 'own' }));
    await libvirtd.chroot.run(String.raw`
      ip link set lo up
      for name in iptables ip6tables; do ln -s /usr/sbin/$name-legacy /run/bin/$name; done
      for name in libvirt-qemu nobody; do echo $name:x:65534:65534::/:/bin/false >> /etc/passwd; echo $name:x:65534: >> /etc/group; done
      mkdir -p /etc/libvirt /var/lib/misc
      printf 'auth_unix_ro = "none"\nauth_unix_rw = "none"\n' > /etc/libvirt/libvirtd.conf
      printf 'user = "root"\ngroup = "root"\nstdio_handler = "file"\nnamespaces = []\ncgroup_controllers = []\n' > /etc/libvirt/qemu.conf
      ${CHEAPER_STARTS}`);
    await libvirtd.chroot.spawn('libvirtd', 'libvirtd');
    await libvirtd.chroot.until('virsh --connect qemu:///system net-list');
    return libvirtd;
  }

  /** Runs commands as an administrator, in one process. @throws Error when one of them fails */
  async virsh(...commands: readonly string[]): Promise<void> {
    const output = await this.chroot.run(`virsh --connect qemu:///system ${quoted(commands.join('; '))} 2>&1 || true`);
    if (/^error:/m.test(output)) throw new Error(output);
  }

  /** Defines networks and domains, or replaces their definitions. */
  async define(...definitions: readonly string[]): Promise<void> {
    definitions.forEach((xml, at) => this.chroot.write(`${at}.xml`, xml));
    await this.virsh(...definitions.map((xml, at) => `${xml.startsWith('<network') ? 'net-' : ''}define ${at}.xml`));
  }

  /** Attaches a DHCP client to the bridge of a network, and resolves when libvirt knows its lease. */
  async lease(network: string, bridge: string, client: { mac: string; ip: string; hostname?: string }): Promise<void> {
    const guest = `guest${++this.#guests}`;
    await this.chroot.run(`
      ip link add name ${guest} address ${client.mac} type veth peer name ${guest}p
      ip link set ${guest}p master ${bridge} up
      ip link set ${guest} up`);
    const hostname = client.hostname === undefined ? '' : `-x hostname:${client.hostname}`;
    await this.chroot.until(`busybox udhcpc -q -n -f -T 1 -t 10 -s /bin/true -i ${guest} -r ${client.ip} ${hostname}`);
    await this.chroot.until(`virsh --connect qemu:///system net-dhcp-leases ${network} | busybox grep ${client.mac}`);
  }
}

/** A UUID that ends in a number. */
export function uuidOf(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;
}

export function networkXml(number: number, name: string, content: string): string {
  return `<network><name>${name}</name><uuid>${uuidOf(number)}</uuid><forward mode="open"/>
    <bridge name="virbr${number}" stp="off"/>${content}</network>`;
}

export function domainXml(number: number, name: string, devices = '', more = ''): string {
  return `<domain type="qemu"><name>${name}</name><uuid>${uuidOf(number)}</uuid>${more}<memory unit="MiB">16</memory>
    <os><type arch="x86_64">hvm</type></os><devices>${devices}</devices></domain>`;
}
