import { quoted } from './machine.ts';

interface Host {
  /** Runs lines of bash as root, which must succeed, and resolves with their output. */
  run(lines: string): Promise<string>;
}

interface Options {
  /** The first three numbers of the LAN's /24, such as `10.1.0`. */
  readonly prefix: string;
  readonly bridge?: string;
  /** The addresses that the router has already leased, by MAC. */
  readonly leases?: Readonly<Record<string, string>>;
}

const LAPTOP_MAC = '3c:22:fb:00:00:55';
const FOLDER = '/run/lan';
const LOG = '/var/log/router.log';
const CLIENT = '/var/lib/lan-client';

/**
 * What a LAN has before ippool is installed: a router at .1, whose authoritative DHCP server leases .20 to .99, and a laptop with
 * the lease .55. Each device is a network namespace of one host, and is plugged into that host's bridge by the port `lan-NAME`.
 *
 * The router does not probe an address before an offer, so it is about as fast as ippool's dnsmasq. {@link routerFirst} makes it win.
 */
export class Lan {
  readonly routerIp: string;
  readonly laptopIp: string;
  readonly #host: Host;
  readonly #prefix: string;
  readonly #bridge: string;

  private constructor(host: Host, prefix: string, bridge: string) {
    this.#host = host;
    this.#prefix = prefix;
    this.#bridge = bridge;
    this.routerIp = `${prefix}.1`;
    this.laptopIp = `${prefix}.55`;
  }

  static async attach(host: Host, { prefix, bridge = 'br0', leases = {} }: Options): Promise<Lan> {
    const lan = new Lan(host, prefix, bridge);
    const lines = Object.entries({ ...leases, [LAPTOP_MAC]: lan.laptopIp }).map(([mac, ip]) => `0 ${mac} ${ip} * *`);
    const client = '#!/bin/sh\n[ "$1" != bound ] || { ip address replace $ip/$mask dev eth0; echo $ip; }';
    await host.run(`mkdir -p ${FOLDER}; echo ${quoted(lines.join('\n'))} > ${FOLDER}/leases
      echo ${quoted(client)} > ${CLIENT}; chmod +x ${CLIENT}`);
    await lan.plugIn('router', '74:83:c2:00:00:01');
    await lan.run('router', `ip address add ${lan.routerIp}/24 dev eth0`);
    await lan.startDhcp();
    await lan.plugIn('laptop', LAPTOP_MAC);
    await lan.lease('laptop');
    return lan;
  }

  /** Adds a device without an address. Its NIC is `eth0`. @param name at most 11 characters */
  async plugIn(name: string, mac: string): Promise<void> {
    await this.#host.run(`touch ${FOLDER}/${name}; unshare --net=${FOLDER}/${name} true
      ip link add lan-${name} up master ${this.#bridge} type veth peer name eth0 address ${mac} netns ${FOLDER}/${name}`);
    await this.run(name, 'ip link set lo up; ip link set eth0 up');
    await this.#host.run(`until bridge link show dev lan-${name} | grep -q forwarding; do sleep 0.1; done`);
  }

  /** Runs lines of shell on a device, such as `router` or `laptop`. */
  run(device: string, lines: string): Promise<string> {
    return this.#host.run(`nsenter --net=${FOLDER}/${device} sh -ec ${quoted(lines)}`);
  }

  /** Lets a device ask for a lease, and configures the address. @returns that address */
  async lease(device: string): Promise<string> {
    return (await this.run(device, `busybox udhcpc -q -n -f -t 30 -T 2 -i eth0 -s ${CLIENT}`)).trim();
  }

  /** Lets a client ask for a lease while the DHCP server of a hypervisor is paused, until the router has made its offer. */
  async routerFirst<T>(hypervisor: Host, ask: () => Promise<T>): Promise<T> {
    const offers = `grep -c DHCPOFFER ${LOG} || true`;
    const before = Number(await this.#host.run(offers));
    const pids = await hypervisor.run(String.raw`ss -Hlunp sport = 67 | grep -oP 'pid=\K\d+' | sort -u | xargs`);
    await hypervisor.run(`kill -STOP ${pids}`);
    const offered = this.#host.run(`until [ $(${offers}) -gt ${before} ]; do sleep 0.1; done`);
    const [result] = await Promise.all([ask(), offered.finally(() => hypervisor.run(`kill -CONT ${pids}`))]);
    return result;
  }

  /** @param flags further flags of dnsmasq, such as `--dhcp-host=52:54:00:*:*:*,ignore`. With `--no-resolv`, it also serves DNS */
  async startDhcp(...flags: string[]): Promise<void> {
    const dns = flags.includes('--no-resolv') ? [] : ['--port=0'];
    const all = [
      '--conf-file=/dev/null',
      ...dns,
      '--user=root',
      `--pid-file=${FOLDER}/pid`,
      '--dhcp-authoritative',
      '--no-ping',
      `--dhcp-range=${this.#prefix}.20,${this.#prefix}.99,12h`,
      `--dhcp-leasefile=${FOLDER}/leases`,
      `--log-facility=${LOG}`,
      ...flags,
    ];
    await this.run('router', `dnsmasq ${all.map(quoted).join(' ')}`);
  }

  async stopDhcp(): Promise<void> {
    await this.run('router', `kill $(cat ${FOLDER}/pid); while ss -Hlun sport = 67 | grep -q .; do sleep 0.1; done`);
  }

  /** The router's leases, by MAC. */
  async leases(): Promise<Record<string, string>> {
    const lines = (await this.#host.run(`cat ${FOLDER}/leases`)).trim().split('\n');
    return Object.fromEntries(lines.map((line) => line.split(' ').slice(1, 3)));
  }
}
