import assert from 'node:assert/strict';
import { truncateSync } from 'node:fs';
import { describe, it } from 'node:test';
import { getHeapStatistics } from 'node:v8';
import { readPlan } from '../../../src/cli/input/plan-file.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { CONFIGURATIONS, SAVED } from '../../importer/formats/samples.ts';
import { startSite } from './site.ts';

describe('ippool reconcile --live', () => {
  it("reconcile --live releases no VM that is in the list of live VMs, whatever the file's encoding or line endings", async (t) => {
    const site = await startSite(t);
    for (const vm_id of ['fir', 'oak', 'ash']) await site.client.allocations.create({ network: 'default', vm_id });
    const reconcile = (content: string | Buffer) =>
      site.run('reconcile', '--live', site.write(content), '--grace', '0', '--apply');
    for (const save of Object.values(SAVED)) {
      assert.match((await reconcile(save('fir\t# für Tests\n# all\n oak\nash'))).stdout, /3 checked, 0 missing/);
    }
    for (const line of ['fir running', '"fir"', 'fir,', 'fir;old', 'fir:']) {
      const { code, stderr } = await reconcile(`oak\n${line}\nash`);
      assert.equal(code, 1, line);
      assert.match(stderr, /line 2 has .* cannot be the ID of a VM/);
    }
    assert.equal((await site.held()).length, 3);
  });
});

describe('ippool account import', () => {
  it('account import reads a list of cloud accounts in UTF-8 or UTF-16, and warns about unknown columns', async (t) => {
    const site = await startSite(t);
    for (const [index, save] of Object.values(SAVED).entries()) {
      const file = site.write(save(`Key\tName\tRegion\tBudget\nonprem:a${index}\tKüche\teu\t9\n`));
      assert.match((await site.run('account', 'import', file)).stderr, /unknown columns: budget\n/);
    }
    const accounts = (await site.client.accounts.list()).map(({ name, regions }) => [name, ...regions]);
    assert.deepEqual(accounts, Array(5).fill(['Küche', 'eu']));
  });

  it('account import changes nothing if a row is invalid or repeated', async (t) => {
    const site = await startSite(t);
    for (const [row, exitCode] of [
      [',Lab', 2],
      ['onprem:a,Again', 1],
    ] as const) {
      const { code, stderr } = await site.run(
        'account',
        'import',
        site.write(`key,name\nonprem:a,A\n${row}\nonprem:b,B`),
      );
      assert.deepEqual([code, await site.client.accounts.list()], [exitCode, []]);
      assert.match(stderr, /line 3 /);
    }
  });

  it('account import accepts the same row twice', async (t) => {
    const site = await startSite(t);
    assert.equal((await site.run('account', 'import', site.write('key,name\nonprem:a,A\nonprem:a,A'))).code, 0);
  });

  it('account import requires an admin, as account set does', async (t) => {
    const site = await startSite(t);
    const create = async (role: string, ...flags: string[]) => {
      const { stdout } = await site.run('token', 'create', role, '--role', role, '--json', ...flags);
      return (JSON.parse(stdout) as { secret: string }).secret;
    };
    const admin = await create('admin');
    const operator = await create('operator', '--token', admin);
    const importAs = (token: string) => site.run('account', 'import', site.write('key\nonprem:a'), '--token', token);
    assert.match((await importAs(operator)).stderr, /role operator.* may not run ippool account import.*forbidden/);
    assert.equal((await site.run('account', 'list', '--json', '--token', admin)).stdout.trim(), '[]');
    assert.equal((await importAs(admin)).code, 0);
  });
});

