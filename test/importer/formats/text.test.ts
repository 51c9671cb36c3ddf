import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { headingCounter } from '../../../src/importer/formats/columns.ts';
import { readCsv } from '../../../src/importer/formats/csv.ts';
import { dateIn } from '../../../src/importer/formats/date.ts';
import { decode } from '../../../src/base/input/decode.ts';
import { textFormatOf } from '../../../src/importer/formats/format.ts';
import { readJson } from '../../../src/base/input/json.ts';
import { ROW_LIMIT } from '../../../src/base/input/limits.ts';
import { parseLooseMac, prefixLengthIn } from '../../../src/importer/formats/spelling.ts';
import { CONFIGURATIONS, SAVED } from './samples.ts';

describe('decode', () => {
  for (const [how, save] of Object.entries(SAVED)) {
    it(`the decoder of input files returns the original text of a file that was saved this way: ${how}`, () =>
      assert.equal(decode(save('a\nGröße\n'), 'f'), 'a\nGröße\n'));
  }

  for (const [bytes, message] of [
    [
      Buffer.concat([Buffer.from('ü\n'), Buffer.from('ü', 'latin1')]),
      /^f: line 2 is not valid UTF-8: save the file as UTF-8/,
    ],
    [Buffer.from('ip\r\n\r\n\xcf\xe5\xf7\xfc', 'latin1'), /line 3 is not valid UTF-8/],
    [Buffer.from('ip', 'utf16le'), /UTF-16 without a byte order mark/],
    [Buffer.from('\uFEFFab', 'utf16le').subarray(0, 5), /not valid UTF-16LE/],
    [Buffer.from('ab\0c'), /binary data/],
    [Uint8Array.of(0xd0, 0xcf, 0x11, 0xe0, 0), /save a workbook as \.xlsx/],
  ] as const) {
    it(`the decoder of input files refuses a file that is not valid text, with an error that matches ${message.source}`, () =>
      assert.throws(() => decode(bytes, 'f'), { code: 'import_refused', message }));
  }
});

describe('readCsv', () => {
  const count = headingCounter({ ip: [], note: [], network: [] }, ['ip', 'network'], []);
  const read = (text: string) => [...readCsv(text, 'f', count).rows].map(({ line, cells }) => [line, ...cells]);

  it('readCsv reports the line on which a row begins', () => {
    assert.deepEqual(read('ip,note\n10.0.0.1,one\n\n10.0.0.2,"two\nlines"\n , \n10.0.0.3\n'), [
      [2, '10.0.0.1', 'one'],
      [4, '10.0.0.2', 'two\nlines'],
      [7, '10.0.0.3'],
    ]);
  });

  for (const [what, text, row] of [
    [
      'a title line that contains a different separator',
      'Lab, floor 2, east\nip;note\n10.0.0.1;a,b',
      [3, '10.0.0.1', 'a,b'],
    ],
    ['a title line that looks like the header row', 'Network|Lab\nIP|Note\n10.0.0.1|a', [3, '10.0.0.1', 'a']],
    ['a declared separator', 'sep=;\nip;note\n10.0.0.1;a', [3, '10.0.0.1', 'a']],
    ['empty cells between tabs', 'ip\tx\tnote\n10.0.0.1\t\t a', [2, '10.0.0.1', '', 'a']],
    ['quotes inside of a cell', 'ip,note\n10.0.0.1,3.5" and 2.5" disks', [2, '10.0.0.1', '3.5" and 2.5" disks']],
    ['a blank before a quote', 'ip, note\n10.0.0.1, "a, b"', [2, '10.0.0.1', 'a, b']],
  ] as const) {
    it(`readCsv returns the expected cells for a file with ${what}`, () => assert.deepEqual(read(text), [row]));
  }

  it('readCsv reads a quoted cell that spans 20,000 lines, and reports the correct line number for the next row', () => {
    const note = 'a\n'.repeat(20_000).trim();
    assert.deepEqual(read(`ip,note\n1,"${note}"\n2,b`), [
      [2, '1', note],
      [20_002, '2', 'b'],
    ]);
  });

  for (const [text, message] of [
    ['ip,note\n10.0.0.1,"a\n10.0.0.2,b\n', /line 2 has a quote that is not closed/],
    ['ip,note\n10.0.0.1,"a\n10.0.0.2,19" rack\n', /line 2 has a quote that is not closed/],
    ['ip,note\n10.0.0.1,"a\n10.0.0.2,19"\n', /line 2 has a quote that is not closed/],
    ['ip,note\n10.0.0.1,a,b\n', /line 2 has more cells than the header/],
    [`ip\n${'x'.repeat(2 ** 21)}`, /line 2 is longer than the limit/],
    [`ip${'\n'.repeat(ROW_LIMIT + 1)}`, /more than the limit of 2000000 lines/],
  ] as const) {
    it(`readCsv refuses the malformed CSV that begins with ${JSON.stringify(text.slice(0, 40))}`, () =>
      assert.throws(() => read(text), { code: 'import_refused', message }));
  }
});

