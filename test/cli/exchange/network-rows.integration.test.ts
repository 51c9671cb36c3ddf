import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { ippool, startService } from '../in-process.ts';

const METADATA = {
  ...{ role: 'vms', purpose: '=cmd|calc', environment: "'+prod", tier: 'prd', region: 'eu-west-1', site: 'ams,1' },
  ...{ platform: 'kvm', owner: '@team "web"', account: 'aws:123456789012', vlan: 7, domain: 'example.net', mtu: 9000 },
  ...{ dns_servers: ['10.0.0.53', 'fd00::53'], routes: [{ to: '10.0.0.0/8', via: '10.1.0.1' }] },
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
  const [one, other] = [await start(), await start()];
  await one.networks.add({ cidr: '10.0.0.0/8', kind: 'container', name: 'site', ...METADATA });
  await one.networks.add({
    ...{ cidr: '10.1.0.0/16', vrf: 'blue', gateway: 'first', description: '-1', tags: ['a', 'b'], strategy: 'random' },
    ...{ ranges: ['10.1.0.0-10.1.3.255', '10.1.9.0/24'], excluded: ['10.1.0.9'], cooldown_seconds: 60, drain: true },
    ...{ max_addresses: 0, unique_mac: true, pools: [{ name: 'vip', range: '10.1.0.16/28', purpose: 'a, "b"' }] },
    ...METADATA,
  });
  await one.networks.add({ cidr: 'fd00::/64' });
  await one.run('export', '--networks', '--out', 'a.csv');
  const text = readFileSync(join(dir, 'a.csv'), 'utf8');
  assert.match(text, /,'=cmd\|calc,''\+prod,/, 'a spreadsheet runs nothing');
  await other.run('import', 'a.csv');
  await other.run('export', '--networks', '--out', 'b.csv');
  assert.equal(readFileSync(join(dir, 'b.csv'), 'utf8'), text);
  const [, site] = [await other.networks.get('10.1.0.0/16'), await other.networks.get('site')];
  assert.deepEqual({ ...site, ...METADATA }, site);
  writeFileSync(join(dir, 'c.csv'), 'kind,cidr,vlan\nnetwork,10.9.0.0/24,4095\n');
  await assert.rejects(other.run('import', 'c.csv'), /vlan is invalid/);
});
