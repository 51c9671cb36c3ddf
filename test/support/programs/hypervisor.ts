import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { LIMIT_MS } from '../limit.ts';
import { cached } from './cache.ts';
import { guestScript, KERNEL_FLAGS, vmlinux } from './guest.ts';
import { copyLazyLibraries, LIBRARY_FOLDER } from './lazy-libraries.ts';
import { Machine, missingMachine, quoted } from './machine.ts';
import { missingProgram } from './tools.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
/** Where a host has this checkout. */
export const PACKAGE = '/usr/local/lib/node_modules/ippool';
const GUEST = '/var/lib/guest';
const CHROOTS = ['chroot-libvirt', 'chroot-virtinst'];
/** The entries of the cache from which a host gets its programs. */
const PACKAGES = [...CHROOTS, 'qemu-utils', 'nftables'];
const IPTABLES = ['iptables-legacy', 'iptables-nft', 'ip6tables-legacy'].flatMap((name) =>
  ['', '-save', '-restore'].map((suffix) => name + suffix),
);
/** The programs of every host. A test about the absence of one deletes it, as in `rm /usr/sbin/nft`. */
const HOST_PROGRAMS = ['dnsmasq', 'nft', 'systemd-analyze', ...IPTABLES];
const LIBVIRT_PROGRAMS = ['libvirtd', 'qemu-img', 'virsh'];

/** A line of shell. Without it, libvirt asks QEMU for each of some 300 CPU features, which takes four fifths of a start's CPU time. */
export const CHEAPER_STARTS = `echo 'capability_filters=["cpu-unavailable-features"]' >> /etc/libvirt/qemu.conf`;

/** For `skip`: why a hypervisor cannot be made, or false. */
export function missingHypervisor(): string | false {
  return (
    missingMachine({ busybox: 'busybox-static', jq: 'jq', 'systemd-analyze': 'systemd' }) ||
    missingProgram(() => [...PACKAGES, 'guest-kernel', 'guest-vmlinux'].map(cached))
  );
}

interface Domain {
  readonly name: string;
  /** The XML of its NICs; see {@link nicXml}. */
  readonly nics: string;
  readonly uuid?: string;
  /** The path of a qcow2 image, in which libvirt can keep snapshots. */
  readonly image?: string;
}

/**
 * A host with real libvirtd, QEMU, dnsmasq, and nftables, and with ippool installed as /usr/local/bin/ippool. It has its own network,
 * processes, host name, /etc, /usr, /var/lib, and /run. `systemctl` is a stand-in that runs the real units. Its /var/log is
 * `log` in the machine's folder.
 *
 * A domain with a disk boots the guest of guest.ts. A domain without one starts QEMU and nothing else, which is much cheaper;
 * {@link lease} asks for its address.
 */
export class Hypervisor {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  /** @param programs further programs that the test needs */
  static make(hostname = 'hv1', programs: readonly string[] = []): Promise<Hypervisor> {
    const prepare = async (host: Hypervisor) => {
      await host.run(libvirtInstallation());
      await host.run(guestScript(join(host.machine.folder, 'guest')));
      await host.run(`mv guest ${GUEST}`);
      await host.startLibvirtd();
    };
    return Hypervisor.makeBare(hostname, prepare, [...LIBVIRT_PROGRAMS, ...programs]);
  }

