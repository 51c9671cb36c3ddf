import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { ippool, startService } from '../in-process.ts';

const METADATA = {
  role: 'vms',
  purpose: '=cmd|calc',
  environment: "'+prod",
  tier: 'prd',
  region: 'eu-west-1',
  site: 'ams,1',
  platform: 'kvm',
  owner: '@team "web"',
  account: 'aws:123456789012',
  vlan: 7,
  domain: 'example.net',
  mtu: 9000,
  dns_servers: ['10.0.0.53', 'fd00::53'],
  routes: [{ to: '10.0.0.0/8', via: '10.1.0.1' }],
  gateway_on_link: true,
  search_domains: ['b.test', 'a.test'],
  ntp_servers: ['10.0.0.123'],
  dhcp_lease_seconds: 600,
  boot_server: '10.0.0.69',
  boot_file: '=a, "b"',
  boot_file_uefi: 'boot\\x64.efi',
  labels: { team: 'web, db', 'a/b': ' back\\slash ', c: '', z: '=1' },
} as const;

it('networks and containers are the same after an export to CSV and an import into another service', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-networks-'));
  const start = async () => {
    const server = await startService({ memory: true, network: '10.40.0.0/24' });
    t.after(() => server.stop());
    const run = async (...args: string[]) => {
      const { code, stderr } = await ippool([...args, '--server', server.url], { cwd: dir });
      assert.equal(code, 0, stderr);
    };
    return { run, networks: new Client({ server: server.url }).networks };
  };
  t.after(() => rmSync(dir, { recursive: true }));
  const one = await start();
  const other = await start();
  await one.networks.add({ cidr: '10.0.0.0/8', kind: 'container', name: 'site', ...METADATA });
  await one.run(
    'network',
    'add',
    '203.0.113.0/24',
    '--gateway',
    '198.51.100.1',
    '--gateway-on-link',
    '--point-to-point',
    '--fixed-macs',
    '203.0.113.7=00:50:56:00:00:07,203.0.113.9=00:50:56:00:00:09',
  );
  await one.networks.add({
    cidr: '10.1.0.0/16',
    vrf: 'blue',
    gateway: 'first',
    description: '-1',
    tags: ['a', 'b'],
    strategy: 'random',
    ranges: ['10.1.0.0-10.1.3.255', '10.1.9.0/24'],
    excluded: ['10.1.0.9'],
    cooldown_seconds: 60,
    drain: true,
    max_addresses: 0,
    unique_mac: true,
    pools: [{ name: 'vip', range: '10.1.0.16/28', purpose: 'a, "b"' }],
    ...METADATA,
  });
  await one.networks.add({ cidr: 'fd00::/64' });
  await one.run('export', '--networks', '--out', 'a.csv');
  const text = readFileSync(join(dir, 'a.csv'), 'utf8');
  assert.match(text, /,'=cmd\|calc,''\+prod,/, 'a spreadsheet runs nothing');
  await other.run('import', 'a.csv');
  await other.run('export', '--networks', '--out', 'b.csv');
  assert.equal(readFileSync(join(dir, 'b.csv'), 'utf8'), text);
  await other.networks.get('10.1.0.0/16');
  const site = await other.networks.get('site');
  assert.deepEqual({ ...site, ...METADATA }, site);
  writeFileSync(join(dir, 'c.csv'), 'kind,cidr,vlan\nnetwork,10.9.0.0/24,4095\n');
  await assert.rejects(other.run('import', 'c.csv'), /vlan is invalid/);
});

it("import creates the /24 network for a row's address even if another VRF has a point-to-point 0.0.0.0/0 network", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-networks-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const server = await startService({ memory: true });
  t.after(() => server.stop());
  const { networks, vms } = new Client({ server: server.url });
  await networks.add({ cidr: '0.0.0.0/0', vrf: 'provider', point_to_point: true, ranges: ['192.0.2.14'] });
  const file = join(dir, 'vms.csv');
  writeFileSync(file, 'IP address,Netmask,VM\n10.1.0.7,255.255.255.0,web1\n192.0.2.14,255.255.255.255,mail\n');
  const { code, stderr } = await ippool(['import', file, '--server', server.url], { cwd: dir });
  assert.equal(code, 0, stderr);
  const networkOf = async (id: string) => (await vms.get(id)).nics[0]?.addresses[0]?.network;
  assert.deepEqual([await networkOf('web1'), await networkOf('mail')], ['10.1.0.0/24', '0.0.0.0/0']);
});