describe('ippool allocate --from', () => {
  it('allocate --from skips and reports a spreadsheet\'s expired rows, rows without a usable value, and "Total" row', async (t) => {
    const site = await startSite(t);
    const file = site.write('Guests\nServer;Status;Disks\nfir;;1\noak;expired;2\n;;(SSD)\nTotal;;3');
    const { code, stderr } = await site.run('allocate', '--from', file, '--map', 'Server=vm_id');
    assert.deepEqual([code, await site.held('vm_id')], [0, ['10.6.0.2 fir']]);
    assert.match(stderr, /line 4: it is expired\n.*line 5: it has no value.*\n.*line 6: it is a total/);
  });

  it('allocate --from allocates for the valid entries of a one-line JSON list, and exits with 1 for the invalid entries', async (t) => {
    const site = await startSite(t);
    const { code } = await site.run('allocate', '--from', site.write('[{"vm_id":"a b"},null,{"vm_id":"fir"}]'));
    assert.deepEqual([code, await site.held('vm_id')], [1, ['10.6.0.2 fir']]);
  });

  it('allocate --from ignores the unknown fields of a JSON list, and refuses only the row with a misspelled one', async (t) => {
    const site = await startSite(t);
    const file = site.write('[\n{"vm_id":"fir","cores":2},\n{"vmid":"oak"}\n]');
    const { code, stderr } = await site.run('allocate', '--from', file);
    assert.deepEqual([code, await site.held('vm_id')], [1, ['10.6.0.2 fir']]);
    assert.match(stderr, /Ignored these fields in .*: cores\n.*line 3: vmid is unknown: did you mean vm_id\?/);

    assert.doesNotMatch((await site.run('allocate', '--from', site.write('vm_id\nelm\n'))).stderr, /Ignored/);
    const primary = await site.run('allocate', '--from', site.write('vm_id,nic,primary\nash,eth0,true\n'));
    assert.match(primary.stderr, /Ignored these fields in .*: primary\n/);
  });
});

describe('ippool observe', () => {
  const SUBNET = 'Lab/default/10.7.0.0/24';
  for (const [what, text, expected, warning] of [
    ...Object.entries(CONFIGURATIONS).map(
      ([format, text]) => [format, text, ['10.7.0.10 fir', '10.7.0.11 oak'], /dynamic range/] as const,
    ),
    [
      'dnsmasq leases with durations instead of expiry times',
      '3600 52:54:00:00:07:0a 10.7.0.10 fir *',
      ['10.7.0.10 fir'],
      /lengths of leases/,
    ],
    [
      'dhcpd leases with escape sequences in a host name',
      'lease 10.7.0.10 { client-hostname "K\\303\\274che \\"2\\""; }',
      ['10.7.0.10 Küche "2"'],
    ],
    [
      'Kea leases saved by a spreadsheet program',
      'Leases\n"Expire";"Address";"Valid Lifetime"\n4000000000;10.7.0.10;60\n1;10.7.0.11;60',
      ['10.7.0.10'],
    ],
    [
      'dhcpd leases with a deleted host entry',
      'host a { dynamic; fixed-address 10.7.0.10; }\nhost a { dynamic; deleted; }',
      [],
      /has no leases or static hosts/,
    ],
    ['libvirt leases in JSON', '[\n{\n"ip-address": "10.7.0.10",\n"expiry-time": 4000000000\n}\n]', ['10.7.0.10']],
    [
      'a phpIPAM export with nonstandard headings, extra spaces, and line breaks',
      'section,ip,description,subnet\nLab,10.7.0.10,"a\nb",10.7.0.0/24\nLab ,10.7.0.11,c,10.7.0.0/24',
      ['Lab/default Lab', SUBNET, 'Lab/default/10.7.0.10 a b', 'Lab/default/10.7.0.11 c'],
    ],
  ] as const) {
    it(`ippool observe reports the expected subnets and addresses from this kind of file: ${what}`, async (t) => {
      const site = await startSite(t);
      const words = ['observe', '--name', 'lab', site.write(text)];
      const { stdout, stderr } = await site.run(...words, '--dry-run');
      assert.match(stderr, warning ?? /^$/);
      const { listings } = JSON.parse(stdout) as { listings: { resources: Record<string, string>[] }[] };
      const resources = listings.flatMap((listing) => listing.resources);
      assert.deepEqual(
        resources.map(({ id, name, hostname }) => `${id} ${name ?? hostname ?? ''}`.trim()),
        expected,
      );
      assert.equal((await site.run(...words)).code, 0);
    });
  }

  it('ippool observe marks its list of addresses as incomplete if the dhcpd configuration that it reads has an include directive', async (t) => {
    const site = await startSite(t);
    const { stdout } = await site.run('observe', '--name', 'lab', site.write('include "hosts.conf";'), '--dry-run');
    assert.match(stdout, /"complete": false/);
  });
});

