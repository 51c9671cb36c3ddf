import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Drift, DriftSummary, Mapping } from '../../../../../src/api/schemas/drift.ts';
import type { Summary } from '../../../../../src/api/schemas/summary.ts';
import { assertError } from '../../../../support/error-response.ts';
import { address, keyOf, NORTH, startDriftSite, subnet, vpc } from './site.ts';

async function start() {
  const site = await startDriftSite();
  await site.see([subnet('b', '10.0.10.0/24'), subnet('a', '10.0.9.0/24'), vpc('10.0.0.0/16')]);
  const lan = { provider: 'arp', account: 'onprem:arp', region: '' };
  await site.see([subnet('lan', '172.16.0.0/24'), address('172.16.0.9')], lan);
  return site;
}

const ALL = [
  'in_use_but_free 172.16.0.9',
  'unmanaged 10.0.0.0/16',
  'unmanaged 10.0.9.0/24',
  'unmanaged 10.0.10.0/24',
  'unlinked 172.16.0.0/24',
];

describe('the list of drift', () => {
  it('the drift list is sorted by severity and then by address, and can be filtered', async () => {
    const site = await start();
    assert.deepEqual(await site.lines(), ALL);
    await site.patch('/networks/default', { labels: { team: 'web' } });
    for (const [query, count] of Object.entries({
      'severity=critical,info': 2,
      'kind=unmanaged': 3,
      'provider=arp': 2,
      'account=aws:1&region=north': 3,
      'region=south': 0,
      'region=south,north': 3,
      'within=10.0.8.0/22': 2,
      'containing=10.0.9.1': 2,
      'label=team%3Dweb': 2,
      'platform=kvm': 0,
      'vrf=blue': 0,
      'network=default': 2,
    })) {
      assert.equal((await site.list(`?${query}`)).length, count, query);
    }
    assertError(await site.get('/drift?kind=odd'), 400, 'invalid_request', 'kind');
  });

  it('the next page of the drift list is correct even if the last finding of the previous page has been resolved meanwhile', async () => {
    const site = await start();
    const first = await site.get<Drift[]>('/drift?limit=2');
    await site.remedy({ remedy: 'import', ids: [first.body[1]?.id], dry_run: false });
    assert.deepEqual(await site.lines(), ALL.toSpliced(1, 1));
    const next = /<\/api\/v1\/drift(.*)>/.exec(first.get('Link') ?? '')?.[1];
    assert.deepEqual(await site.lines(next), ALL.slice(2, 4));
  });

  it('the drift list is computed once for concurrent callers, and again only after a change', async () => {
    const site = await start();
    const all = site.observed.all.bind(site.observed);
    let passes = 0;
    site.observed.all = () => (passes++, all());
    await site.list();
    const once = passes;
    await site.list();
    assert.equal(passes, once);
    await site.give({ network: 'default', vm_id: 'a', ip: '172.16.0.9' });
    for (const lines of await Promise.all([site.lines(), site.lines(), site.lines()])) {
      assert.deepEqual(lines, ALL.slice(1));
    }
    assert.equal(passes, 2 * once);
  });

  it('drift that a user ignores until a date is left out of lists, counts, and automatic fixes until that date', async () => {
    const site = await start();
    const [{ id } = assert.fail()] = await site.list();
    const ignore = (until: string) => site.post<Drift>(`/drift/items/${id}/ignore`, { reason: 'a printer', until });
    assertError(await ignore('2020-01-01'), 400, 'invalid_request', 'until');
    assert.deepEqual((await ignore('2026-01-03')).body.ignored, {
      reason: 'a printer',
      until: '2026-01-03T00:00:00.000Z',
      by: 'anonymous',
    });
    assert.deepEqual([await site.lines(), await site.lines('?status=ignored')], [ALL.slice(1), ALL.slice(0, 1)]);
    const { total, ignored, by_severity } = (await site.get<DriftSummary>('/drift/summary')).body;
    assert.deepEqual([total, ignored, by_severity], [4, 1, { critical: 0, warning: 3, info: 1 }]);
    assert.equal((await site.apply('decline')).applied, 0);
    site.pass(86_400_000);
    assert.deepEqual(await site.lines(), ALL);
    await ignore('2027-01-01');
    await site.remove(`/drift/items/${id}/ignore`).expect(204);
    assert.deepEqual(await site.lines(), ALL);
  });
});

