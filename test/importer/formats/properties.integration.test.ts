import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { stringify } from 'csv-stringify/sync';
import * as fc from 'fast-check';
import { openImportFile } from '../../../src/cli/exchange/open-file.ts';
import { choicesOf } from '../../../src/cli/exchange/read-flags.ts';
import { readFiles } from '../../../src/cli/observe/files.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { readPlan } from '../../../src/cli/input/plan-file.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { headingCounter } from '../../../src/importer/formats/columns.ts';
import { readCsv } from '../../../src/importer/formats/csv.ts';
import { decode } from '../../../src/base/input/decode.ts';
import { textFormatOf } from '../../../src/importer/formats/format.ts';
import { readStaticHosts } from '../../../src/importer/formats/hosts/read.ts';
import { CONFIGURATIONS, SAVED } from './samples.ts';
import { workbookOf } from './workbook.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-input-'));
const file = join(dir, 'file');
after(() => rmSync(dir, { recursive: true }));

const saved = fc.constantFrom(...Object.values(SAVED));
const hosts = fc
  .uniqueArray(fc.tuple(fc.integer({ min: 1, max: 254 }), fc.stringMatching(/^h[a-z0-9-]{0,10}[a-z0-9]$/)), {
    minLength: 1,
    selector: ([octet]) => octet,
  })
  .map((all) =>
    all.map(([octet, name]) => ({
      ip: `10.7.0.${octet}`,
      mac: `52:54:00:00:07:${octet.toString(16).padStart(2, '0')}`,
      name,
    })),
  );
type Host = { ip: string; mac: string; name: string };
const lines = (write: (host: Host) => string) => (all: Host[]) => `${all.map(write).join('\n')}\n`;

describe('what is written reads back equal', () => {
  it('readCsv returns the cells of a random table unchanged, with any separator, encoding, and title line', async () => {
    const unit = fc.constantFrom('a', 'ü', ' ', ',', ';', '\t', '|', '"', "'", '\n', '#');
    const cell = fc.string({ unit }).map((text) => text.trim());
    const rows = fc.array(fc.tuple(fc.constant('x'), cell, cell));
    const count = headingCounter({ ip: [], a: [], b: [] }, ['ip'], []);
    const title = fc.constantFrom('', 'Lab; east, 2\n\n');
    await fc.assert(
      fc.property(rows, fc.constantFrom(',', ';', '\t', '|'), title, saved, (all, delimiter, above, save) => {
        // A cell that begins with a quote and has a line break cannot be told from a stray quote.
        fc.pre(all.flat().every((text) => !/^"[^"\n]*\n/.test(text)));
        const text = decode(save(above + stringify([['IP', 'A', 'B'], ...all], { delimiter })), 'f');
        assert.deepEqual(
          [...readCsv(text, 'f', count).rows].map(({ cells }) => cells),
          all,
        );
      }),
      { numRuns: 300 },
    );
  });

  const configurations: Record<string, (all: Host[]) => string> = {
    dnsmasq: lines(({ ip, mac, name }) => `dhcp-host=${mac},${name},${ip}`),
    dhcpd: lines(({ ip, mac, name }) => `host ${name} { hardware ethernet ${mac}; fixed-address ${ip}; }`),
    libvirt: (all) =>
      `<network><ip address='10.7.0.1'><dhcp>${lines(({ ip, mac, name }) => `<host mac='${mac}' name='${name}' ip='${ip}'/>`)(all)}</dhcp></ip></network>`,
    kea: (all) =>
      `{"Dhcp4":{"reservations":[${lines(({ ip, mac, name }) => `{"hw-address":"${mac}","hostname":"${name}","ip-address":"${ip}"},`)(all)}]}}`,
    hosts: lines(({ ip, name }) => `${ip}\t${name}`),
  };
  for (const [format, write] of Object.entries(configurations)) {
    it(`random static hosts written in the ${format} format are read back with the same address, MAC, and name`, async () => {
      await fc.assert(
        fc.property(hosts, saved, (all, save) => {
          const text = decode(save(write(all)), 'f');
          const found = readStaticHosts(textFormatOf(text), text, 'f')?.hosts;
          assert.deepEqual(
            found?.map(({ line, ip, mac, name }) => [line, ip, mac, name]),
            all.map(({ ip, mac, name }, index) => [index + 1, ip, format === 'hosts' ? undefined : mac, name]),
          );
        }),
      );
    });
  }

  const octal = (text: string) =>
    [...Buffer.from(text)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  const leases: Record<string, (all: Host[]) => string> = {
    dnsmasq: lines(({ ip, mac, name }) => `4000000000 ${mac} ${ip} ${name} *`),
    dhcpd: lines(({ ip, mac, name }) => `lease ${ip} { hardware ethernet ${mac}; client-hostname "${octal(name)}"; }`),
    Kea: (all) =>
      `address,hwaddr,expire,hostname\n${lines(({ ip, mac, name }) => `${ip},${mac},4000000000,${name}`)(all)}`,
    libvirt: (all) =>
      JSON.stringify(
        all.map(({ ip, mac, name }) => ({ 'ip-address': ip, 'mac-address': mac, hostname: name, 'expiry-time': 0 })),
      ),
  };
  for (const [server, write] of Object.entries(leases)) {
    it(`random DHCP leases written in the lease file format of ${server} are read back unchanged`, async () => {
      await fc.assert(
        fc.property(hosts, saved, async (all, save) => {
          writeFileSync(file, save(write(all)));
          assert.deepEqual(
            (await readFiles([file], 0)).resources,
            all.map(({ ip, mac, name }) => ({ kind: 'address', id: ip, ip, source: 'lease', mac, hostname: name })),
          );
        }),
        { numRuns: 50 },
      );
    });
  }
});

