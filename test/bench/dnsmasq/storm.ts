import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { roundTrip } from '../../../src/features/hypervisors/dnsmasq/datagrams.ts';
import type { Site } from './site.ts';

/** Each tick adds one VM, and sends {@link QUERIES_PER_TICK} queries. */
export const TICK_MS = 40;
export const QUERIES_PER_TICK = 20;
/** The A record of the first VM; RFC 1035, section 4.1. */
const QUERY = Buffer.from('\0\0\x01\0\0\x01\0\0\0\0\0\0\x04vm16\x02vm\x04test\0\0\x01\0\x01', 'latin1');

export interface Storm {
  readonly queriesPerSecond: number;
  readonly lost: number;
  /** The longest wait for an answer. */
  readonly longestMs: number;
}

/** Adds VMs, while guests send DNS queries that they never repeat. */
export async function storm(site: Site, vms: number, addVm: () => void): Promise<Storm> {
  const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 22 });
  const sentAt = new Map<number, number>();
  let longestMs = 0;
  socket.on('message', (answer) => {
    const id = answer.readUInt16BE(0);
    longestMs = Math.max(longestMs, site.now() - sentAt.get(id)!);
    if (answer.readUInt16BE(6) === 1) sentAt.delete(id);
  });
  socket.connect(53, site.server);
  await once(socket, 'connect');
  const syncs: Promise<void>[] = [];
  const began = site.now();
  for (let id = 0; id < vms * QUERIES_PER_TICK;) {
    const tick = site.now();
    addVm();
    syncs.push(site.sync());
    for (const end = id + QUERIES_PER_TICK; id < end; id++) {
      const query = Buffer.from(QUERY);
      query.writeUInt16BE(id);
      sentAt.set(id, tick);
      socket.send(query);
    }
    while (site.now() < tick + TICK_MS) await sleep(Math.max(0, tick + TICK_MS - site.now()));
  }
  const queriesPerSecond = (1000 * vms * QUERIES_PER_TICK) / (site.now() - began);
  await Promise.all(syncs);
  await roundTrip(site.server);
  await sleep(TICK_MS);
  socket.close();
  return { queriesPerSecond, lost: sentAt.size, longestMs };
}
