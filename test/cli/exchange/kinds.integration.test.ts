import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { strToU8, zipSync } from 'fflate';
import { fixture } from '../../importer/formats/samples.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

const MAC = '52:54:00:00:00:01';

describe('ippool import reads', () => {
  for (const [name, held] of [
    ['04-chart-sheet.xlsx', '10.0.1.5 alder'],
    ['06-kea-fraction.json', `10.0.1.5 ${MAC}`],
    ['07-kea-comments.conf', `10.0.1.5 ${MAC}`],
    ['08-ethers.txt', `10.0.1.5 ${MAC}`],
    ['09-hostsfile-name-first.txt', `10.0.1.5 alder ${MAC}`],
    ['10-ansible-inventory.ini', '10.0.1.5'],
    ['12-cells-without-position.xlsx', '10.0.1.5 alder'],
  ] as const) {
    it(`import reads the sample file ${name}`, async (t) => {
      const site = await startSite(t);
      await site.client.networks.add({ cidr: '10.0.1.0/24' });
      await site.import(fixture(name), '--strict');
      assert.deepEqual(await site.held('hostname', 'mac'), [held]);
    });
  }

  it('import reads CSV or JSON wrapped in a Markdown code fence, and a VLAN written as 1.2E+01', async (t) => {
    const site = await startSite(t);
    await site.import('```csv\nVLAN,Subnet\n1.2E+01,10.7.0.0/24\n```\n');
    await site.import(`\`\`\`json\n${fixture('05-kea-global-router.json').toString()}\`\`\``);
    assert.deepEqual(await site.added('vlan'), ['10.20.1.0/24', '10.7.0.0/24 12']);
  });

  it('import recognizes a CSV header in a comment, such as "# vm_id,ip", instead of mistaking the file for a dnsmasq hosts file', async (t) => {
    const site = await startSite(t);
    await site.import('# Lab\n# vm_id,ip\nfir,10.6.0.5');
    await site.import('# Static addresses, do not edit\noak,10.6.0.6');
    assert.deepEqual(
      [await site.held('vm_id'), await site.held('hostname')],
      [
        ['10.6.0.5 fir', '10.6.0.6'],
        ['10.6.0.5', '10.6.0.6 oak'],
      ],
    );
  });

  it('import recognizes a CSV or TSV table even if its text resembles an inventory or a dnsmasq file', async (t) => {
    const site = await startSite(t);
    await site.import('Servers\nip\tlabels\tvm_id\n10.6.0.5\tenv=prod\tfir');
    await site.import('// vm,ip\noak,10.6.0.6');
    assert.deepEqual(await site.held('vm_id'), ['10.6.0.5 fir', '10.6.0.6 oak']);
  });

  it('import ignores spaces around option names and values in a Kea DHCP configuration', async (t) => {
    const site = await startSite(t);
    const options = [{ name: ' routers ', space: 'dhcp4 ', data: ' 10.7.0.1' }];
    await site.import(JSON.stringify({ Dhcp4: { 'option-data': options, subnet4: [{ subnet: ' 10.7.0.0/24 ' }] } }));
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1']);
  });

  it("import uses Kea's global router option as a subnet's gateway", async (t) => {
    const site = await startSite(t);
    await site.import(fixture('05-kea-global-router.json'));
    assert.deepEqual(await site.added('gateway'), ['10.20.1.0/24 10.20.1.1']);
  });
});

