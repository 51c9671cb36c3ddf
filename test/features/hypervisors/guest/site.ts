import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Host, missingHost, variablesIn } from '../dnsmasq/host.ts';
import { cached } from '../../../support/programs/cache.ts';
import { missingChroot } from '../../../support/programs/chroot.ts';
import { condaPlugins, currentPlugins } from '../../../support/programs/cni.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { missingProgram } from '../../../support/programs/tools.ts';

export const DIR = '/var/lib/dhcp';
/** A machine that guests reach only through the host. */
export const FAR = { 4: '192.0.2.2', 6: 'fd00:fa::2' } as const;
export const IN_GUEST = 'nsenter --net=/run/netns/guest';
const SERVER = 'http://127.0.0.1:8080';
const DEFAULT_ROUTES = [{ dst: '0.0.0.0/0' }, { dst: '::/0' }];

export interface Nic {
  readonly name: string;
  readonly mac: string;
  readonly networks: readonly string[];
}

/** What a guest has configured. */
export interface Outcome {
  readonly addresses: readonly string[];
  /** Those that have a next hop. */
  readonly routes: readonly string[];
  readonly dns: readonly string[];
  readonly search: readonly string[];
  readonly ntp: readonly string[];
  readonly mtu: number;
}

export const missingSite = () =>
  missingHost() || missingChroot('guest') || missingProgram(condaPlugins) || missingProgram(currentPlugins);

/** A host that routes for the bridge br0, and one guest at a time, which is a network namespace with the programs of a chroot. */
export class Site {
  readonly host: Host;

  private constructor(host: Host) {
    this.host = host;
  }

  static async make(): Promise<Site> {
    const host = await Host.make();
    const dhclient = quoted(cached('dnsmasq'));
    await host.run(`ip link add br0 address 02:00:00:00:00:01 up type bridge
      echo 0 | tee /proc/sys/net/ipv6/conf/*/accept_dad; echo 1 | tee /proc/sys/net/ipv[46]/conf/all/forwarding
      ip link add idle master br0 up type veth peer name idle-peer; ip link set idle-peer up
      ip netns add far; ip link add to-far up type veth peer name eth0 netns far
      ip address add 192.0.2.1/30 dev to-far; ip address add fd00:fa::1/64 dev to-far
      nsenter --net=/run/netns/far sh -ec 'ip link set eth0 up
        ip address add ${FAR[4]}/30 dev eth0; ip route add default via 192.0.2.1
        ip address add ${FAR[6]}/64 dev eth0 nodad; ip route add default via fd00:fa::1'
      mkdir -p /run/root guest/bin guest/config; mount --bind -o ro ${quoted(cached('chroot-guest'))} /run/root
      cp -a /run/root/etc ${dhclient}/etc /run; mount --bind /run/etc /run/root/etc
      mount --bind guest /run/root/tmp; mount --rbind /dev /run/root/dev; mount -t tmpfs none /run/root/var
      cp ${dhclient}/sbin/* $(command -v busybox) ${quoted(join(import.meta.dirname, 'configure.sh'))} guest/bin
      cp ${quoted(join(import.meta.dirname, '../../../../config/cni/ippool'))} guest/bin
      chroot /run/root sh -ec '/tmp/bin/busybox --install -s /tmp/bin; /sbin/ldconfig -X'; touch /run/etc/fstab
      echo systemd-network:x:998:998::/: >> /run/etc/passwd; echo systemd-network:x:998: >> /run/etc/group
      echo 0123456789abcdef0123456789abcdef > /run/etc/machine-id`);
    return new Site(host);
  }

  /** Resolves with the warnings of the response. */
  async api(method: string, path: string, body?: object, output = '/dev/null'): Promise<string> {
    const json = body ? `--json ${quoted(JSON.stringify(body))}` : '';
    const head = await this.host
      .run(`curl -sS --fail-with-body -D - -o body -X ${method} ${json} '${SERVER}/api/v1/${path}' ||
      { cat body; false; }; cat body > ${output}`);
    return (head.match(/^Warning: .*/gm) ?? []).join('\n');
  }

  /** Replaces the guest with one that has these NICs, and has configured nothing. */
  async plug(nics: readonly Omit<Nic, 'networks'>[]): Promise<void> {
    const links = nics.map(
      ({ name, mac }) => `ip link add to-${name} master br0 up type veth peer name ${name} address ${mac} netns guest
        ${IN_GUEST} ip link set ${name} up`,
    );
    await this.host.run(`if [ -e /run/netns/guest ]; then
        for name in eth0 eth1; do ${IN_GUEST} ip link delete $name || true; done; ip netns delete guest
      fi
      ip netns add guest; ip neighbor flush dev br0; ${IN_GUEST} sh -c 'echo 0 | tee /proc/sys/net/ipv6/conf/*/accept_dad'
      ${links.join('\n')}`);
  }