  /** A host without libvirt. @param prepare if it fails, the host is removed */
  static async makeBare(
    hostname: string,
    prepare: (host: Hypervisor) => Promise<void>,
    programs: readonly string[] = [],
  ): Promise<Hypervisor> {
    const host = new Hypervisor(await Machine.make([...HOST_PROGRAMS, ...programs], PACKAGES));
    try {
      copyLazyLibraries(await host.#root(), join(host.machine.folder, 'lazy'));
      await host.run(installation(hostname));
      await prepare(host);
      return host;
    } catch (error) {
      await host.stop();
      throw error;
    }
  }

  /** Joins two hosts by a cable between their bridges. @param addresses of the bridges, with the prefix length */
  static async connect(
    hosts: readonly [Hypervisor, Hypervisor],
    addresses: readonly [string, string],
    bridge = 'br0',
  ): Promise<void> {
    const [first = '', second = ''] = await Promise.all(hosts.map(({ machine }) => machine.pid()));
    const cable = ['link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', second];
    execFileSync('nsenter', ['--target', first, '--net', 'ip', ...cable]);
    for (const [index, host] of hosts.entries()) {
      await host.run(`ip link add ${bridge} up address 02:00:00:00:01:0${index} type bridge; ip link set eth0 master ${bridge} up
        ip address add ${addresses[index] ?? ''} dev ${bridge}`);
    }
  }

  /** It also accepts qemu+tcp:// connections, which only a connected host can open. */
  async startLibvirtd(): Promise<void> {
    await this.machine.start('libvirtd --listen --pid-file /run/libvirtd.pid', 'libvirtd.log');
    await this.machine.until('virsh net-list');
  }

  /** Runs lines of shell, which must succeed, and resolves with their output. */
  async run(lines: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(`set -e; ${lines}`);
    if (code === 0) return stdout;
    const logs = await this.machine.run('tail -n 15 *.log');
    assert.fail(`${lines}\n${stdout}${stderr}\n${logs.stdout}`);
  }

  /** The response of the agent to `GET /status`. It starts no process, so it is cheap to poll. */
  async agentStatus() {
    const socketPath = join(await this.#root(), 'run/ippool-agent/agent.sock');
    const [response] = await once(
      get({ socketPath, path: '/status', agent: false, signal: AbortSignal.timeout(LIMIT_MS) }),
      'response',
    );
    const body = await readText(response);
    assert.equal(response.statusCode, 200, body);
    return JSON.parse(body);
  }

  /** The host's `/`, as seen from outside. */
  async #root(): Promise<string> {
    return `/proc/${await this.machine.pid()}/root`;
  }

  /** Makes `ippool` run the built checkout in a folder. Running processes stay as they are. */
  async install(folder = PACKAGE): Promise<void> {
    await this.run(`${linkTo(folder)}; ln -sf /usr/local/bin/ippool bin/ippool`);
  }

  /** Writes a file into the working directory of the commands. */
  write(name: string, text: string): void {
    writeFileSync(join(this.machine.folder, name), text);
  }

  /** Defines a domain that runs no system. */
  async define(domain: Domain): Promise<void> {
    await this.#define(domain, 16, '');
  }

  /** Defines a domain that boots the guest. */
  async defineGuest(domain: Domain): Promise<void> {
    const disk = `<disk type="file" device="cdrom"><source file="${GUEST}/initrd.cpio"/><target dev="hdc"/><readonly/></disk>`;
    const { image } = domain;
    const writable = `<disk type="file"><driver type="qcow2"/><source file="${image ?? ''}"/><target dev="vda"/></disk>`;
    const serial = `<serial type="file"><source path="/var/log/${domain.name}-console.log" append="on"/></serial>`;
    await this.#define(domain, 128, (image === undefined ? disk : writable) + serial);
  }

  async #define({ name, nics, uuid = randomUUID() }: Domain, megabytes: number, devices: string): Promise<void> {
    this.write(
      'domain.xml',
      `<domain type="qemu"><name>${name}</name><uuid>${uuid}</uuid><memory unit="MiB">${megabytes}</memory>
        <os><type arch="x86_64" machine="pc">hvm</type></os><features><acpi/></features>
        <devices>${devices}${nics}<controller type="usb" model="none"/><memballoon model="none"/></devices></domain>`,
    );
    await this.run('virsh define domain.xml');
  }

  /** Sends one DISCOVER with this MAC on a bridge, and takes the lease. @returns the variables of udhcpc; undefined without an answer */
  async lease(bridge: string, mac: string, seconds = 20, variables = '$ip'): Promise<string | undefined> {
    this.write('print-lease', `#!/bin/sh\n[ "$1" != bound ] || echo "${variables}"\n`);
    const client = `ip link set client up; busybox udhcpc -q -n -f -t 1 -T ${seconds} -i client -s ./print-lease || true`;
    const output = await this.run(`chmod +x print-lease; ip netns add client
      ip link add port type veth peer name client address ${mac} netns client; ip link set port master ${bridge} up
      ip -n client link set client up
      until bridge link show dev port | grep -q forwarding; do sleep 0.1; done
      ip netns exec client sh -c ${quoted(client)}; ip link delete port; ip netns delete client`);
    return output.trim() || undefined;
  }

  /** The addresses that a DNS server has for a name, sorted. */
  async resolve(server: string, name: string, type: 'A' | 'AAAA' = 'A'): Promise<string[]> {
    const { stdout } = await this.machine.run(`busybox nslookup -type=${type} ${quoted(name)} ${server}`);
    assert.doesNotMatch(stdout, /timed out/);
    return [...stdout.slice(stdout.indexOf('\n\n')).matchAll(/^Address: (\S+)/gm)].map(([, ip = '']) => ip).sort();
  }

  /** Waits until a guest answers a ping. */
  async ping(ip: string): Promise<void> {
    await this.machine.until(`ping -c 1 -W 2 ${ip}`);
  }

  /** Runs a line of shell in a guest, and resolves with its output. */
  inGuest(ip: string, line: string): Promise<string> {
    return this.run(`exec 3<>/dev/tcp/${ip}/23; echo ${quoted(line)} >&3; cat <&3`);
  }

  async stop(): Promise<void> {
    // These folders end with the host, so a failed test gets a copy. It is an archive, because `Machine` would replay a journal in it.
    const folders = 'etc/ippool etc/libvirt etc/pve var/lib/ippool* var/lib/private';
    await this.machine.run(`cd / && tar -cf "$HOME/state.tar" ${folders}`).catch(() => undefined);
    await this.machine.stop();
  }
}

