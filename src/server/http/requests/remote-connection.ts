import { isIPv6, type Socket } from 'node:net';

/** Returns the two ends of a TLS connection from another machine, and undefined for any other connection. */
export function remoteConnectionOf(socket: Socket): { readonly from: string; readonly to: string } | undefined {
  if (!('encrypted' in socket)) return undefined;
  const [from, own] = [socket.remoteAddress, socket.localAddress].map((ip) => ip?.replace(/^::ffff:(?=\d+\.)/, ''));
  // A URL cannot hold the zone of a link-local address.
  if (from === undefined || own === undefined || from === own || `${from}${own}`.includes('%')) return undefined;
  return { from, to: `https://${isIPv6(own) ? `[${own}]` : own}:${socket.localPort ?? ''}` };
}
