// A subscription with one of everything, for the fake of Azure.
import type { TestContext as Test } from 'node:test';
import { AZURE } from '../../../../../src/features/clouds/provider/azure/type.ts';
import { testContext, type TestContextOptions } from '../context.ts';
import type { WritableSite, WriteFault } from '../writing.ts';
import { type Call, FakeAzure, PRINCIPAL, SUBSCRIPTION, TOKEN } from './fake.ts';

export const EUROPE = { account: `azure:${SUBSCRIPTION}`, region: 'westeurope' } as const;

const GROUP = `/subscriptions/${SUBSCRIPTION}/resourceGroups/Shop-(EU)/providers`;
const MAIN = `${GROUP}/Microsoft.Network/virtualNetworks/Main`;

/** Whether a call changes something. */
export const isChange = ({ permission }: Call): boolean => /\/(write|delete)$/.test(permission);

function seededFake(): FakeAzure {
  const fake = new FakeAzure();
  const network = (name: string, location: string, ...addressPrefixes: string[]) => ({
    id: `${GROUP}/Microsoft.Network/virtualNetworks/${name}`,
    name,
    location,
    properties: { addressSpace: { addressPrefixes } },
  });
  const subnet = (name: string, properties: object) => ({
    id: `${MAIN}/subnets/${name}`,
    name,
    properties: { provisioningState: 'Succeeded', ...properties },
  });
  const nic = `${GROUP}/Microsoft.Network/networkInterfaces/web-nic`;
  const main = network('Main', 'westeurope', '10.0.0.0/15', 'fd00:0:0:0::/48');
  const subnets = [
    subnet('Web', { addressPrefixes: ['10.1.1.0/24', 'fd00:0:0:1::/64'], ipConfigurations: [{ id: `${nic}/a` }] }),
    subnet('sql', { addressPrefix: '10.1.2.0/29', serviceAssociationLinks: [{ id: `${MAIN}/link` }] }),
    subnet('bare', {}),
  ];
  fake.networks = [
    network('far', 'eastus', '10.8.0.0/16'),
    network('spare', 'westeurope', '10.9.0.0/16'),
    { ...main, tags: { team: 'web' }, properties: { ...main.properties, subnets } },
  ];
  // Azure does not keep to one spelling of a group.
  const inWeb = { subnet: { id: `${MAIN}/subnets/Web`.replace('Shop', 'SHOP') } };
  const ipConfigurations = [{ privateIPAddress: '10.1.1.4' }, { privateIPAddress: 'fd00:0:0:1:0:0:0:4' }, {}].map(
    (address) => ({ properties: { ...address, ...inWeb } }),
  );
  const virtualMachine = { id: `${GROUP}/Microsoft.Compute/virtualMachines/web-1` };
  const properties = { macAddress: '00-0D-3A-1B-C7-21', virtualMachine, ipConfigurations };
  fake.interfaces = [{ id: nic, name: 'web-nic', location: 'westeurope', properties }];
  return fake;
}

/** A fake with that subscription, and the calls that it gets. */
export async function openSite() {
  const fake = seededFake();
  const calls: Call[] = [];
  const record = (call: Call) => void calls.push(call);
  fake.intercept = record;
  const site = {
    type: AZURE,
    settings: { subscriptions: SUBSCRIPTION, regions: 'westeurope,eastus', credentials: 'principal', ca: 'ca' },
    ...(await fake.open()),
    place: { ...EUROPE, parent: 'shop-(eu)/main' },
    cidr: (n) => `10.0.${n}.0/24`,
    credentials: [PRINCIPAL.clientSecret, TOKEN],
    occupy({ id }) {
      const { properties } = fake.networks[2]!.properties.subnets!.find(({ name }) => id.endsWith(`/${name}`))!;
      properties.ipConfigurations = [{}];
      return () => (properties.ipConfigurations = []);
    },
    fail(fault: WriteFault) {
      fake.intercept = () => fault;
      return () => (fake.intercept = record);
    },
  } satisfies WritableSite;
  return { ...site, fake, calls };
}

/** For one test: that site, and a provider of it. */
export async function providerOfFake(test: Test, options: TestContextOptions = {}) {
  const site = await openSite();
  test.after(site.close);
  return { ...site, provider: AZURE.create(site.settings, testContext({ ...site, ...options })) };
}
