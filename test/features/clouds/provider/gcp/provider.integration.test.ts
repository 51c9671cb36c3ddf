import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { addressesOfInstance } from '../../../../../src/features/clouds/provider/gcp/resources.ts';
import { parse } from 'yaml';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import { describeProvider } from '../provider.conformance.ts';
import { type Located, never, pagesOf, readSite, resourcesOf } from '../reading.ts';
import { LINK } from './fake-wire.ts';
import { TOKEN } from './fake.ts';
import { EVERYTHING, openFake, providerOfFake, seededFake } from './site.ts';

const SHOP = { account: 'gcp:shop', region: 'europe-west1' };
const inWeb = { kind: 'address', network_account: 'gcp:host-net', subnet: 'web' } as const;
const DB = { ...inWeb, id: 'db', name: 'db', tags: { team: 'data' }, ip: '10.0.1.5', source: 'static' } as const;
const vm = '18446744073709551615';

const SITE: Located[] = [
  {
    account: 'gcp:host-net',
    region: '',
    resources: [
      { kind: 'address', id: 'front', name: 'front', ip: '203.0.113.9', source: 'static' },
      { kind: 'network', id: 'default', name: 'default', cidrs: [], is_default: true },
      { kind: 'network', id: 'legacy', name: 'legacy', cidrs: ['10.240.0.0/16'] },
      { kind: 'network', id: 'main', name: 'main', cidrs: ['fd20:1:2::/48'] },
      { kind: 'subnet', id: 'sql', name: 'sql', network: 'main', cidrs: ['10.8.0.0/20'], is_reserved: true },
    ],
  },
  {
    account: 'gcp:host-net',
    region: 'europe-west1',
    resources: [
      { kind: 'subnet', id: 'six', name: 'six', network: 'main', cidrs: ['2001:db8:0:7::/64'] },
      {
        kind: 'subnet',
        id: 'web',
        name: 'web',
        network: 'main',
        cidrs: ['10.0.1.0/24', '10.4.0.0/14', 'fd20:1:2::/64'],
        gateway: '10.0.1.1',
        reserved: ['10.0.1.0', '10.0.1.1', '10.0.1.254', '10.0.1.255'],
      },
    ],
  },
  {
    ...SHOP,
    resources: [
      ...['10.0.1.10', '10.0.1.11', 'fd20:1:2::1:0:0'].map((ip): Resource => {
        const names = { id: `${vm}/nic0/${ip}`, name: 'web-1', hostname: 'web-1.example.com' };
        return { ...inWeb, ...names, ip, source: 'interface', network: 'main', vm };
      }),
      { ...DB, network: 'main' },
    ],
  },
];

describeProvider('a fake of Google Cloud', async () => {
  const fake = seededFake();
  const { environment, close } = await openFake(fake);
  return {
    type: GCP,
    settings: EVERYTHING,
    environment,
    expected: SITE,
    credentials: [TOKEN],
    fail(fault) {
      fake.intercept = () => fault;
      return () => (fake.intercept = () => undefined);
    },
    close,
  };
});

