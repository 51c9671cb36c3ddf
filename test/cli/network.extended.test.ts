import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import type {
  Account,
  AuditEntry,
  ListedPlan,
  Network,
  NetworkStats,
  ReconcileResponse,
} from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, json, output, run, server } = served();

describe('ippool network', () => {
  it('ippool network adds, changes, lists, shows, and deletes networks', async () => {
    await output(
      'network',
      'add',
      '10.51.0.0/24',
      '--name',
      'lab',
      '--cooldown',
      '2m',
      '--exclude',
      '10.51.0.9,10.51.0.8',
    );
    const settings = { description: 'Lab', excluded: [], drain: true, cooldown_seconds: 120, gateway: '10.51.0.1' };
    await output('network', 'update', 'lab', '-d', 'Lab', '--exclude', 'none', '--drain', '-g', '10.51.0.1');
    const shown = await json<Record<string, unknown>>('network', 'show', '10.51.0.0/24');
    for (const [name, value] of Object.entries(settings)) assert.deepEqual(shown[name], value, name);
    assert.match(
      await output('network', 'list'),
      /^ID +CIDR [^]*10\.51\.0\.0\/24 +- +10\.51\.0\.1 +lab +- +deprecated +Lab\n/,
    );
    await output('network', 'update', 'lab', '--no-drain', '--gateway', 'none');
    const changed = await json<Record<string, unknown>>('network', 'show', 'lab');
    assert.deepEqual([changed.drain, changed.gateway], [false, null]);
    assert.deepEqual(await json('network', 'delete', 'lab'), { deleted: ['lab'] });
  });

  it('ippool network shows containers as a tree', async () => {
    assert.match(await output('network', 'add', '10.56.0.0/16', '--container', '--name', 'site'), /^Container added/);
    await output('network', 'add', '10.56.3.0/24', '--name', 'racks');
    const tree = await output('network', 'tree');
    assert.match(tree, /^10\.56\.0\.0\/16 +container +site .*\n {2}10\.56\.3\.0\/24 +network +racks /m);
    assert.match(await output('network', 'tree', 'site'), /^ {2}10\.56\.3\.0\/24 +network +racks /m);
    assert.match(await output('network', 'show', 'site'), /^Container net-/);
    await output('network', 'delete', 'site', 'racks');
  });

  it('ippool network carve allocates networks from a container', async () => {
    await output('network', 'add', '10.57.0.0/16', '--container', '--name', 'region');
    const carve = (...args: string[]) => output('network', 'carve', 'region', ...args);
    const table = await carve('--hosts', '50', '--name', 'racks', '-k', '2', '-g', 'first');
    assert.match(table, /^10\.57\.0\.0\/26 +network +racks-1 .*\n10\.57\.0\.64\/26 +network +racks-2 /m);
    assert.equal(await carve('--length', '24', '-q'), '10.57.1.0/24\n');
    const { code, stderr } = await ippool(['carve', 'region', '-l', '16', '--server', server.url], { cwd: dir });
    assert.notEqual(code, 0);
    assert.match(stderr, /No \/16 is free in 10\.57\.0\.0\/16; the largest free blocks: 10\.57\.128\.0\/17, /);
    await output('network', 'delete', 'region', 'racks-1', 'racks-2', '10.57.1.0/24');
  });

  it('ippool plan prints a subnet layout for the requirements in a YAML file, and says which requirement does not fit', async () => {
    const file = fileURLToPath(new URL('../../config/plans/small-isp.yaml', import.meta.url));
    const drawing = await output('plan', file);
    assert.match(
      drawing,
      /^10\.0\.0\.0\/16 +small-isp \(new container\)\n[^]*├ 10\.0\.0\.128\/25 +infrastructure\n└ 10\.0\.8\.0\/21 +customer\n$/,
    );
    assert.match(await output('plan', file, '--format', 'csv'), /^10\.0\.8\.0\/21,network,,customer,/m);
    const wrong = join(dir, 'plan.yaml');
    writeFileSync(wrong, 'supernet: 10.0.0.0/24\nrequirements: [{ name: web, min_hosts: 300 }]\n');
    const { code, stdout } = await ippool(['plan', wrong, '--server', server.url], { cwd: dir });
    assert.equal(code, 1);
    assert.match(stdout, /^web \(\/23\) has no room; a \/24 still fits\nWith one more free \/23 in 10\.0\.0\.0\/24, /m);
    const small = join(dir, 'small.yaml');
    writeFileSync(small, 'container: 10.58.0.0/24\nname: lab\nrequirements: [{ name: bench, min_hosts: 20 }]\n');
    assert.match((await run('plan', small, '--save')).stdout, /^└ 10\.58\.0\.0\/27 +bench$/m);
    const [kept] = await json<ListedPlan[]>('plan', 'list');
    assert.match((await run('plan', 'apply', kept?.id ?? '')).stdout, /^└ 10\.58\.0\.0\/27 +bench$/m);
    assert.match(await output('plan', 'list'), / lab +applied +10\.58\.0\.0\/24 +2 +yes /);
    assert.match(await output('network', 'tree', 'lab'), /^ {2}10\.58\.0\.0\/27 +network +bench /m);
    await output('plan', 'discard', kept?.id ?? '');
    await output('network', 'delete', 'lab', 'bench');
    writeFileSync(wrong, 'requirements: [');
    assert.equal((await ippool(['plan', wrong, '--server', server.url], { cwd: dir })).code, 2);
  });

  it('network split previews the changes, and splits a network', async () => {
    await output('network', 'add', '10.59.0.0/24', '--name', 'halves', '--gateway', 'first');
    const split = (...more: string[]) => output('network', 'split', 'halves', '-l', '25', '-g', 'last', ...more);
    const shown = await split('--dry-run');
    assert.match(
      shown,
      /^before +10\.59\.0\.0\/24 .*\nafter +10\.59\.0\.0\/25 .*\nafter +10\.59\.0\.128\/25 .* 10\.59\.0\.254 /m,
    );
    const note = 'Nothing was changed: this was a dry run.\n';
    assert.equal(await split(), shown.replace(note, ''));
    assert.equal(await split(), 'Nothing to change: 10.59.0.0/25 is there already.\n');
    await output('network', 'delete', 'halves', '10.59.0.128/25');
  });

  it("ippool network sets, shows, and clears a network's metadata", async () => {
    const labels = { team: 'web', note: 'a, b' };
    const flags = ['--site', 'ams1', '--vlan', '7', '--labels', String.raw`team=web,note=a\, b`, '--mtu', '9000'];
    await output('network', 'add', '10.58.0.0/24', '--name', 'racks', ...flags, '--routes', '10.0.0.0/8=10.58.0.1');
    const shown = await json<Network>('network', 'show', 'racks');
    assert.deepEqual([shown.site, shown.vlan, shown.labels, shown.mtu], ['ams1', 7, labels, 9000]);
    assert.deepEqual(shown.routes, [{ to: '10.0.0.0/8', via: '10.58.0.1' }]);
    assert.match(await output('network', 'show', 'racks'), / {2}Site: +ams1\n {2}VLAN: +7\n/);
    await output('network', 'update', 'racks', '--site', 'none', '--labels', 'none');
    assert.doesNotMatch(await output('network', 'show', 'racks'), /Site|Labels/);
    await output('network', 'delete', 'racks');
  });

  it('a cloud account with several regions is unchanged after account list -o csv and account import', async () => {
    const facts = ['--name', '=1+1, "shop"', '--regions', 'eu-west-1,us-east-1', '--tier', 'prd'];
    await output('account', 'set', 'aws:123456789012', ...facts);
    const before = await json<Account[]>('account', 'list');
    assert.deepEqual(before[0]?.regions, ['eu-west-1', 'us-east-1']);
    writeFileSync(join(dir, 'accounts.csv'), await output('account', 'list', '-o', 'csv'));
    writeFileSync(join(dir, 'cloudpam.csv'), 'id,key,name,regions\n1,gcp:shop,Shop,eu|us\n');
    await output('account', 'delete', 'aws:123456789012');
    assert.equal(await output('account', 'import', 'accounts.csv'), '1 account imported successfully\n');
    await output('account', 'import', 'cloudpam.csv', '--map', 'id=ignore');
    const [again, other] = await json<Account[]>('account', 'list');
    assert.deepEqual({ ...again, created_at: '', updated_at: '' }, { ...before[0], created_at: '', updated_at: '' });
    assert.deepEqual([other?.provider, other?.regions], ['gcp', ['eu', 'us']]);
    await output('account', 'delete', 'aws:123456789012', 'gcp:shop');
  });

  it('network forecast explains why a new network has no forecast', async () => {
    await output('network', 'add', '10.57.0.0/24', '--name', 'new');
    assert.match(
      await output('network', 'forecast', 'new'),
      / 0 of 254 [^]*Forecast: +none: not enough history: 1 of 14 days\n$/,
    );
  });

  it('"ippool search" finds networks and allocations, and "ippool address" shows an address\'s owner and free alternatives', async () => {
    await output('network', 'add', '10.59.0.0/24', '--name', 'finding', '--labels', 'team=web');
    await output('allocate', '-n', 'finding', '--vm', 'needle-1', '--ip', '10.59.0.7');
    assert.match(await output('search', 'team=web'), /^CIDR [^]*10\.59\.0\.0\/24 +network +finding /);
    assert.match(await output('search', 'NEEDLE'), /^IP [^]*10\.59\.0\.7 /);
    assert.equal(await output('search', 'nobody'), 'Nothing found for nobody.\n');
    const report = await output('address', '10.59.0.7');
    assert.match(report, /^10\.59\.0\.7 is allocated:\n {2}Available: +no: it is allocated to needle-1\n/);
    assert.match(report, / {2}Free instead: +10\.59\.0\.8, /);
    await output('release', '10.59.0.7');
    await output('network', 'delete', 'finding');
  });

  it('network update and network delete with --if-match ETAG fail if the network has changed since that ETag was read', async () => {
    await output('network', 'add', '10.54.0.0/24', '--name', 'shared');
    const { etag } = await json<{ etag: string }>('network', 'show', 'shared');
    await output('network', 'update', 'shared', '-d', 'mine', '--if-match', etag);
    for (const line of [
      ['update', 'shared', '-d', 'theirs'],
      ['delete', 'shared'],
    ]) {
      const args = ['network', ...line, '--if-match', etag];
      const { code, stderr } = await ippool(args, { env: { IPPOOL_SERVER: server.url } });
      assert.equal(code, 1);
      assert.match(stderr, /^ippool: Nothing was changed[^\n]+\(precondition_failed\)\n$/);
    }
    const shown = await json<{ etag: string; description: string }>('network', 'show', 'shared');
    assert.equal(shown.description, 'mine');
    await output('network', 'delete', 'shared', '--if-match', shown.etag);
  });
});

