// Sends DISCOVERs and reads the offers. An offer changes no lease; RFC 2131, sections 2 and 3.1.
import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { sleep, waitWhile } from '../../../base/timing/retry.ts';
import { ipv4Message } from './leases.ts';
import { type OfferOptions, OPTIONS_START, PARAMETER_REQUEST, readOfferOptions } from './offer-options.ts';

export interface DhcpOffer extends Omit<OfferOptions, 'serverId'> {
  /** The address of the DHCP server. */
  readonly server: string;
  readonly offered: string;
}

const DISCOVER = 1;
const SERVER_PORT = 67;
const CLIENT_PORT = 68;
const BROADCAST = '255.255.255.255';
const ANSWER_MS = 1500;
const POLL_MS = 20;
/** A locally administered MAC that no VM has. It is always the same, so that a server sets aside at most one address for it. */
const UNKNOWN_MAC = '02:69:70:70:6f:6c';
/** How long to wait for offers from other servers after the first offer. */
const STRAGGLERS_MS = 300;

/**
 * Asks which IPv4 address DHCP offers to a MAC.
 *
 * @param socket on port 68
 * @returns undefined if there is no answer
 */
export async function discover(socket: Socket, mac: string): Promise<string | undefined> {
  return (await ask([socket], mac, 4))[0]?.offered;
}

/**
 * Finds the DHCP servers on a link that answer an unknown client, which ippool's dnsmasq never does. The request comes from this host's
 * own address and MAC, because a switch or a hosting provider may block a port on which a new MAC appears.
 *
 * @param ownIp this host's address on the link, which makes Linux send the broadcast there
 * @throws Error if port 68 cannot be opened
 */
export async function discoverServers(ownIp: string): Promise<DhcpOffer[]> {
  // The host's own DHCP client may be bound to the same port.
  const open = () => createSocket({ type: 'udp4', reuseAddr: true });
  const sender = open();
  const listener = open();
  try {
    await once(sender.bind(CLIENT_PORT, ownIp), 'listening');
    await once(listener.bind(CLIENT_PORT, BROADCAST), 'listening');
    sender.setBroadcast(true);
    // Many routers run dnsmasq, which pings an address for three seconds before it offers it.
    const offers = await ask([sender, listener], UNKNOWN_MAC, 3);
    if (offers.length > 0) await sleep(STRAGGLERS_MS);
    return [...new Map(offers.map((offer) => [offer.server, offer])).values()];
  } finally {
    sender.close();
    listener.close();
  }
}

/** Sends from the first socket until any of them gets an offer, at most `attempts` times. Later offers are added to the returned list. */
async function ask(sockets: readonly [Socket, ...Socket[]], mac: string, attempts: number): Promise<DhcpOffer[]> {
  const message = ipv4Message(DISCOVER, mac, PARAMETER_REQUEST);
  const transaction = randomBytes(4);
  message.set(transaction, 4);
  message.set([0x80], 10); // asks for a broadcast, because the reply would otherwise go to the owner of the MAC
  const offers: DhcpOffer[] = [];
  for (const socket of sockets) {
    socket.on('message', (reply, { address }) => {
      if (reply.length < OPTIONS_START || !reply.subarray(4, 8).equals(transaction)) return;
      const offered = reply.subarray(16, 20).join('.');
      const { serverId, ...settings } = readOfferOptions(reply);
      // A proxy DHCP server offers only a boot file.
      if (offered !== '0.0.0.0') offers.push({ server: serverId ?? address, offered, ...settings });
    });
  }
  for (let attempt = 0; attempt < attempts && offers.length === 0; attempt++) {
    await new Promise<void>((resolve, reject) => {
      sockets[0].send(message, SERVER_PORT, BROADCAST, (error) => (error ? reject(error) : resolve()));
    });
    await waitWhile(() => offers.length === 0, ANSWER_MS, POLL_MS);
  }
  return offers;
}