describe('resources of Google Cloud', () => {
  it('Google Cloud discovery lists no resource twice across projects and regions, and omits resources that have no IP address', async (t) => {
    const { provider } = await providerOfFake(t);
    assert.deepEqual(
      (await readSite(provider)).filter(({ resources }) => resources.length > 0),
      SITE,
    );
  });

  const HOST = { ...SHOP, account: 'gcp:host-net' };
  const region = 'host-net/regions/europe-west1';
  const network = `${LINK}host-net/global/networks/main`;
  const subnetwork = `${LINK}${region}/subnetworks/web`;

  it('Google Cloud discovery lists a reserved IP range as individual addresses if it lies in a subnetwork, and as a subnet if not', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.set(`${region}/addresses`, [
      { name: 'run', address: '10.0.1.16', prefixLength: 28, purpose: 'SERVERLESS', subnetwork },
      { name: 'web', address: '10.9.0.0', prefixLength: 29, purpose: 'IPSEC_INTERCONNECT', network },
    ]);
    assert.deepEqual(
      resourcesOf(await pagesOf(provider, 'address', HOST)).map((each) => each.kind === 'address' && each.ip),
      Array.from({ length: 16 }, (_, nth) => `10.0.1.${16 + nth}`),
    );
    const range = { id: 'addresses/web', name: 'web', network: 'main', cidrs: ['10.9.0.0/29'], is_reserved: true };
    const [first, ...subnetworks] = resourcesOf(await pagesOf(provider, 'subnet', HOST));
    assert.deepEqual([first, subnetworks.length], [{ kind: 'subnet', ...range }, 2]);
  });

  it("Google Cloud discovery lists every address of a VM's alias IP range that lies in the subnetwork's primary range", async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const nic = { name: 'nic0', network, subnetwork, aliasIpRanges: [{ ipCidrRange: '10.0.1.32/30' }] };
    fake.set('host-net/zones/europe-west1-b/instances', [{ id: '3', name: 'alias', networkInterfaces: [nic] }]);
    assert.equal(resourcesOf(await pagesOf(provider, 'address', HOST)).length, 4);
  });

  it("Google Cloud discovery lists the first address of a VM's IPv6 alias range", () => {
    const nic = { name: 'nic0', network, subnetwork, aliasIpv6Ranges: [{ ipCidrRange: 'fd20:0:0:1:0:5:0:0/96' }] };
    const found = addressesOfInstance({ id: '3', name: 'alias', networkInterfaces: [nic] }, 'host-net');
    assert.deepEqual(
      found.map(({ ip }) => ip),
      ['fd20::1:0:5:0:0'],
    );
  });

  it('Google Cloud subnetworks that cannot contain VMs are marked as reserved', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const ordinary = ['PRIVATE', 'PRIVATE_RFC_1918'];
    const special = ['GLOBAL_MANAGED_PROXY', 'PRIVATE_NAT', 'PRIVATE_SERVICE_CONNECT', 'REGIONAL_MANAGED_PROXY'];
    fake.set(
      `${region}/subnetworks`,
      [...ordinary, ...special].map((purpose, nth) => ({
        name: purpose,
        purpose,
        network,
        ipCidrRange: `10.2.${nth}.0/24`,
      })),
    );
    const subnets = resourcesOf(await pagesOf(provider, 'subnet', HOST));
    assert.deepEqual(
      subnets.flatMap((each) => ('is_reserved' in each ? each.id : [])),
      special,
    );
  });

  it('a Google Cloud read that exceeds an API quota fails as "throttled", with a retry delay of one minute', async (t) => {
    const { fake, context } = await providerOfFake(t);
    const once = GCP.create(EVERYTHING, { ...context, call: (_, signal, send) => send(signal) });
    fake.intercept = () => 'throttled';
    await assert.rejects(pagesOf(once, 'subnet', HOST), { failure: 'throttled', retryAfterMs: 60_000 });
  });

  it("Google Cloud discovery lists a static address without its VPC if the Shared VPC's host project cannot be read", async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.intercept = ({ path }) => (path.startsWith('host-net/') ? 'denied' : undefined);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'address', SHOP)).at(-1), DB);
  });

  it("listing a Google Cloud region's addresses fails with a transient error while one of its zones is down", async (t) => {
    const { provider, fake } = await providerOfFake(t);
    fake.intercept = ({ path }) => (path.includes('europe-west1-c') ? 'transient' : undefined);
    await assert.rejects(pagesOf(provider, 'address', SHOP), { failure: 'transient' });
  });
});

describe('projects of Google Cloud', () => {
  it('Google Cloud discovery lists all regions for every project, even if the first configured project has been deleted', async (t) => {
    const { provider } = await providerOfFake(t, { projects: 'deleted,shop' });
    const regions = ['', 'europe-west1', 'us-east1'];
    assert.deepEqual(await Array.fromAsync(provider.accounts(never())), [
      { key: 'gcp:deleted', name: 'deleted', regions },
      { key: 'gcp:shop', name: 'shop', regions },
    ]);
    await assert.rejects(provider.validate(never()), { failure: 'gone' });
  });

  it('Google Cloud discovery uses the configured regions, and fails with "denied" for a region that does not exist', async (t) => {
    const { provider } = await providerOfFake(t, { projects: 'shop', regions: 'mars-north1' });
    assert.deepEqual((await Array.fromAsync(provider.accounts(never())))[0]?.regions, ['', 'mars-north1']);
    await assert.rejects(pagesOf(provider, 'address', { ...SHOP, region: 'mars-north1' }), { failure: 'denied' });
  });
});

describe('changes in Google Cloud', () => {
  it('polling Google Cloud Pub/Sub reports each changed project once, and acknowledges all messages, even invalid ones', async (t) => {
    const { provider, fake } = await providerOfFake(t);
    const entry = (project_id: unknown, insertId: string) =>
      JSON.stringify({ insertId, resource: { labels: { project_id } } });
    fake.messages = [entry('shop', '1'), 'no JSON', 'null', entry(7, '2'), entry('host-net', '3'), entry('shop', '4')];
    assert.deepEqual(await provider.waitForChanges?.(never()), ['gcp:shop', 'gcp:host-net']);
    assert.deepEqual(fake.messages, []);
    assert.deepEqual(await provider.waitForChanges?.(never()), []);
  });

  it('a poll for Google Cloud change notifications returns an empty list, not an error, after 20 seconds without a response', async (t) => {
    const { provider, fake, context } = await providerOfFake(t);
    await provider.validate(never());
    t.mock.timers.enable({ apis: ['setTimeout'] });
    fake.intercept = () => {
      t.mock.timers.tick(20_000);
      return 'silent';
    };
    assert.deepEqual(await provider.waitForChanges?.(never()), []);
    assert.deepEqual(context.attempts.at(-1), { operation: 'subscriptions.pull', outcome: 'ok' });
  });
});

describe('the role for Google Cloud', () => {
  it('the IAM role in gcp-role.yaml lists exactly the permissions that Google Cloud discovery uses', async (t) => {
    const { provider, calls } = await providerOfFake(t);
    await provider.validate(never());
    await readSite(provider);
    await provider.waitForChanges?.(never());
    const text = readFileSync(new URL('../../../../../config/providers/gcp-role.yaml', import.meta.url), 'utf8');
    const { includedPermissions } = parse(text) as { includedPermissions: string[] };
    assert.deepEqual(new Set(calls.map(({ permission }) => permission)), new Set(includedPermissions));
  });
});