describe('ippool network add', () => {
  const hint = /\nHint: a VM can get 10\.55\.0\.1, [^\n]+ network update net-\w+ --gateway first\n$/;
  const lines: readonly [flags: string[], gateway: string, hasHint: boolean][] = [
    [[], 'none', true],
    [['--gateway', 'none'], 'none', false],
    [['--gateway', 'last'], '10.55.0.254', false],
    [['--exclude', '10.55.0.1'], 'none', false],
  ];
  for (const [flags, gateway, hasHint] of lines) {
    it(`network add with ${flags.join(' ') || 'no flags'} sets the gateway to ${gateway}, and prints ${hasHint ? 'a' : 'no'} hint about adding a gateway`, async () => {
      const text = await output('network', 'add', '10.55.0.0/24', ...flags);
      await output('network', 'delete', '10.55.0.0/24');
      assert.match(text, new RegExp(`Gateway: +${gateway}\\n`));
      assert.equal(hint.test(text), hasHint, text);
    });
  }

  it('network add accepts a loopback network only with --special', async () => {
    const line = ['network', 'add', '127.0.0.0/24', '--server', server.url];
    const { code, stderr } = await ippool(line, { cwd: dir });
    assert.notEqual(code, 0);
    assert.match(stderr, /--special/);
    const special = await ippool([...line, '--special'], { cwd: dir });
    assert.equal(special.code, 0);
    assert.match(special.stderr, /^Warning: 127\.0\.0\.0\/24 .*loopback/);
    await output('network', 'delete', '127.0.0.0/24');
  });
});

