import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost } from '../../../base/net/cidr.ts';
import { readIfExists } from './folder.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { type DnsmasqLease, releaseOf } from './leases.ts';

// Sends DNS queries and DHCP releases to dnsmasq. Every datagram goes to an address of this host.

/** How long to wait for an answer. dnsmasq is silent during a reload, which takes seconds with thousands of hosts. */
const ANSWER_MS = 10_000;
/** `version.bind CH TXT`, which dnsmasq answers itself; RFC 1035, section 4.1. */
const QUERY = Buffer.from('\0\x01\0\0\0\x01\0\0\0\0\0\0\x07version\x04bind\0\0\x10\0\x03', 'latin1');

/** An upper bound on the requests that fit into dnsmasq's DHCP sockets with the kernel's default buffers. */
const MAX_QUEUED = 512;
const POLL_MS = 5;

/** dnsmasq has not answered in time. It may only be busy. */
export class NoAnswer extends Error {}

/** The address of this host in a subnet; undefined if it has none. Sends nothing. */
export async function localAddressIn(cidr: Cidr): Promise<string | undefined> {
  const local = await sourceTowards(formatAddress(cidr.family, firstHost(cidr)), cidr);
  if (local !== undefined) return local;
  // After a subnet has grown downwards, the bridge has no route to its start until it gets the new netmask, so search our own addresses.
  const own = readOwnAddresses().find((address) => contains(cidr, address) && address.devices.length > 0);
  return own && sourceTowards(own.ip, cidr);
}

async function sourceTowards(ip: string, cidr: Cidr): Promise<string | undefined> {
  // Not os.networkInterfaces(), which omits a bridge that has no running guest.
  const local = await connected(ip, 9, (socket) => socket.address().address).catch(() => undefined);
  // An address outside the subnet belongs to the interface towards a router, where another DNS or DHCP server may listen.
  return local !== undefined && isIn(cidr, local) ? local : undefined;
}

/**
 * Whether this host has an IPv6 address in a subnet that is still tentative, and so unusable. Linux checks an address for duplicates only
 * when its link is up, and a bridge is down until its first guest starts.
 */
export function hasTentativeAddress(cidr: Cidr): boolean {
  const TENTATIVE = 0x40;
  const DUPLICATE = 0x08;
  // ADDRESS INDEX PREFIX-LENGTH SCOPE FLAGS NAME, with hexadecimal numbers.
  const rows = (readIfExists('/proc/net/if_inet6') ?? '').matchAll(/^(\w{32}) \w+ \w+ \w+ (\w+)/gm);
  return [...rows].some(([, address = '', flags = '']) => {
    const isWaiting = (Number.parseInt(flags, 16) & (TENTATIVE | DUPLICATE)) === TENTATIVE;
    return isWaiting && contains(cidr, { family: 6, value: BigInt(`0x${address}`) });
  });
}

/** Whether a text is an address of a subnet. */
export function isIn(cidr: Cidr, ip: string): boolean {
  const address = parseAddress(ip);
  return address !== undefined && contains(cidr, address);
}

/**
 * Sends a DNS query as a barrier. dnsmasq has one thread, and handles signals and changed files before queries, so an answer means that it
 * has handled all earlier signals and changes. dnsmasq does not promise this order; the integration test checks it.
 *
 * @returns the answer, or the error of the socket, which is ECONNREFUSED if nothing listens on that address
 * @throws NoAnswer
 */
export async function roundTrip(serverIp: string, waitMs = ANSWER_MS): Promise<Buffer | NodeJS.ErrnoException> {
  try {
    const [answer] = await connected(serverIp, 53, (socket) => {
      socket.send(QUERY);
      return once(socket, 'message', { signal: AbortSignal.timeout(waitMs) }) as Promise<[Buffer]>;
    });
    return answer;
  } catch (cause) {
    if ((cause as Error).name !== 'AbortError') return cause as NodeJS.ErrnoException;
    const remedy = 'Check that it is neither stopped nor overloaded, and that no firewall drops UDP port 53';
    throw new NoAnswer(`dnsmasq did not answer a DNS query on ${serverIp}. ${remedy}`, { cause });
  }
}

/** Waits until dnsmasq has handled all earlier signals and changes, whether or not its DNS socket is open. @throws NoAnswer */
export async function barrier(serverIp: string): Promise<void> {
  const answer = await roundTrip(serverIp);
  if (!Buffer.isBuffer(answer) && answer.code === 'ECONNREFUSED') await dhcpBarrier(serverIp);
}

/**
 * Replaces {@link roundTrip} for a dnsmasq without a DNS socket. It sends one byte to the DHCP port, and waits until dnsmasq has read and
 * discarded it. dnsmasq handles signals and changed files before DHCP requests too.
 *
 * @throws NoAnswer
 */
export async function dhcpBarrier(serverIp: string, waitMs = ANSWER_MS): Promise<void> {
  await send(serverIp, serverIp.includes(':') ? 547 : 67, Buffer.alloc(1));

  const timeout = AbortSignal.timeout(waitMs);
  while (isDhcpQueued()) {
    if (timeout.aborted) {
      const remedy = 'Check that no DHCP server on this host is stopped or overloaded';
      throw new NoAnswer(`dnsmasq refuses DNS queries on ${serverIp}, and DHCP requests stay unread. ${remedy}`);
    }
    await sleep(POLL_MS);
  }
}

/** Before version 2.88, dnsmasq forgets a name only when it reloads. @param answer from {@link roundTrip} */
export function keepsOldNames(answer: Buffer): boolean {
  return versionIn(answer) < 88;
}

/** Returns the minor version of dnsmasq, such as 90 for 2.90, or NaN if it is hidden. @param answer from {@link roundTrip} */
export function versionIn(answer: Buffer): number {
  return Number(/dnsmasq-2\.(\d+)/.exec(answer.toString('latin1'))?.[1]);
}

/**
 * Waits until dnsmasq has read the queued DHCP requests. In each turn of its loop, it reads all changed files but only one request, so a
 * steady flow of changes would overflow its socket. The wait is limited, because the queue may belong to another server.
 *
 * @throws NoAnswer
 */
export async function drainDhcp(serverIp: string): Promise<void> {
  for (let turn = 0; turn < MAX_QUEUED && isDhcpQueued(); turn++) await roundTrip(serverIp);
}

function isDhcpQueued(): boolean {
  // NUMBER: LOCAL:PORT REMOTE:PORT STATE SEND-QUEUE:RECEIVE-QUEUE, with hexadecimal numbers. The ports are 67 and 547.
  const queued = /^ *\d+: \w+:(?:0043|0223) \S+ \w+ \w+:0*[1-9A-F]/m;
  return ['udp', 'udp6'].some((name) => queued.test(readIfExists(`/proc/net/${name}`) ?? ''));
}

/** Sends a DHCP release on behalf of a lease's client. @param serverIp the address of dnsmasq in the lease's subnet */
export async function sendDhcpRelease(lease: DnsmasqLease, serverIp: string): Promise<void> {
  const { port, message } = releaseOf(lease, serverIp);
  await send(serverIp, port, message);
}

async function send(ip: string, port: number, message: Buffer): Promise<void> {
  await connected(ip, port, (socket) => {
    return new Promise<void>((resolve, reject) => socket.send(message, (error) => (error ? reject(error) : resolve())));
  });
}

async function connected<T>(ip: string, port: number, use: (socket: Socket) => T | Promise<T>): Promise<T> {
  const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4');
  try {
    socket.connect(port, ip);
    await once(socket, 'connect');
    return await use(socket);
  } finally {
    socket.close();
  }
}