describe('the file of a plan', () => {
  const HEAD = 'supernet: 10.7.0.0/16\nrequirements:\n';

  it('a subnet plan file may use UTF-8 or UTF-16, YAML block text, and numbers as names', async (t) => {
    const { write } = await startSite(t);
    const text = `${HEAD}  - name: 007\n    purpose: Küche\n    count: 2\n    description: |\n      a\n      b\n`;
    for (const save of Object.values(SAVED)) {
      assert.deepEqual(readPlan(write(save(text))).requirements, [
        { name: '007', purpose: 'Küche', count: 2, description: 'a b' },
      ]);
    }
  });

  it('a plan file may share a YAML anchor among many requirements', async (t) => {
    const site = await startSite(t);
    const others = Array.from({ length: 149 }, (_, index) => `  - { <<: *usual, name: n${index} }\n`);
    const file = site.write(`${HEAD}  - &usual { name: first, prefix_length: 24 }\n${others.join('')}`);
    const { stdout, stderr } = await site.run('plan', file, '--format', 'csv');
    assert.equal(stdout.match(/\/24,network/g)?.length, 150, stderr);
  });

  it('a subnet plan file is not rejected as too large because of 260,000 commas in a comment', async (t) => {
    const { write } = await startSite(t);
    const commented = `# ${','.repeat(260_000)}\n${HEAD}  - { name: a, prefix_length: 24 }`;
    assert.equal(readPlan(write(commented)).requirements?.length, 1);
  });

  it("a subnet plan's YAML file is refused if it has a circular alias or a duplicate key, or is too large or too deeply nested", async (t) => {
    const { write } = await startSite(t);
    const doubling = Array.from({ length: 40 }, (_, level) => `a${level + 1}: &a${level + 1} [*a${level}, *a${level}]`);
    for (const [text, message] of [
      ['requirements: &a [*a]', /line 1 .*inside of its own anchor/],
      [['a0: &a0 x', ...doubling].join('\n'), /larger than the limit/],
      [`a: ${'['.repeat(100_000)}`, /nested deeper/],
      ['- '.repeat(100_000), /nested deeper/],
      [Array.from({ length: 1500 }, (_, level) => `${' '.repeat(level)}a:`).join('\n'), /nested deeper/],
      [`a: [${'1,'.repeat(getHeapStatistics().heap_size_limit / 3000)}]`, /more than the limit of \d+ lines/],
      ['name: a\nname: b', /line 2 repeats the key name/],
    ] as const) {
      assert.throws(() => readPlan(write(text)), { code: 'usage', message });
    }
  });
});

describe('the files of settings, templates, and secrets', () => {
  it('settings, template, and secret files may use UTF-8 or UTF-16', async (t) => {
    const site = await startSite(t);
    for (const [index, save] of Object.values(SAVED).entries()) {
      const secret = `${'made-up-'.repeat(4)}${index}`;
      const load = (name: string, text: string) => loadConfig({ [name]: site.write(save(text)) }, undefined, {});
      assert.equal(loadConfig({}, site.write(save('{\n"port": 8123 }')), {}).port, 8123);
      assert.deepEqual(load('templates', '{"small": {}}\n').templates, { small: {} });
      assert.equal(load('admin-token-file', `${secret}\n`).adminToken, secret);
    }
    const file = site.write(SAVED['UTF-16 with a mark']!('made-up-'.repeat(5)));
    assert.equal((await site.run('token', 'create', 'ci', '--role', 'admin', '--from-file', file)).code, 0);
  });

  it('a settings file in Windows-1252 is refused with its line and the remedy', async (t) => {
    const file = (await startSite(t)).write(Buffer.from('{\n"data": "Küche" }', 'latin1'));
    assert.throws(() => loadConfig({}, file, {}), { code: 'usage', message: /line 2 is not valid UTF-8: save/ });
  });
});

it('a missing file, an oversized file, and an invalid key each cause a one-line error', async (t) => {
  const site = await startSite(t);
  const huge = site.write('ip\n');
  truncateSync(huge, 2 ** 30);
  for (const [words, exit, message] of [
    [['token', 'create', 'ci', '--role', 'admin', '--from-file', `${huge}.missing`], 2, /Cannot read/],
    [['allocate', '--idempotency-key', 'κλειδί'], 2, /printable ASCII/],
    ...[
      ['import'],
      ['plan'],
      ['account', 'import'],
      ['reconcile', '--live'],
      ['allocate', '--from'],
      ['observe', '--name', 'a'],
    ].map((command) => [[...command, huge], 1, /larger than the limit of \d+ MiB/] as const),
  ] as const) {
    const { code, stderr } = await site.run(...words);
    assert.deepEqual([code, stderr.split('\n').length], [exit, 2], stderr);
    assert.match(stderr, message);
  }
});
