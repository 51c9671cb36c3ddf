import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { type Lease, releaseOf } from './leases.ts';

// What we send to dnsmasq. Every datagram goes to an address of this host.

/** dnsmasq answers nothing during a reload, which takes seconds with thousands of hosts. */
const ANSWER_MS = 10_000;
/** `version.bind CH TXT`, which dnsmasq answers itself; RFC 1035, section 4.1. */
const QUERY = Buffer.from('\0\x01\0\0\0\x01\0\0\0\0\0\0\x07version\x04bind\0\0\x10\0\x03', 'latin1');

/** The address of this host that faces another address; undefined if there is no route. Sends nothing. */
export function localAddressFor(ip: string): Promise<string | undefined> {
  // Not os.networkInterfaces(), which omits a bridge that has no running guest.
  return connected(ip, 9, (socket) => socket.address().address).catch(() => undefined);
}

/**
 * Sends a DNS query. dnsmasq has one thread, and handles signals and changed files before queries, so an answer means that it has
 * handled those that came before. dnsmasq does not promise this order; the integration test checks it.
 *
 * @returns false if nothing listens on that address
 * @throws Error if there is no answer in time
 */
export async function roundTrip(serverIp: string): Promise<boolean> {
  try {
    await connected(serverIp, 53, (socket) => {
      socket.send(QUERY);
      return once(socket, 'message', { signal: AbortSignal.timeout(ANSWER_MS) });
    });
    return true;
  } catch (cause) {
    if ((cause as Error).name !== 'AbortError') return false;
    const remedy = 'Check that it is not stopped, and that no firewall drops UDP port 53';
    throw new Error(`dnsmasq did not answer a DNS query on ${serverIp}. ${remedy}`, { cause });
  }
}

/** Releases a lease in the name of its client. Does nothing if this host has no route to the subnet. */
export async function release(lease: Lease): Promise<void> {
  const serverIp = await localAddressFor(lease.ip);
  if (serverIp === undefined) return;
  const { port, message } = releaseOf(lease, serverIp);
  await connected(serverIp, port, (socket) => {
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
