import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { textFormatOf } from '../../../src/importer/formats/format.ts';
import { mentionsIn } from '../../../src/importer/formats/mentions.ts';
import { passagesOfText } from '../../../src/importer/formats/whole-text.ts';
import { readStaticHosts } from '../../../src/importer/formats/hosts/read.ts';
import { formatRange } from '../../../src/base/net/range.ts';

const MAC = '52:54:00:00:07:0a';
const read = (text: string) => readStaticHosts(textFormatOf(text), text, 'f');
const hostsOf = (text: string) =>
  read(text)?.hosts.map(({ ip, name, mac }) => [ip, name, mac].filter(Boolean).join(' '));
const gatewaysOf = (text: string) => read(text)?.networks.map(({ gateway }) => gateway);

describe('an Ansible inventory', () => {
  it('names the first line of each further host with the same address', () => {
    const text = '[a]\nfir ansible_host=fd07::a\n[b]\noak ansible_host=FD07::A\n[c]\noak ansible_host=fd07::a\noak';
    assert.deepEqual(hostsOf(text), ['fd07::a fir']);
    assert.deepEqual(read(text)?.skipped, [
      { line: 4, reason: 'oak has the address fd07::a, which has its name from line 2' },
    ]);
  });

  it('reads a host in several groups once, also if some list only its address', () => {
    const text =
      '[a]\n10.7.0.10\n[b]\nfir ansible_host=10.7.0.10\n[c]\nfir ansible_host=10.7.0.10\n[d]\n10.7.0.10\nfir';
    assert.deepEqual([hostsOf(text), read(text)?.skipped], [['10.7.0.10 fir'], []]);
  });
});

describe("Kea's configuration", () => {
  const routers = (data: string, more = {}) => ({ 'option-data': [{ name: 'routers', data, ...more }] });
  const subnet = (more = {}) => ({ subnet4: [{ subnet: '10.7.0.0/24', ...more }] });
  const option = (more: object) => subnet({ 'option-data': [{ code: 3, ...more }] });

  for (const [what, Dhcp4, gateway] of [
    [
      'prefers the gateway of a shared network to the global gateway',
      { ...routers('10.7.0.9'), 'shared-networks': [{ ...routers('10.7.0.1'), ...subnet() }] },
      '10.7.0.1',
    ],
    [
      'uses the global gateway if the shared network has none',
      { ...routers('10.8.0.1, 10.7.0.1'), 'shared-networks': [subnet()] },
      '10.7.0.1',
    ],
    [
      'prefers the gateway of a subnet to the global gateway',
      { ...routers('10.7.0.9'), ...subnet(routers('10.7.0.1')) },
      '10.7.0.1',
    ],
    [
      'finds a gateway that is set on a pool',
      subnet({ pools: [{ pool: '10.7.0.8/29', ...routers('10.7.0.1') }] }),
      '10.7.0.1',
    ],
    [
      'finds a gateway that is set on a client class',
      { 'client-classes': [routers('10.7.0.1')], ...subnet() },
      '10.7.0.1',
    ],
    ['finds a routers option that is identified by its numeric code', option({ data: '10.7.0.1' }), '10.7.0.1'],
    ['reads a gateway written in hexadecimal', option({ 'csv-format': false, data: '0x0A0700010A070002' }), '10.7.0.1'],
    ['reads a gateway written as colon-separated bytes', option({ 'csv-format': false, data: 'a:7:0:1' }), '10.7.0.1'],
    ['does not mistake a vendor option for the gateway', option({ space: 'vendor-4491', data: '10.7.0.1' }), undefined],
    ['ignores a gateway outside the subnet', { ...routers('10.8.0.1'), ...subnet() }, undefined],
  ] as const) {
    it(`importing a Kea configuration ${what}`, () =>
      assert.deepEqual(gatewaysOf(JSON.stringify({ Dhcp4 })), [gateway]));
  }

  it("importing a Kea configuration accepts comments, extra commas, nonstandard numbers, and the output of Kea's control agent", () => {
    const body = '"reservations": [{ "ip-address": "10.7.0.10", "hostname": "007" }]';
    for (const text of [
      `{"Dhcp4": { "a": [.5, -.5, +1, 007, 5., 1.e3,, true, false],, ${body} }}`,
      `# a\n/* b */ /* c\n d */ // e\n/* f */{"Dhcp4" /* g */ : { ${body} }}`,
      `${'// a long comment\n'.repeat(20_000)}{"Dhcp4": { ${body} }}`,
      `[ { "arguments": { "Dhcp4": { ${body} } }, "result": 0 } ]`,
    ]) {
      assert.deepEqual(hostsOf(text), ['10.7.0.10 007']);
    }
  });
});