  /** Lets a program configure a new guest. @param consumer `cni-VERSION`, or one that configure.sh knows */
  async boot(consumer: string, vm: string, nics: readonly Nic[]): Promise<{ outcome: Outcome; warnings: string }> {
    const cniVersion = /^cni-(.+)/.exec(consumer)?.[1];
    await this.plug(cniVersion ? [] : nics);
    const { printed, warnings } = await (cniVersion
      ? this.attach(vm, nics, cniVersion)
      : this.#configure(consumer, vm, nics));
    const valuesOf = (name: string) => {
      const words = [...printed.matchAll(new RegExp(`^${name}=(.+)`, 'gm'))].flatMap(([, line]) =>
        line!.trim().split(' '),
      );
      return [...new Set(words.map((word) => word.replace(/\.$/, '')))];
    };
    const kernel = await this.host.run(
      `${IN_GUEST} sh -c 'ip link show eth0; ip address show scope global; ip route; ip -6 route'`,
    );
    const outcome = {
      addresses: (kernel.match(/(?<=inet6? )\S+/g) ?? []).sort(),
      routes: (kernel.match(/^\S+ via \S+ dev \S+/gm) ?? []).sort(),
      dns: valuesOf('DNS'),
      search: valuesOf('DOMAINS'),
      ntp: valuesOf('NTP'),
      mtu: Number(/mtu (\d+)/.exec(kernel)?.[1]),
    };
    return { outcome, warnings };
  }

  /** The variables of the lease that udhcpc gets. */
  async lease(mac: string, flags = ''): Promise<Record<string, string>> {
    await this.plug([{ name: 'eth0', mac }]);
    this.host.install('print-lease', 'sh -c env');
    return variablesIn(
      await this.host.run(`${IN_GUEST} busybox udhcpc -i eth0 -f -q -n -t 30 ${flags} -s $PWD/bin/print-lease`),
    );
  }

  async #configure(consumer: string, vm: string, nics: readonly Nic[]) {
    const names = nics.map(({ name }) => name);
    const save = (query: string, file: string) =>
      this.api('GET', `vms/${vm}/config?${query}`, undefined, `guest/config/${file}`);
    const format = /^(?:cloud-init|netplan)/.exec(consumer)?.[0];
    let warnings = format ? await save(`format=${format}`, format) : '';
    if (consumer === 'networkd') {
      for (const name of names) warnings += await save(`format=networkd&nic=${name}`, `networkd-${name}`);
    }
    // With a read-only /sys, networkd does not wait for udev. The clients end with their PID namespace, and release nothing.
    const printed = await this.host.run(`${IN_GUEST} unshare --mount --uts --pid --fork sh -ec 'cd /run/root
      mount -t proc none proc; mount -t sysfs -o ro none sys; mount -t tmpfs none run
      exec chroot . env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin:/tmp/bin PYTHONPYCACHEPREFIX=/var/python \
        timeout 100 /tmp/bin/configure.sh ${consumer} ${names.join(' ')}'`);
    return { printed, warnings };
  }

  /** Runs the plugin `bridge` for each NIC. @param routes those of the CNI configuration */
  async attach(vm: string, nics: readonly Nic[], cniVersion: string, routes: readonly object[] = DEFAULT_ROUTES) {
    const plugins = cniVersion === '1.0.0' ? condaPlugins() : currentPlugins();
    const { folder } = this.host.machine;
    let printed = '';
    let warnings = '';
    for (const { name, networks } of nics) {
      const ipam = {
        type: 'ippool',
        server: SERVER,
        host: 'hv1',
        network: networks,
        routes,
      };
      writeFileSync(
        join(folder, 'cni.json'),
        JSON.stringify({ cniVersion, name, type: 'bridge', bridge: 'br0', ipam }),
      );
      const result = await this.host
        .run(`CNI_COMMAND=ADD CNI_CONTAINERID=${vm} CNI_IFNAME=${name} CNI_NETNS=/run/netns/guest \
        CNI_PATH=$PWD/guest/bin ${quoted(plugins)}/bridge < cni.json 2> cni.log`);
      const { nameservers = [], domain = '', search = [domain] } = JSON.parse(result).dns;
      printed += `DNS=${nameservers.join(' ')}\nDOMAINS=${search.join(' ')}\n`;
      warnings += readFileSync(join(folder, 'cni.log'), 'utf8');
    }
    return { printed, warnings };
  }
}
