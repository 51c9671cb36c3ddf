import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SCOPE } from '../../../../support/service.ts';
import { address, MAC, NORTH, startDriftSite, subnet, vpc } from './site.ts';

const WEB = subnet('web', '10.0.1.0/24', {
  cidrs: ['10.0.1.0/24', 'fd00:1::/64'],
  gateway: '10.0.1.1',
  reserved: ['10.0.1.0', '10.0.1.1', '10.0.1.2', '10.0.1.3', '10.0.1.255'],
  tags: { env: 'prod' },
});
const SITE = [
  vpc('10.0.0.0/16', { name: 'Shop (prod)' }),
  WEB,
  address('10.0.1.2'),
  address('10.0.1.4', { vm: 'i-1', mac: MAC, hostname: 'web-1' }),
  address('10.0.1.5', { vm: 'i-1', mac: MAC }),
  address('10.0.1.6', { vm: 'no valid id' }),
  address('fd00:1::4', { vm: 'i-1' }),
  address('203.0.113.9'),
];

describe('the remedy import', () => {
  it('importing discovered resources is a dry run by default, which reports the networks and addresses that would be added', async () => {
    const site = await startDriftSite();
    await site.see(SITE);
    const { position } = site.feed;
    const { dry_run, applied, further_addresses, results } = await site.remedy({ remedy: 'import' });
    assert.deepEqual([dry_run, applied, further_addresses], [true, 3, 4]);
    assert.equal(results[0]?.description, 'Add container 10.0.0.0/16 as Shop-prod to the VRF default');
    assert.equal(site.feed.position, position);
    await site.see([address('10.0.1.99')], { ...NORTH, provider: 'other' });
    assert.equal((await site.remedy({ remedy: 'import' }, '?provider=aws')).further_addresses, 4);
    const inRegions = await site.remedy({ remedy: 'import' }, `?provider=aws&region=elsewhere,${NORTH.region}`);
    assert.equal(inRegions.further_addresses, 4);
  });

  it('importing discovered resources adds containers, networks, and addresses, and a second import adds nothing', async () => {
    const site = await startDriftSite();
    await site.see(SITE);
    const { applied, failed } = await site.apply('import', '?provider=aws');
    assert.deepEqual([applied, failed], [7, 0]);
    assert.deepEqual(await site.lines(), []);
    const web = site.networkAt('10.0.1.1');
    const { name, excluded, meta } = web.settings;
    assert.deepEqual([name, web.gatewayText, excluded], ['web', '10.0.1.1', ['10.0.1.1-10.0.1.3']]);
    assert.deepEqual(meta, { account: 'aws:1', labels: { env: 'prod' }, region: 'north' });
    assert.match(site.networkAt('fd00:1::4').settings.name ?? '', /^web-[0-9a-f]{6}$/);
    assert.deepEqual(
      [...web.allocations()].map(({ vm_id, nic, attributes }) => [vm_id, nic.slice(0, 3), attributes.hostname]),
      [
        ['i-1', '', 'web-1'],
        ['i-1', 'ip-', undefined],
        ['', '', undefined],
      ],
    );
    assert.equal((await site.give({ network: 'web', vm_id: 'new' })).ip, '10.0.1.7');

    const { position } = site.feed;
    assert.equal((await site.apply('import')).applied, 0);
    assert.equal(site.feed.position, position);
  });

  it("importing discovered resources puts each region's default VPC into its own VRF", async () => {
    const site = await startDriftSite();
    const resources = [vpc('172.31.0.0/16', { is_default: true }), subnet('a', '172.31.0.0/20'), address('172.31.0.9')];
    for (const region of ['north', 'south']) await site.see(resources, { ...NORTH, region });
    assert.equal((await site.apply('import')).applied, 4);
    assert.deepEqual(await site.lines(), []);
    assert.equal(site.networkAt('172.31.0.9', 'aws-1-south-vpc').count, 1);
  });

  it('importing a discovered default VPC fails and leaves no new VRF behind if the CIDRs of its subnet overlap each other', async () => {
    const site = await startDriftSite();
    for (const cidrs of [
      ['172.31.0.0/20', '172.31.0.0/21'],
      ['172.31.0.0/20', '172.30.0.0/15'],
    ]) {
      await site.see([vpc('172.31.0.0/16', { is_default: true }), subnet('a', '', { cidrs })]);
      assert.equal((await site.apply('import')).results[0]?.code, 'network_overlap');
    }
    assert.deepEqual(site.pool.tree.vrfs, ['default']);
  });

  it('importing discovered resources adds one network for a subnet that two providers report', async () => {
    const site = await startDriftSite();
    for (const provider of ['a', 'b']) {
      await site.see([subnet(provider, '10.0.1.0/24')], { provider, account: `onprem:${provider}`, region: '' });
    }
    await site.apply('import');
    assert.equal((await site.get<unknown[]>('/drift/links')).body.length, 2);
    assert.deepEqual(await site.lines(), []);
  });

  it('importing discovered resources continues after one resource is refused, for example by a quota', async () => {
    const site = await startDriftSite();
    await site.add('10.0.1.0/24', { max_addresses: 1 });
    await site.see([
      subnet('lo', '127.0.0.0/24'),
      subnet('ok', '10.0.2.0/24'),
      address('10.0.1.8'),
      address('10.0.1.9'),
    ]);
    const { results } = await site.apply('import');
    assert.deepEqual(
      results.map(({ subject, code }) => `${String(subject)} ${code ?? 'applied'}`),
      ['10.0.2.0/24 applied', '127.0.0.0/24 invalid_request', '10.0.1.8 applied', '10.0.1.9 quota_exceeded'],
    );
  });

  it("importing discovered resources stops at the request's limit, and the next request imports more", async () => {
    const site = await startDriftSite();
    await site.see(SITE);
    const reports: number[][] = [];
    for (let remaining = 1; remaining > 0;) {
      const report = await site.remedies.apply(SCOPE, { remedy: 'import', filter: {}, limit: 3 });
      ({ remaining } = report);
      reports.push([report.applied, remaining]);
    }
    assert.deepEqual(reports, [
      [3, 4],
      [3, 1],
      [1, 0],
    ]);
  });

  it('importing discovered addresses never gives an address to two owners, even during other allocations and imports', async () => {
    const site = await startDriftSite({ cidr: '10.0.1.0/24' });
    await site.see(Array.from({ length: 120 }, (_, nth) => address(`10.0.1.${nth + 2}`, { vm: `i-${nth}` })));
    const imports = Promise.all([site.apply('import'), site.apply('import')]);
    const ips: string[] = [];
    for (let nth = 0; nth < 30; nth++) ips.push((await site.give({ network: 'default', vm_id: `vm-${nth}` })).ip);
    const [a, b] = await imports;
    const network = site.pool.network('default');
    assert.equal(network.count, 30 + a.applied + b.applied);
    const owners = ips.map((ip) => network.byOffset(network.offsetOf(ip) ?? 0n)?.vm_id);
    assert.deepEqual(
      owners,
      Array.from({ length: 30 }, (_, nth) => `vm-${nth}`),
    );
    assert.deepEqual(await site.lines(), []);
  });
});
