import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite, type Faults } from '../../../../../src/features/clouds/provider/fake/site.ts';
import { FAKE } from '../../../../../src/features/clouds/provider/fake/type.ts';
import { testContext } from '../context.ts';
import { describeProvider, type SeededSite } from '../provider.conformance.ts';
import { never, pagesOf, resourcesOf } from '../reading.ts';

const AT = { account: 'onprem:lab', region: '' };
const subnet = (n: number): Resource => ({ kind: 'subnet', id: `s${n}`, network: 'n', cidrs: [`10.0.${n}.0/24`] });
const RESOURCES: Resource[] = [
  { kind: 'network', id: 'n', cidrs: ['10.0.0.0/16'] },
  ...[1, 2, 3, 4, 5].map(subnet),
  { kind: 'address', id: 'a', ip: '10.0.1.5', source: 'interface', mac: '52:54:00:00:00:01', vm: 'v' },
  { kind: 'vm', id: 'v' },
];

function seeded(faults: Faults = {}, now = Date.now) {
  const site = new FakeSite(now);
  site.put(AT, ...RESOURCES);
  site.pageSize = 2;
  site.faults = faults;
  const context = testContext({ now });
  const provider = fakeProvider(site, context, ['subnets', 'events']);
  const ids = async () => resourcesOf(await pagesOf(provider, 'subnet', AT)).map(({ id }) => id);
  return { site, context, provider, ids };
}

function fixture(faults: Faults): SeededSite {
  const { site } = seeded(faults);
  return {
    type: { name: 'fake', settings: {}, create: (_, context) => fakeProvider(site, context) },
    settings: {},
    expected: [{ ...AT, resources: RESOURCES }],
    fail(fault) {
      site.faults = { intercept: () => fault };
      return () => (site.faults = faults);
    },
  };
}

describeProvider('a fake site', () => fixture({}));
describeProvider('a fake site with faults', () => fixture({ throttleEvery: 3, hasRaggedPages: true, skewMs: 900_000 }));

const NO_FAULTS = 'no setting makes it fail';
describeProvider(
  'the fake site of settings',
  () => ({
    type: FAKE,
    settings: { accounts: '2', regions: '2', subnets: '9', page_size: '4', throttle_every: '5' },
    expected: [
      {
        account: 'onprem:fake-2',
        region: 'region-2',
        resources: [
          { kind: 'network', id: 'net-2-2', cidrs: ['10.2.8.0/21'] },
          { kind: 'subnet', id: 'subnet-2-2-9', network: 'net-2-2', cidrs: ['10.2.9.0/27'], gateway: '10.2.9.1' },
        ],
      },
    ],
  }),
  { throttled: NO_FAULTS, transient: NO_FAULTS, denied: NO_FAULTS },
);

describe('faults of a fake site', () => {
  it('the fake cloud can simulate lag, so that a list shows an added or removed subnet only on the next read', async () => {
    const { site, ids } = seeded({ lag: 1 });
    site.put(AT, subnet(6));
    site.remove(AT, 'subnet', 's1');
    assert.deepEqual(await ids(), ['s1', 's2', 's3', 's4', 's5']);
    assert.deepEqual(await ids(), ['s2', 's3', 's4', 's5', 's6']);
  });

  it('discovery of the fake cloud omits a subnet that has no CIDR yet', async () => {
    const { site, ids } = seeded();
    site.put(AT, { kind: 'subnet', id: 's0', network: 'n', cidrs: [] });
    assert.deepEqual(await ids(), ['s1', 's2', 's3', 's4', 's5']);
  });

  it('the fake cloud can make a subnet unreadable, so that the subnet list omits it and is marked as incomplete', async () => {
    const { provider, ids } = seeded({ unreadable: ['s2'] });
    assert.deepEqual(await ids(), ['s1', 's3', 's4', 's5']);
    assert.equal((await pagesOf(provider, 'subnet', AT))[0]?.isPartial, true);
  });

  it('the fake cloud can refuse the first request because of clock skew', async () => {
    const { provider, context } = seeded({ skewMs: -900_000 });
    await provider.validate(never());
    assert.deepEqual(
      context.attempts.map(({ outcome }) => outcome),
      ['transient', 'ok'],
    );
  });

  it('the fake cloud rejects a page token that has expired', async () => {
    let now = 0;
    const { provider } = seeded({}, () => now);
    const [first] = await pagesOf(provider, 'subnet', AT);
    now += 2 * 3_600_000;
    await assert.rejects(pagesOf(provider, 'subnet', AT, first?.checkpoint), { failure: 'gone' });
  });

  it('the fake cloud tells a caller that waits for changes which account has changed', async () => {
    const { site, provider } = seeded();
    assert.deepEqual(await provider.waitForChanges?.(never()), [AT.account]);
    const next = provider.waitForChanges?.(never());
    site.put({ account: 'onprem:other', region: '' }, subnet(1));
    assert.deepEqual(await next, ['onprem:other']);
  });

  it('the fake cloud refuses to be configured with too many accounts', () => {
    const expected = { code: 'invalid_request', details: { field: 'settings.accounts' } };
    assert.throws(() => FAKE.create({ accounts: '201' }, testContext()), expected);
  });
});