describe('the summary of the site', () => {
  it('GET /summary counts the critical drift found by the last comparison with the clouds, without starting a new comparison', async () => {
    const site = await start();
    const count = async (query = '') => (await site.get<Summary>(`/summary${query}`)).body.critical_drift;
    assert.equal(await count(), 0);
    const [{ id } = assert.fail()] = await site.list();
    assert.deepEqual([await count(), await count('?account=aws:1'), await count('?vrf=blue')], [1, 0, 0]);
    await site.post(`/drift/items/${id}/ignore`, { reason: 'a printer', until: '2027-01-01' });
    assert.equal(await count(), 0);
  });

  type Site = Awaited<ReturnType<typeof startDriftSite>>;
  const criticalIn = async (site: Site) => (await site.get<Summary>('/summary')).body.critical_drift;

  for (const [title, cure] of Object.entries({
    'the VPC is mapped to another VRF': (site: Site) =>
      site.post('/drift/vrfs', { observation: keyOf(vpc('')), vrf: 'blue' }),
    'the network is moved to another VRF': (site: Site) => site.post('/networks/lab/move', { vrf: 'blue' }),
    'the network gets the CIDR of the subnet': (site: Site) => site.patch('/networks/lab', { cidr: '10.0.8.0/23' }),
  })) {
    it(`GET /summary stops counting an overlap as soon as ${title}`, async () => {
      const site = await startDriftSite();
      await site.post('/networks', { name: 'lab', cidr: '10.0.8.0/24' });
      await site.see([vpc('10.0.0.0/16'), subnet('a', '10.0.8.0/23')]);
      assert.deepEqual([await site.lines('?severity=critical'), await criticalIn(site)], [['overlap 10.0.8.0/23'], 1]);
      const { status, text } = await cure(site);
      assert.equal(status, 200, text);
      assert.deepEqual([await criticalIn(site), await site.lines('?severity=critical')], [0, []]);
    });
  }

  for (const [title, cure] of Object.entries({
    'its link is removed': (site: Site) => site.remove('/drift/links/lab'),
    'the network gets the CIDR of the subnet': (site: Site) => site.patch('/networks/lab', { cidr: '10.0.8.0/23' }),
  })) {
    it(`GET /summary stops counting a different CIDR as soon as ${title}`, async () => {
      const site = await startDriftSite();
      const observed = subnet('a', title.includes('link') ? '10.0.20.0/24' : '10.0.8.0/23');
      await site.post('/networks', { name: 'lab', cidr: '10.0.8.0/24' });
      await site.see([vpc('10.0.0.0/16'), observed]);
      await site.post('/drift/links', { observation: keyOf(observed), network: 'lab' });
      assert.deepEqual([(await site.list('?kind=cidr_mismatch')).length, await criticalIn(site)], [1, 1]);
      await cure(site);
      assert.deepEqual([await criticalIn(site), await site.lines('?severity=critical')], [0, []]);
    });
  }
});

describe('mappings and rules', () => {
  it('a discovered VPC can be mapped to a VRF manually or by a rule, but cannot be remapped after it is imported', async () => {
    const site = await startDriftSite();
    await site.see([vpc('10.0.0.0/16')]);
    const map = (vrf: string | null) => site.post<Mapping>('/drift/vrfs', { observation: keyOf(vpc('')), vrf });
    const mapped = ({ vrf, mapped_by }: Mapping) => `${vrf} ${mapped_by}`;
    assert.equal((await site.post('/drift/rules', { name: 'apart', to_vrf: '{account}.{region}' })).status, 200);
    assert.equal(mapped((await map('blue')).body), 'blue hand');
    assert.equal(mapped((await map(null)).body), 'aws-1.north rule');
    await site.apply('import');
    await site.remove('/drift/rules/apart').expect(204);
    assert.deepEqual((await site.get<Mapping[]>('/drift/vrfs')).body.map(mapped), ['aws-1.north link']);
    assertError(await map('blue'), 400, 'invalid_request', 'vrf');
  });

  it('the API refuses a rule for handling drift if the rule sets nothing, or sets an option that does not apply to its kind of drift', async () => {
    const site = await startDriftSite();
    const rules = [
      ['severity', { provider: NORTH.provider }],
      ['kind', { kind: 'moved', to_vrf: 'a' }],
      ['kind', { kind: 'moved', unseen_days: 3 }],
      ['to_vrf', { to_vrf: '{vpc}' }],
    ] as const;
    for (const [field, rule] of rules) {
      assertError(await site.post('/drift/rules', { name: 'a', ...rule }), 400, 'invalid_request', field);
    }
  });
});
