import assert from 'node:assert/strict';
import { isIPv6 } from 'node:net';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { formatIPv6, parseIPv6, words } from '../../../src/base/net/ipv6.ts';
import { sized } from '../../support/size.ts';
import { LAST, MAPPED, address, hexGroups, inUrl, spelled, mutated, arrangements } from './ipv6-texts.ts';

describe('net.parseIPv6', () => {
  const table: readonly [string, bigint][] = [
    ['::', 0n],
    ['::1', 1n],
    ['1::', 1n << 112n],
    // RFC 4291, section 2.2
    ['ABCD:EF01:2345:6789:ABCD:EF01:2345:6789', 0xabcdef0123456789abcdef0123456789n],
    ['2001:DB8:0:0:8:800:200C:417A', 0x20010db80000000000080800200c417an],
    ['2001:DB8::8:800:200C:417A', 0x20010db80000000000080800200c417an],
    ['FF01:0:0:0:0:0:0:101', 0xff010000000000000000000000000101n],
    ['FF01::101', 0xff010000000000000000000000000101n],
    ['0:0:0:0:0:0:0:1', 1n],
    ['0:0:0:0:0:0:0:0', 0n],
    ['0:0:0:0:0:0:13.1.68.3', 0x0d014403n],
    ['0:0:0:0:0:FFFF:129.144.52.38', 0xffff81903426n],
    ['::13.1.68.3', 0x0d014403n],
    ['::FFFF:129.144.52.38', 0xffff81903426n],
    // RFC 5952, section 2.1: one address in six spellings
    ['2001:db8:0:0:1:0:0:1', 0x20010db8000000000001000000000001n],
    ['2001:0db8:0:0:1:0:0:1', 0x20010db8000000000001000000000001n],
    ['2001:db8::1:0:0:1', 0x20010db8000000000001000000000001n],
    ['2001:db8::0:1:0:0:1', 0x20010db8000000000001000000000001n],
    ['2001:0db8::1:0:0:1', 0x20010db8000000000001000000000001n],
    ['2001:db8:0:0:1::1', 0x20010db8000000000001000000000001n],
    // `::` for one group only: at the start, within, at the end, before a quad
    ['::2:3:4:5:6:7:8', 0x00000002000300040005000600070008n],
    ['1:2:3::5:6:7:8', 0x00010002000300000005000600070008n],
    ['1:2:3:4:5:6:7::', 0x00010002000300040005000600070000n],
    ['1:2:3:4:5::1.2.3.4', 0x00010002000300040005000001020304n],
    ['1:2:3:4:5:6:255.255.255.255', 0x000100020003000400050006ffffffffn],
    ['ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff', LAST],
    ['FFFF:ffff:FFFF:ffff:FFFF:ffff:255.255.255.255', LAST], // 45 characters: nothing valid is longer
    ['0000:0000:0000:0000:0000:0000:8000:0000', 0x80000000n], // the sign bit of a 32 bit integer
    ['8000::', 1n << 127n],
  ];
  for (const [text, value] of table) it(`parseIPv6 reads ${text}`, () => assert.equal(parseIPv6(text), value));

  const refused = [
    ['', 'nothing'],
    [':', 'a colon'],
    [':::', 'three colons'],
    ['1:::2', 'three colons'],
    ['1::2::3', 'two gaps'],
    ['::1::', 'two gaps'],
    ['::::', 'two gaps'],
    ['1', 'one group'],
    ['1:2:3:4:5:6:7', 'seven groups'],
    ['1:2:3:4:5:6:7:8:9', 'nine groups'],
    ['1:2:3:4::5:6:7:8', 'a gap of nothing'],
    ['1:2:3:4:5:6:7:8::', 'a gap of nothing at the end'],
    ['::1:2:3:4:5:6:7:8', 'a gap of nothing at the start'],
    ['1:2:3:4:5:6::1.2.3.4', 'a gap of nothing before a quad'],
    [':1:2:3:4:5:6:7:8', 'a colon at the start'],
    ['1:2:3:4:5:6:7:8:', 'a colon at the end'],
    [':1::', 'a colon at the start'],
    ['::1:', 'a colon at the end'],
    ['::12345', 'five digits'],
    ['::00001', 'five digits'],
    ['::g', 'a letter that is no digit'],
    ['::0x1', 'a number of a program'],
    ['::-1', 'a sign'],
    ['1.2.3.4', 'IPv4'],
    ['::1.2.3', 'a quad of three'],
    ['::1.2.3.4.5', 'a quad of five'],
    ['::1.2.3.256', 'a quad beyond 255'],
    ['::1.2.3.04', 'a quad with a leading zero'],
    ['::01.2.3.4', 'a quad with a leading zero'],
    ['::a.2.3.4', 'a quad in hexadecimal'],
    ['::.1.2.3', 'a quad that starts with a dot'],
    ['::1.2.3.4:5', 'a quad that is not last'],
    ['1.2.3.4::', 'a quad that is first'],
    ['1:2:3:4:5:6:7:1.2.3.4', 'a quad in the eighth group'],
    ['1:2:3:4:5:1.2.3.4', 'a quad too early'],
    ['fe80::1%eth0', 'a zone'],
    ['fe80::1%25eth0', 'a zone of a URL'],
    ['fe80::1%', 'an empty zone'],
    ['[::1]', 'brackets'],
    ['::1/64', 'a prefix length'],
    [' ::1', 'a space before'],
    ['::1 ', 'a space behind'],
    ['::1\n', 'a newline behind'],
    ['::\0', 'NUL'],
    ['::１', 'a full-width digit'],
    ['：：1', 'full-width colons'],
    ['0000:0000:0000:0000:0000:0000:0000:0000:0000:0000', 'more than fits'],
  ] as const;
  for (const [text, why] of refused) {
    it(`parseIPv6 refuses ${why}: ${JSON.stringify(text)}`, () => assert.equal(parseIPv6(text), undefined));
  }

  it('parseIPv6 reads every spelling of an address', async () => {
    await fc.assert(
      fc.property(spelled(), ({ value, text }) => assert.equal(parseIPv6(text), value, text)),
      { numRuns: sized(1000, 10_000) },
    );
  });

  it('parseIPv6 agrees with node:net on mutated addresses', async () => {
    const numRuns = sized(1000, 30_000);
    let valid = 0;
    await fc.assert(
      fc.property(mutated(), (text) => {
        const expected = !text.includes('%') && isIPv6(text);
        assert.equal(parseIPv6(text) !== undefined, expected, JSON.stringify(text));
        if (expected) valid++;
      }),
      { numRuns },
    );
    // Mutations that made everything invalid would prove little.
    assert.ok(valid > 0.1 * numRuns && valid < 0.9 * numRuns, `${valid} of ${numRuns} were valid`);
  });

  it('parseIPv6 agrees with node:net on any text made of IPv6 characters', async () => {
    const unit = fc.constantFrom(...Array.from('0123456789abcdefABCDEF::::::::::::....%/ g'));
    await fc.assert(
      fc.property(fc.string({ unit, minLength: 1, maxLength: 24 }), (text) => {
        assert.equal(parseIPv6(text) !== undefined, !text.includes('%') && isIPv6(text), JSON.stringify(text));
      }),
      { numRuns: sized(1000, 20_000) },
    );
  });

  it('parseIPv6 agrees with node:net on every arrangement of single and double colons', () => {
    let valid = 0;
    for (const text of arrangements()) {
      assert.equal(parseIPv6(text) !== undefined, isIPv6(text), text);
      if (isIPv6(text)) valid++;
    }
    assert.ok(valid > 50, String(valid));
  });

  it('parseIPv6 gives the same value as the URL parser', async () => {
    let compared = 0;
    await fc.assert(
      fc.property(mutated(), (text) => {
        const value = parseIPv6(text);
        if (value === undefined) return;
        assert.equal(inUrl(hexGroups(value)), inUrl(text), text);
        compared++;
      }),
      { numRuns: sized(500, 5000) },
    );
    assert.ok(compared > sized(50, 500), String(compared));
  });
});

