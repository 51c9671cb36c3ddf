import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseIPv4 } from '../../../src/base/net/ipv4.ts';
import { parseIPv6 } from '../../../src/base/net/ipv6.ts';
import { deriveMac, firstAttemptIn, parseMac } from '../../../src/base/net/mac.ts';
import { sized } from '../../support/size.ts';

describe('net.parseMac', () => {
  const table: readonly [string, string][] = [
    ['52:54:00:AB:cd:01', '52:54:00:ab:cd:01'],
    ['52-54-00-ab-cd-01', '52:54:00:ab:cd:01'],
    ['52-54-00-AB-CD-01', '52:54:00:ab:cd:01'],
    ['5254.00ab.cd01', '52:54:00:ab:cd:01'],
    ['5254.00AB.CD01', '52:54:00:ab:cd:01'],
    ['525400abcd01', '52:54:00:ab:cd:01'],
    ['525400ABCD01', '52:54:00:ab:cd:01'],
    ['00:00:00:00:00:01', '00:00:00:00:00:01'],
    ['00:01:00:00:00:00', '00:01:00:00:00:00'],
    ['fe:ff:ff:ff:ff:ff', 'fe:ff:ff:ff:ff:ff'],
    ['020000000000', '02:00:00:00:00:00'], // digits only, yet no number
  ];
  for (const [text, mac] of table) it(`parseMac reads ${text}`, () => assert.equal(parseMac(text), mac));

  const refused = [
    ['', 'nothing'],
    ['52:54:00-ab-cd-01', 'mixed separators'],
    ['52-54-00-ab-cd:01', 'mixed separators'],
    ['5254:00ab:cd01', 'colons in threes'],
    ['5254.00ab-cd01', 'mixed separators'],
    ['525400.abcd01', 'one dot'],
    ['525400ab.cd01', 'a missing dot'],
    ['5254.00abcd01', 'a missing dot'],
    ['52.54.00.ab.cd.01', 'dots in sixes'],
    ['5254:00:ab:cd:01', 'a missing colon'],
    ['525400:abcd01', 'one colon'],
    ['52:54:00:ab:cd', 'five octets'],
    ['52:54:00:ab:cd:01:02', 'seven octets'],
    ['52:54:00:ff:fe:ab:cd:01', 'EUI-64'],
    ['525400abcd0', 'eleven digits'],
    ['525400abcd012', 'thirteen digits'],
    ['52:54:0:ab:cd:01', 'an octet of one digit'],
    ['52:54:00:ab:cd:1', 'a last octet of one digit'],
    ['52:54:000:ab:cd:1', 'an octet of three digits'],
    ['52:54:00:ab:cd:0g', 'a letter that is no digit'],
    ['52::00:ab:cd:01', 'an empty octet'],
    ['52:54:00:ab:cd:01:', 'a colon behind'],
    [':52:54:00:ab:cd:01', 'a colon before'],
    ['52:54:00:ab:cd:01\n', 'a newline behind'],
    [' 52:54:00:ab:cd:01', 'a space before'],
    ['0x525400abcd01', 'a number of a program'],
    ['52:54:00:ab:cd:0１', 'a full-width digit'],
    ['00:00:00:00:00:00', 'all zeros'],
    ['0000.0000.0000', 'all zeros'],
    ['ff:ff:ff:ff:ff:ff', 'broadcast'],
    ['01:00:5e:00:00:01', 'IPv4 multicast'],
    ['33-33-00-00-00-01', 'IPv6 multicast'],
    ['0180.c200.0000', 'a group of a switch'],
    ['53:54:00:ab:cd:01', 'a locally administered group'],
  ] as const;
  for (const [text, why] of refused) {
    it(`parseMac refuses ${why}: ${JSON.stringify(text)}`, () => assert.equal(parseMac(text), undefined));
  }

  it('parseMac normalizes all spellings of a MAC to one text, and is idempotent', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 6, maxLength: 6 }), fc.boolean(), (octets, upper) => {
        const hex = Array.from(octets, (octet) => octet.toString(16).padStart(2, '0'));
        const unicast = octets[0]! % 2 === 0 && octets.some((octet) => octet !== 0);
        const expected = unicast ? hex.join(':') : undefined;
        const dotted = hex.join('').match(/..../g)!.join('.');
        for (const text of [hex.join(':'), hex.join('-'), dotted, hex.join('')]) {
          assert.equal(parseMac(upper ? text.toUpperCase() : text), expected, text);
        }
      }),
      { numRuns: sized(200, 2000) },
    );
  });
});

