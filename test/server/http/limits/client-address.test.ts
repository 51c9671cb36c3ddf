import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import { clientAddress } from '../../../../src/server/http/limits/client-address.ts';
import { parseRange, type Range } from '../../../../src/base/net/range.ts';

const PROXIES = ['10.0.0.1', '10.1.0.0/16', 'fd00::/64'].map((text) => parseRange(text) as Range);

const ROWS: readonly [what: string, remote: string | undefined, forwarded: string | undefined, client: string][] = [
  ['the address of the connection', '192.0.2.7', undefined, '192.0.2.7'],
  ['IPv4 for an IPv4 client of a dual-stack socket', '::ffff:192.0.2.7', undefined, '192.0.2.7'],
  ['the /64 prefix of an IPv6 client', '2001:db8:1:2:3:4:5:6', undefined, '2001:db8:1:2::/64'],
  ['fe80::/64 for a link-local client', 'fe80::1%eth0', undefined, 'fe80::/64'],
  ['shared by all clients of a Unix socket', undefined, '192.0.2.7', 'local'],
  ['never what an untrusted client claims', '192.0.2.7', '198.51.100.1', '192.0.2.7'],
  ['what a trusted proxy says', '10.0.0.1', '198.51.100.1', '198.51.100.1'],
  ['the last entry in the header from a trusted proxy', '10.0.0.1', '1.1.1.1, 198.51.100.1', '198.51.100.1'],
  ['the hop before a second trusted proxy', '10.0.0.1', '1.1.1.1, 198.51.100.1,10.1.2.3', '198.51.100.1'],
  ['the proxy if it sends no header', '10.0.0.1', undefined, '10.0.0.1'],
  ['the proxy if its header is malformed', '10.0.0.1', '198.51.100.1, x', '10.0.0.1'],
  ['the forwarded /64 for an IPv6 client behind an IPv6 proxy', 'fd00::5', '2001:db8::1', '2001:db8::/64'],
];

describe('clientAddress', () => {
  for (const [what, remoteAddress, forwarded, client] of ROWS) {
    it(`when the server identifies a caller from its connection and X-Forwarded-For, the client address is ${what}`, () => {
      const request = { socket: { remoteAddress }, headers: { 'x-forwarded-for': forwarded } };
      assert.equal(clientAddress(request as unknown as IncomingMessage, PROXIES), client);
    });
  }
});