describe('formatOf', () => {
  for (const [format, text] of [
    ...Object.entries(CONFIGURATIONS),
    ['dnsmasq', '52:54:00:00:07:0a,10.7.0.10,fir\n'],
    ['hosts', '# Lab\n::1 localhost\n10.7.0.10\tfir\n'],
    ['json', ' [\n{"ip":"10.7.0.10"}]'],
    ['table', '[Lab]\nip\n10.7.0.10\n'],
    ['table', '10.7.0.0 in the lab\nip\n10.7.0.10\n'],
    ['table', 'host name;ip\nfir;10.7.0.10\n'],
    ['table', '2031 addresses\nip\n10.7.0.10\n'],
  ] as const) {
    it(`an import file that begins with ${JSON.stringify(text.slice(0, 20))} is detected as the ${format} format`, () =>
      assert.equal(textFormatOf(text), format));
  }
});

describe('dateIn', () => {
  it('an import file may write dates in unambiguous formats such as 30.06.2031, 6/30/2031, or June 30, 2031', () => {
    const texts = ['2031/6/30', '30.06.2031', '30.6.31', '6/30/2031', '30-06-2031', '30-Jun-31', 'June 30, 2031'];
    for (const text of [...texts, '2031-06-30 00:00:00']) assert.equal(dateIn(text, {}), '2031-06-30', text);
    assert.equal(dateIn('6/30/2031 1:05 PM +0200', {}), '2031-06-30T13:05:00+02:00');
    assert.equal(dateIn('2031-06-30T12:00:00.250Z', {}), '2031-06-30T12:00:00.250Z');
  });

  it("import asks for --date-order if a date's day and month are ambiguous, and for --utc-offset if a time has no zone", () => {
    assert.match(JSON.stringify(dateIn('03/04/2031', {})), /2031-04-03 or 2031-03-04.*--date-order/);
    assert.equal(dateIn('03/04/2031', { order: 'mdy' }), '2031-03-04');
    assert.match(JSON.stringify(dateIn('2031-03-04 12:00', {})), /--utc-offset/);
    assert.equal(dateIn('2031-03-04 12:00', { offset: '-05:00' }), '2031-03-04T12:00:00-05:00');
  });

  it('import passes an invalid date on unchanged, so that the service can refuse it', () => {
    for (const text of ['soon', '31.02.2031', '48029']) assert.equal(dateIn(text, {}), text);
  });
});

it('parseLooseMac accepts a MAC written with dashes, dots, spaces, or no leading zeros, and rejects a malformed MAC', () => {
  for (const text of ['52-54-00-AB-0D-01', '5254.00ab.0d01', '525400-ab0d01', '52 54 00 ab 0d 01', '52:54:0:ab:d:1']) {
    assert.equal(parseLooseMac(text), '52:54:00:ab:0d:01', text);
  }
  for (const text of ['52:54:00:ab:0d', '5254:0:ab0d01', '5.25E+11', '']) {
    assert.equal(parseLooseMac(text), undefined, text);
  }
});

it('a prefix length in an import file may be written as 24, /24, or a netmask, and invalid values are rejected', () => {
  const texts = ['24', '/24', '255.255.255.000', '255.0.255.0', '0.0.0.255', '129'];
  assert.deepEqual(texts.map(prefixLengthIn), [24, 24, 24, undefined, undefined, undefined]);
});

it('the JSON file reader refuses deeply nested JSON, and does not count brackets inside a string as nesting', () => {
  assert.throws(() => readJson('['.repeat(100_000), 'f'), { code: 'usage', message: /nested deeper/ });
  assert.equal(readJson(`"\\"${'['.repeat(100)}"`, 'f'), `"${'['.repeat(100)}`);
});