/** A NIC in a libvirt network, or on a plain bridge. */
export function nicXml(type: 'network' | 'bridge', source: string, mac: string): string {
  return `<interface type="${type}"><source ${type}="${source}"/><mac address="${mac}"/><model type="virtio"/><rom enabled="no"/></interface>`;
}

function linkTo(folder: string): string {
  return String.raw`printf '#!/bin/sh\nexec /usr/local/lib/node ${folder}/dist/main.js "$@"\n' > /usr/local/bin/ippool`;
}

/** Lines of shell that give a machine its own system folders, and install ippool in them. */
function installation(hostname: string): string {
  return String.raw`
    hostname ${hostname}
    mv lazy/* ${LIBRARY_FOLDER}
    mkdir layers; mount -t tmpfs none layers
    for folder in /etc /var/cache; do
      mkdir -p layers$folder/{upper,work}
      mount -t overlay none -o "lowerdir=$folder,upperdir=$PWD/layers$folder/upper,workdir=$PWD/layers$folder/work" $folder
    done
    # The packages have a /lib of their own, which is a link to /usr/lib here.
    mount -t overlay none -o lowerdir=/usr/lib:${quoted(CHROOTS.map((name) => join(cached(name), 'lib')).join(':'))} /usr/lib
    for folder in /run /var/lib; do mount -t tmpfs -o mode=755 none $folder; done
    mkdir log; mount --bind log /var/log
    mount -t sysfs none /sys

    rm -rf /etc/ippool /etc/default/ippool /etc/libvirt /etc/apparmor.d /etc/systemd/system/ippool* /etc/hosts /etc/resolv.conf ${PACKAGE}
    mkdir -p /run/systemd/system /var/lib/misc ${PACKAGE}
    echo "127.0.0.1 localhost" > /etc/hosts; touch /etc/resolv.conf
    for name in iptables ip6tables; do ln -sf $name-legacy /usr/sbin/$name; done
    for name in ping nslookup; do ln -sf "$(command -v busybox)" /usr/bin/$name; done

    mount --bind ${quoted(ROOT)} ${PACKAGE}
    touch /usr/local/lib/node; mount --bind ${quoted(process.execPath)} /usr/local/lib/node
    ${linkTo(PACKAGE)}
    chmod 755 /usr/local/bin/ippool
    for name in systemctl systemd-run; do ln -s ${PACKAGE}/test/docs/systemctl.sh bin/$name; done`;
}

/** Lines of shell that configure libvirt and QEMU. */
function libvirtInstallation(): string {
  // virt-install gives a guest more memory and PCIe ports than it needs.
  const flags = `${KERNEL_FLAGS} mem=128M pcie_ports=compat`;
  const qemu = `#!/bin/sh
case "$*" in
  *-blockdev*) set -- "$@" -kernel ${quoted(vmlinux())} -initrd ${GUEST}/initrd.cpio -append '${flags}' ;;
  *-uuid*) set -- "$@" -bios /var/lib/halt.bin ;;
esac
exec /usr/libexec/qemu-system-x86_64 "$@"`;
  return String.raw`
    mkdir -p /etc/libvirt /var/lib/libvirt/images /usr/libexec
    for name in libvirt-qemu kvm; do echo $name:x:64055:64055::/:/bin/false >> /etc/passwd; echo $name:x:64055: >> /etc/group; done
    printf '%s\n' 'auth_unix_ro="none"' 'auth_unix_rw="none"' 'auth_tcp="none"' listen_tls=0 listen_tcp=1 'host_uuid="${randomUUID()}"' > /etc/libvirt/libvirtd.conf
    printf '%s\n' 'user="root"' 'group="root"' 'security_driver="none"' 'stdio_handler="file"' 'namespaces=[]' 'cgroup_controllers=[]' > /etc/libvirt/qemu.conf
    ${CHEAPER_STARTS}
    # The firmware of a domain without a disk has only the instruction HLT. SeaBIOS would keep waking up.
    head -c 64K /dev/zero | tr '\0' '\364' > /var/lib/halt.bin
    mkdir /var/lib/usbutils; touch /var/lib/usbutils/usb.ids

    # virt-install would use KVM if there is any, and under some nested hypervisors the guest then never boots.
    # While libvirt can write to /dev/kvm, it expects KVM to work, and probes QEMU again for every command.
    if [ -e /dev/kvm ]; then touch /run/no-kvm; mount --bind -o ro /run/no-kvm /dev/kvm; fi
    touch /usr/libexec/qemu-system-x86_64; mount --bind ${quoted(join(cached('chroot-libvirt'), 'usr/bin/qemu-system-x86_64'))} /usr/libexec/qemu-system-x86_64
    echo ${quoted(qemu)} > /usr/bin/qemu-system-x86_64; chmod 755 /usr/bin/qemu-system-x86_64`;
}
