import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import {
  addressesOfInstance,
  type GcpAddress,
  type GcpNetwork,
  type Instance,
  type Subnetwork,
  translateGcpNetwork,
  translateGcpSubnet,
} from '../../../../../src/features/clouds/provider/gcp/resources.ts';
import { compiled } from '../../../../support/bundle.ts';
import { missingTools, pathOf } from '../../../../support/programs/tools.ts';
import { pagesOf, resourcesOf } from '../reading.ts';
import { FakeGoogle, TOKEN } from './fake.ts';
import { providerOfFake } from './site.ts';

interface Found {
  readonly networks: GcpNetwork[];
  readonly subnetworks: Subnetwork[];
  readonly addresses: GcpAddress[];
  readonly instances: Instance[];
  /** Only from the library. */
  readonly changes?: { readonly outcomes: string[]; readonly changed: Subnetwork; readonly left: Subnetwork[] };
}

async function readWith(client: string): Promise<Found> {
  const script = fileURLToPath(new URL('second-client.ts', import.meta.url));
  const isolated = ['--map-root-user', '--net', 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh'];
  const { stdout } = await promisify(execFile)('unshare', [
    ...isolated,
    process.execPath,
    ...(await compiled(script)),
    client,
  ]);
  return JSON.parse(stdout) as Found;
}

describe('the fake of Google Cloud', () => {
  it("the fake Google Cloud rejects test data with a collection, field, or type that Google's API does not define", () => {
    const fake = new FakeGoogle();
    assert.throws(() => fake.set('shop/global/subnetworks', []), /no list/);
    assert.throws(() => fake.set('shop/global/networks', [{ ipv4Range: '10.0.0.0/8' }]), /no field ipv4Range/);
    assert.throws(() => fake.set('shop/zones/z/instances', [{ id: 1 }]), /no uint64/);
  });

  it('the fake Google Cloud refuses unknown routes, parameters, and fields, and a missing token', async (t) => {
    const { url } = await providerOfFake(t);
    const statusOf = async (path: string, token = TOKEN) => {
      const response = await fetch(`${url}/compute/v1/projects/shop/${path}`, {
        headers: { authorization: `Bearer ${token}` },
      });
      await response.text();
      return response.status;
    };
    assert.equal(await statusOf('global/networks?maxResults=1&fields=items(name)'), 200);
    assert.equal(await statusOf('global/subnetworks'), 404);
    assert.equal(await statusOf('global/networks?pageSize=1'), 400);
    assert.equal(await statusOf('global/networks?fields=items(cidr)'), 400);
    assert.equal(await statusOf('global/networks', 'a.b.c'), 401);
  });

  const hasGcloud = pathOf('gcloud') !== undefined;
  if (!hasGcloud) {
    console.log('gcloud is missing: only @google-cloud/compute reads the fake of Google Cloud as a second client');
  }
  const skip = missingTools({ unshare: 'util-linux', ip: 'iproute2' });

  const found = new Map<string, Promise<Found>>();
  const foundBy = (client: string) => found.get(client) ?? found.set(client, readWith(client)).get(client)!;

  it(
    "Google's client library can create, patch, and delete a subnetwork in the fake Google Cloud, and receives its errors",
    { skip },
    async () => {
      const { outcomes, changed, left } = (await foundBy('library')).changes!;
      assert.deepEqual([outcomes, left], [['DONE', 'INVALID_USAGE', 'DONE', 'DONE'], []]);
      const { cidrs, tags } = translateGcpSubnet(changed)!;
      assert.deepEqual({ cidrs, tags }, { cidrs: ['10.1.0.0/24', '10.2.0.0/16'], tags: { ippool: 'mark' } });
    },
  );

  for (const client of hasGcloud ? ['library', 'gcloud'] : ['library']) {
    it(
      `Google's ${client} reads the same data from the fake Google Cloud as ippool's provider does`,
      { skip },
      async (t) => {
        const { networks, subnetworks, addresses, instances } = await foundBy(client);
        const { provider } = await providerOfFake(t);
        const ours = async (kind: 'network' | 'subnet' | 'address', project: string, region: string) =>
          resourcesOf(await pagesOf(provider, kind, { account: `gcp:${project}`, region }));

        assert.deepEqual(networks.map(translateGcpNetwork), await ours('network', 'host-net', ''));
        assert.deepEqual(
          subnetworks.flatMap((each) => translateGcpSubnet(each) ?? []),
          await ours('subnet', 'host-net', 'europe-west1'),
        );
        const inShop = (await ours('address', 'shop', 'europe-west1')).filter((each) => each.kind === 'address');
        assert.deepEqual(
          resourcesOf([{ resources: instances.flatMap((instance) => addressesOfInstance(instance, 'shop')) }]),
          inShop.filter(({ source }) => source === 'interface'),
        );
        assert.deepEqual(
          addresses.flatMap(({ address }) => address ?? []),
          inShop.filter(({ source }) => source === 'static').map(({ ip }) => ip),
        );
      },
    );
  }
});