describe('a damaged file gives a result or a coded error', () => {
  const real = (name: string) => readFileSync(new URL(`../../cli/observe/leases/${name}`, import.meta.url));
  const samples = {
    ...CONFIGURATIONS,
    ...Object.fromEntries(
      ['dnsmasq.leases', 'dhcpd.leases', 'dhcpd6.leases', 'kea-leases4.csv'].map((name) => [name, real(name)]),
    ),
    sheet:
      'Lab 10.7.0.0/24\nIP Address;Mask;MAC;Expires;VRF;Notes\n10.7.0.10-12;/24;5254.0000.070a;30.06.2031 0:00;a b;"x\ny"\n',
    prefixes: 'Prefix,Status,VLAN,Pools\n10.7.0.0/16,Active,a (7),[]\n10.7.0.0/24,Reserved,,\n',
    json: '{"networks":[{"id":"n","cidr":"10.7.0.0/24"}],"allocations":[{"network":"n","expires_at":1900000000000}]}',
    plan: 'supernet: 10.7.0.0/16\nrequirements:\n  - &a { name: 1, tags: [x] }\n  - <<: *a\n    description: |\n      y\n',
    workbook: workbookOf({
      Lab: [
        ['IP', 'Expires'],
        ['10.7.0.10', new Date(2e12)],
      ],
    }),
  };
  const insertion = fc.oneof(
    fc.constantFrom(...'"\'{}[]<>;,:/\\#*&=-\n\t 0', '99999999', 'null', '__proto__').map((text) => Buffer.from(text)),
    fc.uint8Array({ maxLength: 3 }),
  );
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(6), insertion), { minLength: 1, maxLength: 4 });
  const choices = choicesOf(new Input({}, []));
  const readers = [
    () => openImportFile({ file, purpose: 'import', choices, warn: () => undefined }),
    () => readFiles([file], 0),
    () => Promise.resolve(file).then(readPlan),
  ];
  for (const [name, sample] of Object.entries(samples)) {
    it(`reading a randomly damaged input file either succeeds or fails with one of ippool's own errors: ${name}`, async () => {
      await fc.assert(
        fc.property(edits, async (all) => {
          const damaged = all.reduce((bytes, [position, removed, inserted]) => {
            const at = position % (bytes.length + 1);
            return Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)]);
          }, Buffer.from(sample));
          writeFileSync(file, damaged);
          for (const read of name === 'plan' ? readers : readers.slice(0, 2)) {
            await read().catch((error: unknown) => assert.ok(error instanceof PoolError, error as Error));
          }
        }),
        { numRuns: Number(process.env.IPPOOL_ROUNDS ?? 100) },
      );
    });
  }
});