describe('net.formatIPv6', () => {
  const table: readonly [bigint, string, string][] = [
    [0n, '::', 'nothing but zeros'],
    [1n, '::1', 'zeros in front'],
    [1n << 112n, '1::', 'zeros at the end'],
    [LAST, 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff', 'no zeros'],
    [0x20010db8000000000000000000000001n, '2001:db8::1', 'RFC 5952, 4.2.1: as short as possible'],
    [0x20010db8000000000000000000020001n, '2001:db8::2:1', 'RFC 5952, 4.2.1'],
    [0x20010db8000000010001000100010001n, '2001:db8:0:1:1:1:1:1', 'RFC 5952, 4.2.2: not for one group'],
    [0x20010000000000010000000000000001n, '2001:0:0:1::1', 'RFC 5952, 4.2.3: the longest run'],
    [0x20010db8000000000001000000000001n, '2001:db8::1:0:0:1', 'RFC 5952, 4.2.3: the first of equals'],
    [0x2001000000000000aaaa000000000001n, '2001::aaaa:0:0:1', 'the first run is the longer'],
    [0x00000000000000000001000000000000n, '::1:0:0:0', 'a run at each end'],
    [0x00000000000000010000000000000000n, '0:0:0:1::', 'the longer run at the end'],
    [0x00000001000200030004000500060000n, '0:1:2:3:4:5:6:0', 'single zeros at both ends'],
    [0xaaaabbbbccccddddeeeeffffaaaabbbbn, 'aaaa:bbbb:cccc:dddd:eeee:ffff:aaaa:bbbb', 'RFC 5952, 4.3: lower case'],
    [0xffffc0000201n, '::ffff:192.0.2.1', 'RFC 5952, 5: IPv4-mapped'],
    [0xffff00000000n, '::ffff:0.0.0.0', 'the first mapped'],
    [0xffffffffffffn, '::ffff:255.255.255.255', 'the last mapped'],
    [0xfffeffffffffn, '::fffe:ffff:ffff', 'before the mapped ones'],
    [0x1000000000000n, '::1:0:0:0', 'behind the mapped ones'],
    [0xc0000201n, '::c000:201', 'IPv4-compatible, deprecated: as any other'],
    [0x0064ff9b0000000000000000c0000221n, '64:ff9b::c000:221', 'a translated one: as any other'],
  ];
  for (const [value, text, why] of table) {
    it(`formatIPv6 writes ${text} (${why})`, () => assert.equal(formatIPv6(value), text));
  }

  it('formatIPv6 writes what parseIPv6 reads', async () => {
    await fc.assert(
      fc.property(address(), (value) => {
        const text = formatIPv6(value);
        assert.ok(isIPv6(text), text);
        assert.equal(parseIPv6(text), value);
      }),
      { numRuns: sized(1000, 10_000) },
    );
  });

  it('formatIPv6 writes addresses as the URL parser does, except IPv4-mapped addresses', async () => {
    await fc.assert(
      fc.property(address(), (value) => {
        if (value >> 32n === MAPPED) return;
        const text = formatIPv6(value);
        assert.equal(`[${text}]`, inUrl(hexGroups(value)));
      }),
      { numRuns: sized(1000, 10_000) },
    );
  });
});

describe('net.words', () => {
  it('words() splits an IPv6 address into four 32-bit numbers, the most significant first', () => {
    assert.deepEqual(words(0x00000001_80000000_ffffffff_00000002n), [1, 0x80000000, 0xffffffff, 2]);
  });
});