describe('ippool import of a workbook', () => {
  const merged = (...names: string[]) => {
    const merges = names.map((name) => `<mergeCell ref="${name}"/>`).join('');
    return (xml: string) => xml.replace('</sheetData>', `$&<mergeCells>${merges}</mergeCells>`);
  };

  it('import applies a merged cell of a workbook to each row that it spans', async (t) => {
    const site = await startSite(t);
    await site.import(fixture('02-merged-cells.xlsx'));
    assert.deepEqual(await site.added('vrf'), ['10.20.1.0/24 blue', '10.20.2.0/24 blue']);
  });

  it('if a spreadsheet cell is merged across several columns, import keeps its value only for the first column', async (t) => {
    const site = await startSite(t);
    const Lab = [['IP', 'Notes', 'VM'], ['Printers'], ['10.6.0.5', 'Spare'], ['10.6.0.6']];
    const output = await site.import(workbookOf({ Lab }, merged('A2:C2', 'B3:C4')));
    assert.match(output, /the merged cells B3:C4 count only for their first column/);
    assert.deepEqual(await site.held('description', 'vm_id'), ['10.6.0.5 Spare', '10.6.0.6 Spare']);
  });

  it('import creates one allocation for an IP cell merged across spreadsheet rows, and one for each address if only the VM cell is merged', async (t) => {
    const site = await startSite(t);
    const Lab = [
      ['VM', 'IP', 'Rack'],
      ['fir', '10.6.0.5', 'a'],
      ['', '', 'b'],
      [],
      ['oak', '10.6.0.6'],
      ['', '10.6.0.7'],
    ];
    await site.import(workbookOf({ Lab }, merged('A2:A4', 'B2:B4', 'A5:A1048576')));
    assert.deepEqual(await site.held('vm_id'), ['10.6.0.5 fir', '10.6.0.6 oak', '10.6.0.7']);
  });

  it('if name and gateway cells are merged across the spreadsheet rows of two networks, import applies them only to the first network', async (t) => {
    const site = await startSite(t);
    const Lab = [
      ['Name', 'Subnet', 'Gateway', 'VLAN'],
      ['lab', '10.7.0.0/24', '10.7.0.1', 7],
      ['', '10.7.1.0/24'],
    ];
    const merges = ['A2:A3', 'C2:C3', 'D2:D3'].map((ref) => `<mergeCell ref="${ref}"/>`).join('');
    const file = workbookOf({ Lab }, (xml) => xml.replace('</sheetData>', `$&<mergeCells>${merges}</mergeCells>`));
    assert.equal((await site.tryImport(file, '--strict')).code, 1);
    assert.match(await site.import(file), /line 3 .*without name/);
    assert.deepEqual(await site.added('name', 'gateway', 'vlan'), ['10.7.0.0/24 lab 10.7.0.1 7', '10.7.1.0/24 7']);
  });

  it('import reads variants of the .xlsx format, such as rich text cells, missing cell references, and the 1904 date system', async (t) => {
    const site = await startSite(t);
    const edits: ((xml: string) => string)[] = [
      (xml) => xml.replaceAll(/(<row) r="\d+"/g, '$1'),
      (xml) => xml.replaceAll(/ r="(?:[AC]\d+|\d+)"/g, ''),
      (xml) => xml.replaceAll(/<is><t>(.*?)<\/t><\/is>/g, '<v>$1</v>'),
      (xml) => xml.replaceAll(/<t>(.)(.*?)<\/t>/g, '<r><t>$1</t></r><r><t>$2</t></r>'),
      (xml) => xml.replace('<sheetData>', '<dimension ref="A:C"/>$&'),
      (xml) =>
        xml.startsWith('<worksheet')
          ? xml
              .replaceAll(/ r="\w+"/g, '')
              .replaceAll(/<\/?(?=\w)/g, '$&x:')
              .replace('xmlns', 'xmlns:x')
          : xml,
      (xml) =>
        xml
          .replace('<sheets>', '<workbookPr date1904="true"/>$&')
          .replace(/(?<=<v>)\d+/, (days) => String(Number(days) - 1462)),
    ];
    for (const [index, edit] of edits.entries()) {
      const row = [`10.6.0.${10 + index}`, 'fir', new Date('2035-06-30')];
      await site.import(workbookOf({ Lab: [['IP', 'Notes', 'Expires'], row] }, edit), '--strict');
    }
    const expected = edits.map((_, index) => `10.6.0.${10 + index} fir 2035-06-30T00:00:00.000Z`);
    assert.deepEqual(await site.held('description', 'expires_at'), expected);
  });

  it('import skips an Excel dialog sheet, but reads a hidden worksheet and reports that the worksheet is hidden', async (t) => {
    const site = await startSite(t);
    const edit = (xml: string) =>
      merged('B2:B3')(xml.replace('/worksheet"', '/dialogsheet"').replace('name="Old"', '$& state="veryHidden"'));
    const Old = [['IP', 'Notes'], ['10.6.0.5', 'old'], ['10.6.0.6']];
    assert.match(await site.import(workbookOf({ Dialog: [], Old }, edit)), /Sheet "Old": it is hidden/);
    assert.deepEqual(await site.held('description'), ['10.6.0.5 old', '10.6.0.6 old']);
  });
});

