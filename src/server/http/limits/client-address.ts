import type { IncomingMessage } from 'node:http';
import { type Address, formatAddress, parseAddress } from '../../../base/net/address.ts';
import type { Range } from '../../../base/net/range.ts';

/** A client with IPv6 has at least a /64, and may use any address of it. */
const HOST_BITS = 64n;
const MAPPED = /^::ffff:(?=[\d.]+$)/i;

/**
 * Returns the key under which a client's requests are counted: its IPv4 address, or its IPv6 /64.
 *
 * `X-Forwarded-For` is read from the end, because only entries that trusted proxies have appended are reliable. The client is the last
 * address that is not a trusted proxy.
 *
 * @param proxies addresses of trusted proxies
 */
export function clientAddress({ socket, headers }: IncomingMessage, proxies: readonly Range[]): string {
  let client = parsePeer(socket.remoteAddress ?? '');
  if (!client) return 'local'; // a Unix socket
  if (proxies.length > 0) {
    const forwarded = [headers['x-forwarded-for'] ?? []].flat().join(',').split(',');
    for (let hop = forwarded.pop(); hop !== undefined && isOneOf(client, proxies); hop = forwarded.pop()) {
      const next = parsePeer(hop.trim());
      if (!next) break;
      client = next;
    }
  }
  const { family, value } = client;
  return family === 4 ? formatAddress(4, value) : `${formatAddress(6, (value >> HOST_BITS) << HOST_BITS)}/64`;
}

/** Parses an address as a socket reports it: possibly with a zone, or as IPv4 mapped into IPv6. */
export function parsePeer(text: string): Address | undefined {
  return parseAddress(text.replace(MAPPED, '').replace(/%.*$/, ''));
}

export function isOneOf({ family, value }: Address, ranges: readonly Range[]): boolean {
  return ranges.some((range) => range.family === family && range.first <= value && value <= range.last);
}
