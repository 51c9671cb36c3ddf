import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:dgram';
import { waitWhile } from '../retry.ts';
import { ipv4Message } from './leases.ts';

const DISCOVER = 1;
const ATTEMPTS = 4;
const ANSWER_MS = 1500;
const POLL_MS = 20;

/**
 * Asks which IPv4 address DHCP offers to a MAC. An offer changes no lease; RFC 2131, sections 2 and 3.1.
 *
 * @param socket on port 68
 * @returns undefined if there is no answer
 */
export async function discover(socket: Socket, mac: string): Promise<string | undefined> {
  const [message, transaction] = [ipv4Message(DISCOVER, mac), randomBytes(4)];
  message.set(transaction, 4);
  message.set([0x80], 10); // asks for a broadcast, because the reply would otherwise go to the owner of the MAC
  let offered: string | undefined;
  socket.on('message', (reply) => {
    if (reply.subarray(4, 8).equals(transaction)) offered = reply.subarray(16, 20).join('.');
  });
  for (let attempt = 0; attempt < ATTEMPTS && offered === undefined; attempt++) {
    socket.send(message, 67, '255.255.255.255');
    await waitWhile(() => offered === undefined, ANSWER_MS, POLL_MS);
  }
  return offered;
}
