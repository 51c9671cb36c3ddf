// A shared VPC with one of everything, for the fake of Google Cloud.
import type { TestContext as Test } from 'node:test';
import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import type { ProviderSettings } from '../../../../../src/features/clouds/provider/provider.ts';
import { testContext, type TestContextOptions } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { serve } from '../fake-server.ts';
import { LINK } from './fake-wire.ts';
import { type Call, FakeGoogle, gcpEnvironment, SUBSCRIPTION } from './fake.ts';

/** Turns on everything that the provider can do. `shop` uses the network of `host-net`. */
export const EVERYTHING = { projects: 'host-net,shop', subscription: SUBSCRIPTION } as const;

const network = `${LINK}host-net/global/networks/main`;
const subnetwork = `${LINK}host-net/regions/europe-west1/subnetworks/web`;

/** A fake with these projects, in pages of two. */
export function seededFake(): FakeGoogle {
  const fake = new FakeGoogle();
  fake.projects = ['host-net', 'shop'];
  fake.pageSize = 2;
  for (const project of fake.projects) {
    const zones = (...names: string[]) => names.map((name) => `${LINK}${project}/zones/${name}`);
    fake.set(`${project}/regions`, [
      { name: 'us-east1', zones: zones('us-east1-b') },
      { name: 'europe-west1', zones: zones('europe-west1-c', 'europe-west1-b') },
    ]);
  }
  fake.set('host-net/global/networks', [
    { name: 'default', autoCreateSubnetworks: true },
    { name: 'legacy', IPv4Range: '10.240.0.0/16' },
    { name: 'main', autoCreateSubnetworks: false, internalIpv6Range: 'fd20:1:2:0:0:0:0:0/48' },
  ]);
  fake.set('host-net/global/addresses', [
    { name: 'front', address: '203.0.113.9', addressType: 'EXTERNAL' },
    { name: 'sql', address: '10.8.0.0', prefixLength: 20, purpose: 'VPC_PEERING', network },
  ]);
  fake.set('host-net/regions/europe-west1/subnetworks', [
    { name: 'bare', network },
    { name: 'six', network, stackType: 'IPV6_ONLY', externalIpv6Prefix: '2001:db8:0:7:0:0:0:0/64' },
    {
      name: 'web',
      network,
      ipCidrRange: '10.0.1.0/24',
      gatewayAddress: '10.0.1.1',
      secondaryIpRanges: [{ rangeName: 'pods', ipCidrRange: '10.4.0.0/14' }],
      internalIpv6Prefix: 'fd20:1:2:0:0:0:0:0/64',
    },
  ]);
  fake.set('shop/regions/europe-west1/addresses', [
    {
      name: 'db',
      address: '10.0.1.5',
      region: `${LINK}shop/regions/europe-west1`,
      subnetwork,
      labels: { team: 'data' },
    },
    { name: 'pending', status: 'RESERVING' },
  ]);
  fake.set('shop/zones/europe-west1-c/instances', [
    {
      id: '18446744073709551615',
      name: 'web-1',
      zone: `${LINK}shop/zones/europe-west1-c`,
      hostname: 'web-1.example.com',
      metadata: { items: [{ key: 'startup-script', value: 'login hunter2' }] },
      networkInterfaces: [
        {
          name: 'nic0',
          network,
          subnetwork,
          networkIP: '10.0.1.10',
          ipv6Address: 'fd20:1:2:0:0:1:0:0',
          aliasIpRanges: [{ ipCidrRange: '10.0.1.11/32' }, { ipCidrRange: '10.4.0.0/24', subnetworkRangeName: 'pods' }],
        },
      ],
    },
    { id: '2', name: 'starting', status: 'PROVISIONING', networkInterfaces: [{ name: 'nic0', network, subnetwork }] },
  ]);
  return fake;
}

/** Serves a fake, and leads Google's library in this process to it until it is closed. */
export async function openFake(fake: FakeGoogle) {
  const server = await serve(fake.respond);
  const environment = gcpEnvironment(server.url);
  const restore = setEnvironment(environment);
  const close = () => {
    restore();
    return server.close();
  };
  return { url: server.url, environment, close };
}

/** For one test: a provider, the seeded fake that it reads, and the calls that the fake gets until it has another `intercept`. */
export async function providerOfFake(
  test: Test,
  settings: ProviderSettings = EVERYTHING,
  options: TestContextOptions = {},
) {
  const fake = seededFake();
  const calls: Call[] = [];
  fake.intercept = (call) => void calls.push(call);
  const { url, environment, close } = await openFake(fake);
  test.after(close);
  const context = testContext({ environment, ...options });
  return { fake, url, calls, context, provider: GCP.create(settings, context) };
}