describe('a command with --vrf', () => {
  it('if a network or address exists in two VRFs, CLI commands ask for --vrf, and then act only on the given VRF', async () => {
    const cidr = '10.54.0.0/29';
    for (const vrf of ['red', 'blue']) await output('network', 'add', cidr, '--name', 'twin', '--vrf', vrf);
    for (const vrf of ['red', 'blue']) {
      await output('allocate', '-n', 'twin', '--vrf', vrf, '--vm', `in-${vrf}`, '--ip', '10.54.0.1');
    }
    writeFileSync(join(dir, 'none.txt'), 'vm-none\n');
    const reconcile = ['reconcile', '--live', 'none.txt', '-n', 'twin', '--force'];
    const lookups = [
      ['network', 'show', 'twin'],
      ['network', 'update', 'twin', '-d', 'one of two'],
      ['stats', cidr],
      ['audit', '--resource', '10.54.0.1'],
      ['history', '10.54.0.1'],
      ['list', '-n', cidr],
      reconcile,
      ['release', '10.54.0.1'],
    ];
    for (const line of lookups) {
      const { code, stderr } = await ippool([...line, '--server', server.url], { cwd: dir });
      assert.equal(code, 1, line.join(' '));
      assert.match(stderr, /--vrf[^]*\(ambiguous_vrf\)\n$/, line.join(' '));
    }
    assert.equal((await json<Network>('network', 'update', 'twin', '--vrf', 'blue', '-d', 'second')).vrf, 'blue');
    assert.equal((await json<Network>('network', 'show', 'twin', '--vrf', 'blue')).description, 'second');
    assert.equal((await json<Network>('network', 'show', 'twin', '--vrf', 'red')).description, '');
    const entries = await json<AuditEntry[]>('audit', '--resource', '10.54.0.1', '--vrf', 'red');
    assert.deepEqual(entries.map(({ details }) => details.vm_id), ['in-red']); // prettier-ignore
    const { missing } = await json<ReconcileResponse>(...reconcile, '--vrf', 'blue');
    assert.deepEqual(missing.map(({ vm_id }) => vm_id), ['in-blue']); // prettier-ignore
    await output('release', '10.54.0.1', '--vrf', 'red');
    const allocated = async (...args: string[]) =>
      (await json<NetworkStats[]>('stats', ...args)).map(({ allocated_ips }) => allocated_ips);
    assert.deepEqual([await allocated(cidr, '--vrf', 'red'), await allocated('--vrf', 'blue')], [[0], [1]]);
    await output('network', 'delete', 'twin', '--vrf', 'red');
    assert.deepEqual((await json<Network[]>('network', 'list', '--vrf', 'red')).length, 0);
    assert.equal((await json<Network>('network', 'show', 'twin')).vrf, 'blue');
  });
});
