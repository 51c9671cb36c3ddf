// Finds a program that would keep the dnsmasq of a plain bridge from starting.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, isIPv6 } from 'node:net';
import { parseCidr } from '../../base/net/cidr.ts';
import { dnsmasqUnit, isDnsmasqRunning } from './dnsmasq.ts';
import { readTextIfExists } from './files.ts';
import { readHostInterfaces } from '../../base/linux/links.ts';
import type { Programs } from './programs.ts';
import { bindingOf, type SetupSegment } from './record.ts';
import { hasSystemd } from './systemd.ts';

interface Port {
  readonly service: 'DNS' | 'DHCP' | 'DHCPv6';
  readonly protocol: 'tcp' | 'udp';
  readonly address: string;
  readonly number: number;
}

const WILDCARDS: readonly string[] = ['0.0.0.0', '::', '*'];

/** @returns the cause and the remedy; undefined if the ports are free, or if setup has no dnsmasq to start */
export async function findPortConflict(segment: SetupSegment, programs: Programs): Promise<string | undefined> {
  const { bridge, libvirt_network, networks } = segment;
  if (libvirt_network !== undefined || !hasSystemd() || isDnsmasqRunning(bindingOf(segment))) return undefined;
  // Our own dnsmasq has the ports, but has lost its pid file. Setup restarts it.
  if (await dnsmasqUnit(bridge, programs).isActive()) return undefined;

  const { addresses = [] } = (await readHostInterfaces(programs)).find(({ name }) => name === bridge) ?? {};
  const ports = [
    ...addresses.map(({ ip }): Port => ({ service: 'DNS', protocol: 'tcp', address: ip, number: 53 })),
    ...networks.map(({ cidr }): Port =>
      parseCidr(cidr)?.family === 4
        ? { service: 'DHCP', protocol: 'udp', address: '0.0.0.0', number: 67 }
        : { service: 'DHCPv6', protocol: 'udp', address: '::', number: 547 },
    ),
  ];

  for (const port of ports) {
    const holder = await holderOf(port, bridge, programs);
    if (!holder || !(await isInUse(port))) continue;

    const unit = /\/([^/\s]+\.service)$/m.exec(readTextIfExists(`/proc/${holder.pid}/cgroup`) ?? '')?.[1];
    const limit =
      holder.name === 'dnsmasq'
        ? `add bind-dynamic and except-interface=${bridge} to its configuration`
        : 'make it listen only on other interfaces';
    return (
      `${holder.name} (PID ${holder.pid}${unit === undefined ? '' : `, ${unit}`}) has port ${port.number} (${port.service}) on ${bridge}, ` +
      `so ippool's dnsmasq cannot start. Stop and disable that program, or ${limit} and restart it`
    );
  }
  return undefined;
}

/** Finds a process that listens on the port, ignoring sockets that are bound to another address or interface. */
async function holderOf({ protocol, address, number }: Port, bridge: string, programs: Programs) {
  const flags = ['--listening', `--${protocol}`, '--numeric', '--processes'];
  const { stdout } = await programs.attempt('ss', ...flags, `sport = :${number}`);
  const sockets = stdout.matchAll(/ \[?([\da-f.:*]+)\]?(?:%(\S+))?:\d+ .*?\(\("(.*?)",pid=(\d+)/g);
  for (const [, ip = '', device = bridge, name = '', pid = ''] of sockets) {
    if (device === bridge && (ip === address || WILDCARDS.includes(ip))) return { name, pid };
  }
  return undefined;
}

/** Tests a port by binding it. Only this shows whether the other socket allows sharing the port, as dnsmasqs with `bind-dynamic` do. */
async function isInUse({ protocol, address, number }: Port): Promise<boolean> {
  const socket =
    protocol === 'tcp'
      ? createServer().listen(number, address)
      : createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4', reuseAddr: true }).bind(number, address);
  try {
    await once(socket, 'listening');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
  } finally {
    socket.close();
  }
}
