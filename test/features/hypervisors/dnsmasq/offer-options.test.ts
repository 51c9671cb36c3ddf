import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readOfferOptions } from '../../../../src/features/hypervisors/dnsmasq/offer-options.ts';

const option = (code: number, text: string) => `${String.fromCodePoint(code, text.length)}${text}`;
const read = (...options: string[]) => readOfferOptions(Buffer.from('\0'.repeat(240) + options.join(''), 'latin1'));

const DOMAINS: readonly [title: string, options: string[], domains: string[]][] = [
  ['a domain name that ends with a NUL', [option(15, 'Fritz.Box\0')], ['fritz.box']],
  ['several domains in the domain name', [option(15, 'lan home.arpa.')], ['lan', 'home.arpa']],
  ['a search list beside a domain name', [option(15, 'lan'), option(119, '\x04home\0')], ['home']],
  [
    'a compressed search list in two parts',
    [option(119, '\x03eng\x07exam'), option(119, 'ple\x03com\0\x03ops\xc0\x04')],
    ['eng.example.com', 'ops.example.com'],
  ],
  ['a pointer to itself', [option(119, '\x03lan\0\x01a\xc0\x05')], ['lan']],
  ['a name without its end', [option(119, '\x03lan\0\x09home')], ['lan']],
  ['an option that is cut off', ['\x0f\x09lan'], []],
  ["a line of dnsmasq's configuration", [option(15, 'lan\ndhcp-script=/bin/sh')], []],
  ['a comma in a label', [option(119, '\x05lan,x\0\x02ok\0')], ['ok']],
  ['an address', [option(15, '10.1.0.1')], []],
];

for (const [title, options, domains] of DOMAINS) {
  it(`only valid search domains are read from a DHCP offer with ${title}`, () => {
    assert.deepEqual(read(...options).searchDomains, domains);
  });
}

it('only whole addresses are read from a DHCP offer', () => {
  const { serverId, dnsServers } = read('\0', option(54, '\n\x01\0\x01'), option(6, '\n\x01\0\x02\n\x01\0\x03'));
  assert.deepEqual([serverId, dnsServers], ['10.1.0.1', ['10.1.0.2', '10.1.0.3']]);
  assert.deepEqual(read(option(6, '\n\x01\0')).dnsServers, []);
});
