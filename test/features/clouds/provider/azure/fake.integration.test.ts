import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { clientsOf } from '../clients.ts';
import { setEnvironment, without } from '../environment.ts';
import { never } from '../reading.ts';
import { creationIn } from '../writing.ts';
import { SUBSCRIPTION, TOKEN } from './fake.ts';
import { providerOfFake } from './site.ts';

/** What is used of NetworkManagementClient. Its results have the members of `properties` beside the others. */
interface Client {
  readonly virtualNetworks: { listAll(): AsyncIterable<object> };
  readonly networkInterfaces: { listAll(): AsyncIterable<object> };
  readonly subnets: {
    beginCreateOrUpdateAndWait(...names: [string, string, string, object]): Promise<{ provisioningState: string }>;
    beginDeleteAndWait(...names: [string, string, string]): Promise<void>;
  };
}

async function open(t: TestContext) {
  const site = await providerOfFake(t);
  t.after(setEnvironment(without(/^(https?|all)_proxy$/i)));
  const load = clientsOf('azure');
  const { NetworkManagementClient } = load('@azure/arm-network') as Record<string, new (...all: unknown[]) => Client>;
  const credential = { getToken: () => Promise.resolve({ token: TOKEN, expiresOnTimestamp: Infinity }) };
  const options = { endpoint: site.fake.origin, tlsOptions: { ca: site.secrets.ca } };
  return { ...site, client: new NetworkManagementClient!(credential, SUBSCRIPTION, options) };
}

/** Moves the members of each `properties` one level up. The client does that only for those that its model has there. */
function flatten(all: readonly object[]): unknown {
  return JSON.parse(JSON.stringify(all), (_, value: { properties?: object } | null) => {
    if (!value?.properties) return value;
    const { properties, ...others } = value;
    return { ...others, ...properties };
  });
}

/** The client adds these. */
function withoutDefaults(all: readonly object[]): unknown {
  const added = /^(enable\w+Protection|private\w+NetworkPolicies)$/;
  return JSON.parse(JSON.stringify(all), (name, value: unknown) => (added.test(name) ? undefined : value));
}

describe("the fake of Azure, for Microsoft's client", () => {
  it("Microsoft's Azure SDK can list all virtual networks and interfaces from the tests' fake Azure server", async (t) => {
    const { client, fake } = await open(t);
    assert.deepEqual(withoutDefaults(await Array.fromAsync(client.virtualNetworks.listAll())), flatten(fake.networks));
    assert.deepEqual(
      withoutDefaults(await Array.fromAsync(client.networkInterfaces.listAll())),
      flatten(fake.interfaces),
    );
  });

  it("Microsoft's client can create and delete a subnet in the fake Azure, and gets the errors of failed operations", async (t) => {
    const site = await open(t);
    const { client, fake, provider } = site;
    const creation = creationIn(site, 1);
    const create = (name: string, addressPrefix: string) =>
      client.subnets.beginCreateOrUpdateAndWait('Shop-(EU)', 'Main', name, { addressPrefix });
    const found = async () => (await provider.writer!.inspect(creation, never())).subnet;

    assert.equal((await create(`w1_ippool_${creation.mark}`, creation.cidr)).provisioningState, 'Succeeded');
    assert.deepEqual((await found())?.tags, { ippool: creation.mark });
    await assert.rejects(create(randomUUID(), creation.cidr), { code: 'NetcfgSubnetRangesOverlap' });
    await client.subnets.beginDeleteAndWait('Shop-(EU)', 'Main', `w1_ippool_${creation.mark}`);
    assert.equal(await found(), undefined);
    fake.failure = { code: 'InternalServerError', message: 'It has gone wrong' };
    await assert.rejects(create('failing', creation.cidr), /InternalServerError.*It has gone wrong/);
  });
});