it('importing a dhcpd.conf finds a subnet\'s gateway whether "option routers" is set globally, on the subnet, or on a pool', () => {
  const subnet = (body = '') => `subnet 10.7.0.0 netmask 255.255.255.0 { ${body} }`;
  for (const text of [
    `option routers 10.7.0.1;\ngroup { option routers 10.8.0.1; ${subnet()} }`,
    subnet('pool { option routers 10.7.0.1; }'),
    `option routers 10.7.0.9;\n${subnet('option routers 10.7.0.1;')}`,
  ]) {
    assert.deepEqual(gatewaysOf(text), ['10.7.0.1'], text);
  }
});

it('importing a dhcpd.conf skips the definition of an option whose type is a record', () => {
  const host = 'host fir { fixed-address 10.7.0.10; }';
  for (const text of [
    `option site code 224 = { unsigned integer 16, ip-address };\n${host}`,
    `option routes code 121 = array of {\n  ip-address, # to\n  integer 8\n};\n${host}`,
    `group { OPTION lab.site CODE 1={text,array of {boolean}}; ${host} }`,
  ]) {
    assert.deepEqual(hostsOf(text), ['10.7.0.10 fir'], text);
  }
  assert.throws(() => read(`option site code 224 = { text }\n${host}`), { code: 'import_refused' });
});

it("an import of static hosts reports IP addresses that appear elsewhere in the file, such as an NTP server's, but ignores comments", () => {
  for (const text of [
    'host a { } # 10.7.0.9\noption ntp-servers 10.7.0.2;',
    'dhcp-host=fir # 10.7.0.9\naddress=/#/10.7.0.2',
    '{"Dhcp4": { /* 10.7.0.9\n*/ "boot-file-name": "http://10.7.0.2:80/a" }} // 10.7.0.8',
    '<network><!-- 10.7.0.9\n--><dns><host ip="10.7.0.2"/></dns></network>',
    '[all:vars]\nntp=10.7.0.2\n; 10.7.0.9',
  ]) {
    assert.deepEqual(
      [...passagesOfText(textFormatOf(text), text)]
        .flatMap((passage) => mentionsIn(passage.line, passage.text))
        .map(({ line, range }) => [line, formatRange(range)]),
      [[2, '10.7.0.2']],
      text,
    );
  }
});

describe('a list of hosts', () => {
  for (const [text, hosts] of [
    [`10.7.0.10,fir,${MAC},12h\noak,ignore`, [`10.7.0.10 fir ${MAC}`]],
    ['fir,10.7.0.10 # rack\nset:lab,oak,[fd00::b]', ['10.7.0.10 fir', 'fd00::b oak']],
    [`# Lab\n${MAC}\t10.7.0.10\n8:0:20:1:2:3 oak`, [`10.7.0.10 ${MAC}`]],
    [`10.7.0.10 ${MAC} fir\n10.7.0.11 255.255.255.0`, [`10.7.0.10 fir ${MAC}`, '10.7.0.11']],
    ['[web]\n10.7.0.10:2222\n10.7.0.11\nwww.example.net', ['10.7.0.10', '10.7.0.11']],
    [
      '; Lab\nfir ansible_port=22 ansible_host="10.7.0.10"\n[web]\nfir\nfd00::b x=1\n[web:vars]\nntp=10.7.0.1\n[db]\nfd00::b',
      ['10.7.0.10 fir', 'fd00::b'],
    ],
  ] as const) {
    it(`the import reader finds the expected hosts in a file that begins with ${JSON.stringify(text.slice(0, 30))}`, () =>
      assert.deepEqual(hostsOf(text), hosts));
  }

  it("import's format detection classifies a CSV table as a table even if it resembles a hosts file or an inventory", () => {
    for (const text of [
      'Gateway,10.7.0.1\nIP,Host\n10.7.0.10,fir',
      '10.7.0.10,free',
      'lab,10.7.0.0,255.255.255.0',
      '[Lab]\nIPv4\n10.7.0.10',
    ]) {
      assert.equal(textFormatOf(text), 'table', text);
    }
  });
});