describe('net.firstAttemptIn', () => {
  // Written down: another release must derive the same.
  for (const [vrf, attempt] of [
    ['default', 0],
    ['blue', 1_098_775_271],
    ['green', 9_369_183],
  ] as const) {
    it(`the seed for deriving MACs from IPs in the VRF ${vrf} is always ${attempt}, so that MACs stay the same across versions`, () => {
      assert.equal(firstAttemptIn(vrf), attempt);
    });
  }

  it('the same address in 5,000 VRFs gets 5,000 different derived MACs', () => {
    const macs = new Set(
      ['default', ...Array.from({ length: 5000 }, (_, i) => `tenant-${i}`)].map((vrf) =>
        deriveMac(4, 1n, firstAttemptIn(vrf)),
      ),
    );
    assert.equal(macs.size, 5001);
  });
});

describe('net.macOf', () => {
  const v4 = fc.bigInt({ min: 0n, max: 0xffffffffn });
  const v6 = fc.bigInt({ min: 0n, max: (1n << 128n) - 1n });
  const attempt = fc.oneof(fc.constantFrom(0, 1, 2, 255, 256, 0xffffffff), fc.nat(0xffffffff));
  const asked = fc.oneof(
    fc.tuple(fc.constant(4 as const), v4, attempt),
    fc.tuple(fc.constant(6 as const), v6, attempt),
  );

  // Written down: another release must derive the same, or two releases give one MAC to two NICs.
  const table: readonly [string, number, string][] = [
    ['10.0.0.1', 0, '02:69:0a:00:00:01'],
    ['0.0.0.0', 0, '02:69:00:00:00:00'],
    ['255.255.255.255', 0, '02:69:ff:ff:ff:ff'],
    ['192.168.1.200', 0, '02:69:c0:a8:01:c8'],
    ['10.0.0.1', 1, 'a2:b2:b1:d7:bf:8b'],
    ['10.0.0.1', 2, 'a2:b2:b1:d7:bf:8c'],
    ['2001:db8::1', 0, 'f2:85:13:92:65:47'],
    ['2001:db8::1', 1, 'f2:85:13:92:65:48'],
    ['2001:db8::2', 0, 'e2:3f:a4:d3:99:35'],
    ['::a00:1', 1, 'e2:68:17:8d:4b:e9'],
  ];
  for (const [text, attempt, mac] of table) {
    it(`deriveMac returns ${mac} for the IP ${text} with the retry counter at ${attempt}`, () => {
      const quad = parseIPv4(text);
      assert.equal(
        quad === undefined ? deriveMac(6, parseIPv6(text)!, attempt) : deriveMac(4, BigInt(quad), attempt),
        mac,
      );
    });
  }

  it('a MAC derived from an IP is a locally administered unicast address whose first octet ends in 2', async () => {
    await fc.assert(
      fc.property(asked, ([family, address, attempt]) => {
        const mac = deriveMac(family, address, attempt);
        assert.match(mac, /^[0-9a-f]2:/);
        assert.equal(parseMac(mac), mac);
      }),
      { numRuns: sized(500, 5000) },
    );
  });

  it('a MAC derived from an IP address begins with 02:69 only for IPv4, and only if it is not a retry after a collision', async () => {
    await fc.assert(
      fc.property(asked, ([family, address, attempt]) => {
        const mac = deriveMac(family, address, attempt);
        if (family === 4 && attempt === 0) assert.ok(mac.startsWith('02:69:'), mac);
        else assert.match(mac, /^[89a-f]2:/);
      }),
      { numRuns: sized(500, 5000) },
    );
  });

  it('each further attempt to derive a MAC from the same IP gives a different MAC', async () => {
    await fc.assert(
      fc.property(asked, attempt, ([family, address, first], second) => {
        if (first === second) return;
        assert.notEqual(deriveMac(family, address, first), deriveMac(family, address, second));
      }),
      { numRuns: sized(500, 5000) },
    );
  });

  it('the addresses of an IPv6 network get different derived MACs', () => {
    const network = 0x20010db8_00010002_00030004_00000000n;
    const given = new Set<string>();
    for (let host = 0n; host < 50_000n; host++) given.add(deriveMac(6, network + host, 0));
    assert.equal(given.size, 50_000);
  });

  it('the first addresses of many IPv6 networks get different derived MACs', () => {
    const given = new Set<string>();
    for (let network = 0n; network < 50_000n; network++) {
      given.add(deriveMac(6, (0xfd00n << 112n) | (network << 64n) | 1n, 0));
    }
    assert.equal(given.size, 50_000);
  });

  it('MACs derived from IPv6 addresses are spread evenly over the eight first octets from 82 to f2', () => {
    const seen = new Map<string, number>();
    for (let host = 0n; host < 8000n; host++) {
      const first = deriveMac(6, (0x20010db8n << 96n) | host, 0).slice(0, 2);
      seen.set(first, (seen.get(first) ?? 0) + 1);
    }
    assert.deepEqual([...seen.keys()].sort(), ['82', '92', 'a2', 'b2', 'c2', 'd2', 'e2', 'f2']);
    for (const [first, count] of seen) assert.ok(count > 800 && count < 1200, `${first}: ${count} of 8000`);
  });
});