describe('a file that ippool does not read', () => {
  const zip = (files: Record<string, string>) =>
    Buffer.from(
      zipSync(Object.fromEntries(Object.entries(files).map(([path, text]) => [path, strToU8(text)])), { level: 0 }),
    );
  const CSV = /: .*put the addresses into a CSV file with a header/;

  it('import refuses an unsupported file by saying what to pass instead, and a damaged workbook by saying what is damaged', async (t) => {
    const site = await startSite(t);
    for (const [content, message, exitCode = 1] of [
      [fixture('11-zone.txt'), CSV],
      [fixture('11-zone.txt').toString().replaceAll(' ', '\t'), CSV],
      ['$ORIGIN lab.example.\nfir\tA\t10.6.0.5\t; the first\noak\t\tAAAA\tfd06::6', CSV],
      ['; <<>> DiG <<>> axfr lab\nfir.lab.\t3600\tIN\tA\t10.6.0.5\noak.lab.\t3600\tIN\tA\t10.6.0.6', CSV],
      [';\n$TTL\t1h\nfir\tIN\tA\t10.6.0.5\nvm\tIN\tCNAME\tfir', CSV],
      ['fir A 10.6.0.5\noak A 10.6.0.6', CSV],
      ['zone "lab" {\n type master; forwarders { 10.6.0.9; };\n};', CSV],
      ['network:\n  ethernets:\n    eth0:\n      addresses: [10.6.0.5/24]', CSV],
      ['---\n- ip: 10.6.0.5\n  name: fir', CSV],
      ['[Network]\nAddress=10.6.0.5/24', CSV],
      ['<!DOCTYPE html>\n<html><br><table><tr><td>IP</table></html>', CSV],
      ['<?xml version="1.0"?>\n<!-- <a> -->\n<Workbook></Workbook>', /root <Workbook>/],
      [`10.6.0.5 dev eth0 lladdr ${MAC} STALE`, CSV],
      ['{"ip":"10.6.0.5"}\n{"ip":"10.6.0.6"}', /JSON Lines.*line 2/, 2],
      [zip({ 'content.xml': '' }), /not an \.xlsx workbook: save it as \.xlsx or CSV, or unpack it/],
      [gzipSync('ip'), /unpack it first, or pass a backup to ippool restore/],
      [
        workbookOf({ Lab: '<row r="3"><c r="B3" t="s"><v>7</v></c></row>' }),
        /the cell in row 3, column 2 is damaged: save/,
      ],
      [
        workbookOf({ Lab: '<row r="1"><c r="?"><v>7</v></c></row>' }),
        /workbook, because it is damaged or incomplete: save/,
      ],
    ] as const) {
      const { code, stderr } = await site.tryImport(content);
      assert.match(stderr, message);
      assert.equal(code, exitCode, stderr);
    }
    for (const command of [
      ['observe', '--name', 'lab'],
      ['account', 'import'],
      ['allocate', '--from'],
    ]) {
      assert.match((await site.run(...command, site.write(fixture('11-zone.txt')))).stderr, /--map 'HEADING=/);
    }
  });

  it('import reads a table of addresses even if some of its text looks like a DNS zone, an Ansible inventory, or YAML', async (t) => {
    const site = await startSite(t);
    await site.import('IP\tNotes\n10.6.0.5\tfir IN A 10.6.0.5\n10.6.0.6\tansible_user=root');
    await site.import('Site: Lab\nFloor: 2\nIP:\n  10.6.0.7');
    assert.deepEqual(await site.held(), ['10.6.0.5', '10.6.0.6', '10.6.0.7']);
  });
});
