import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AZURE } from '../../../../../src/features/clouds/provider/azure/type.ts';
import { testContext } from '../context.ts';
import { describeProvider } from '../provider.conformance.ts';
import { type Located, never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { PRINCIPAL, SUBSCRIPTION } from './fake.ts';
import { EUROPE, openSite, providerOfFake } from './site.ts';

const network = 'shop-(eu)/main';
const SITE: Located[] = [
  {
    ...EUROPE,
    resources: [
      ...['10.1.1.4', 'fd00:0:0:1::4'].map((ip) => ({
        ...({ kind: 'address', id: `shop-(eu)/web-nic/${ip}`, name: 'web-nic', ip, source: 'interface' } as const),
        network,
        subnet: `${network}/web`,
        mac: '00:0d:3a:1b:c7:21',
        vm: 'shop-(eu)/web-1',
      })),
      { kind: 'network', id: network, name: 'Main', tags: { team: 'web' }, cidrs: ['10.0.0.0/15', 'fd00::/48'] },
      { kind: 'network', id: 'shop-(eu)/spare', name: 'spare', cidrs: ['10.9.0.0/16'] },
      {
        kind: 'subnet',
        id: `${network}/sql`,
        name: 'sql',
        network,
        cidrs: ['10.1.2.0/29'],
        gateway: '10.1.2.1',
        reserved: ['10.1.2.0', '10.1.2.1', '10.1.2.2', '10.1.2.3', '10.1.2.7'],
      },
      {
        kind: 'subnet',
        id: `${network}/web`,
        name: 'Web',
        network,
        cidrs: ['10.1.1.0/24', 'fd00:0:0:1::/64'],
        gateway: '10.1.1.1',
        reserved: ['10.1.1.0', '10.1.1.1', '10.1.1.2', '10.1.1.255', '10.1.1.3'].concat(
          ['', '1', '2', '3'].map((last) => `fd00:0:0:1::${last}`),
          'fd00::1:ffff:ffff:ffff:ffff',
        ),
      },
    ],
  },
  {
    ...EUROPE,
    region: 'eastus',
    resources: [{ kind: 'network', id: 'shop-(eu)/far', name: 'far', cidrs: ['10.8.0.0/16'] }],
  },
];

describeProvider('a fake of Azure', async () => ({ ...(await openSite()), expected: SITE }));

describe('listings of Azure', () => {
  it('Azure discovery lists each resource under its region, and omits resources that have no address yet', async (t) => {
    const { provider } = await providerOfFake(t);
    assert.deepEqual(await readSite(provider), SITE);
  });

  it('Azure discovery lists every address of a CIDR block that is assigned to a network interface', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.interfaces[0]!.properties.ipConfigurations = [{ properties: { privateIPAddress: '10.1.1.16/28' } }];
    assert.deepEqual(
      resourcesOf(await pagesOf(provider, 'address', EUROPE)).map((each) => each.kind === 'address' && each.ip),
      Array.from({ length: 16 }, (_, nth) => `10.1.1.${16 + nth}`),
    );
  });

  it('Azure discovery refuses a configured region that does not exist, provided that its role may list the regions', async (t) => {
    const { fake, ...site } = await providerOfFake(t);
    const provider = AZURE.create({ ...site.settings, regions: 'westeurop' }, testContext(site));
    const refusal = { failure: 'denied', message: /no region westeurop: correct settings.regions/ };
    await assert.rejects(provider.validate(never()), refusal);
    await assert.rejects(pagesOf(provider, 'network', { ...EUROPE, region: 'westeurop' }), refusal);
    fake.intercept = ({ path }) => (path.endsWith('/locations') ? 'denied' : undefined);
    await provider.validate(never());
  });

  it('Azure discovery does not follow a next-page URL that points to another server, even when it resumes a listing', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const other = await providerOfFake(t);
    fake.origin = other.fake.origin;
    const refusal = { failure: 'denied', message: /points outside/ };
    await assert.rejects(pagesOf(provider, 'network', EUROPE), refusal);
    await assert.rejects(pagesOf(provider, 'network', EUROPE, `virtualNetworks:${fake.origin}/`), refusal);
  });

  it('Azure discovery treats a 200 or 404 response with the body {} as a failure, not as an empty list or a deleted subscription', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    await provider.validate(never());
    for (const status of [200, 404]) {
      fake.intercept = () => ({ status, headers: {}, body: '{}' });
      await assert.rejects(pagesOf(provider, 'subnet', EUROPE), { failure: 'denied' });
    }
  });
});

describe('tokens of Azure', () => {
  it('the Azure provider keeps a token until shortly before it expires, or until it is refused', async (t) => {
    let now = 0;
    const { provider, fake, calls } = await providerOfFake(t, { now: () => now });
    const issuedBy = async (minutes: number) => {
      now = minutes * 60_000;
      await provider.validate(never());
      return calls.filter(({ permission }) => permission === 'token').length;
    };
    assert.deepEqual([await issuedBy(0), await issuedBy(54), await issuedBy(56)], [1, 1, 2]);
    fake.token = 'another';
    await assert.rejects(issuedBy(57), { failure: 'denied', message: /rejected \(InvalidAuthenticationToken\)$/ });
    assert.equal(await issuedBy(57), 3);
  });

  it('the Azure provider uses a changed client secret at once, and never sends the secret without TLS', async (t) => {
    const { provider, secrets, fake } = await providerOfFake(t);
    assert.equal(await provider.validate(never()), `service principal ${PRINCIPAL.clientId}`);
    secrets.principal = secrets.principal.replace(PRINCIPAL.clientSecret, 'outdated');
    await assert.rejects(provider.validate(never()), {
      failure: 'denied',
      message: /could not get a token for the service principal \(AADSTS7000215\)$/,
    });
    secrets.principal = secrets.principal.replace(fake.origin, fake.origin.replace('https', 'http'));
    await assert.rejects(provider.validate(never()), { failure: 'denied', message: /must begin with https/ });
  });
});

describe('settings of Azure', () => {
  const valid = { subscriptions: SUBSCRIPTION, regions: 'westeurope', credentials: 'principal' };
  for (const name of Object.keys(valid)) {
    it(`the Azure provider rejects its settings if ${name} is missing or looks like a path`, () => {
      const others = Object.fromEntries(Object.entries(valid).filter(([each]) => each !== name));
      for (const settings of [others, { ...others, [name]: '../x' }]) {
        assert.throws(() => AZURE.create(settings, testContext()), { details: { field: `settings.${name}` } });
      }
    });
  }
});
