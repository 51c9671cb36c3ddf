import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { OwnAddress } from '../../../../base/linux/own-addresses.ts';
import { type Cidr, contains } from '../../../../base/net/cidr.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import { type Neighbor, readRoom } from '../../../../base/linux/neighbors.ts';

/** The discard service; RFC 863. */
const PORT = 9;
/** The datagrams per burst. Each occupies its socket's buffer until its address is resolved, so each burst gets its own socket. */
const BURST = 20;
const PAUSE_MS = 200;

/** This host's address in a subnet, with the interfaces on which its neighbors are. */
export function attachmentTo(cidr: Cidr, own: readonly OwnAddress[], device?: string): OwnAddress | undefined {
  return own
    .filter((address) => contains(cidr, address))
    .map((address) => ({ ...address, devices: address.devices.filter((each) => each === (device ?? each)) }))
    .find(({ devices }) => devices.length > 0);
}

/**
 * Makes the kernel ask who has some addresses, by sending an empty datagram to each; sending ARP directly would need CAP_NET_RAW.
 * The answers appear in the neighbor table, even those of devices whose firewall drops the datagram.
 *
 * @param from this host's address in their subnet
 * @param neighbors the current table
 * @returns the addresses that were probed. The table has no room for the others
 */
export async function probe(
  from: OwnAddress,
  ips: readonly string[],
  neighbors: readonly Neighbor[],
): Promise<string[]> {
  const listed = new Set(neighbors.filter(({ device }) => from.devices.includes(device)).map(({ ip }) => ip));
  const added = ips.filter((ip) => !listed.has(ip)).slice(0, await readRoom(from.family, neighbors));
  const probed = [...ips.filter((ip) => listed.has(ip)), ...added];
  for (let first = 0; first < probed.length; first += BURST) {
    if (first > 0) await sleep(PAUSE_MS);
    await send(from, probed.slice(first, first + BURST));
  }
  return probed;
}

async function send(from: OwnAddress, ips: readonly string[]): Promise<void> {
  const socket = createSocket(from.family === 4 ? 'udp4' : 'udp6');
  try {
    await once(socket.bind(0, from.ip), 'listening');
    // A TTL of 1 stops the datagram at the router if a part of the subnet is routed.
    socket.setTTL(1);
    const sendTo = (ip: string) =>
      new Promise<NodeJS.ErrnoException | null>((resolve) => socket.send('', PORT, ip, resolve));
    // Other errors concern a single address, such as one without a route.
    const cause = (await Promise.all(ips.map(sendTo))).find((error) => error?.code === 'EPERM');
    if (cause) {
      throw new Error(`This host's firewall drops probes from ${from.ip}: allow outgoing UDP to port ${PORT}`, {
        cause,
      });
    }
  } finally {
    socket.close();
  }
}
