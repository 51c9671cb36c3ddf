import { GCP } from '../../../src/provider/gcp/type.ts';
import { describeScenario, rewriting } from '../site-scenario.ts';
import { FakeGoogle, LINK } from './fake.ts';
import { openFake } from './site.ts';

const network = `${LINK}shop/global/networks/main`;
const REGION = 'shop/regions/europe-west1';
const ZONE = 'shop/zones/europe-west1-b';

describeScenario(
  "Google's library and a fake",
  async () => {
    const fake = new FakeGoogle();
    fake.projects = ['shop'];
    fake.pageSize = 10;
    fake.set('shop/regions', [{ name: 'europe-west1', zones: [LINK + ZONE] }]);
    fake.set('shop/global/networks', [{ name: 'main' }]);
    const changes = rewriting((subnets) => {
      const subnetworks = subnets.map(({ name, cidr, gateway }) => ({
        name,
        network,
        ipCidrRange: cidr,
        gatewayAddress: gateway,
      }));
      const instances = subnets.flatMap(({ number, name, addresses }) =>
        addresses.map(({ ip }) => {
          const nic = { name: 'nic0', network, subnetwork: `${LINK}${REGION}/subnetworks/${name}`, networkIP: ip };
          return { id: String(number + 1), name: `vm-${number}`, zone: LINK + ZONE, networkInterfaces: [nic] };
        }),
      );
      fake.set(`${REGION}/subnetworks`, subnetworks);
      fake.set(`${ZONE}/instances`, instances);
    });
    const { environment, close } = await openFake(fake);
    return { type: GCP, settings: { projects: 'shop' }, environment, ...changes, close };
  },
  { rename: 'the name of a subnetwork is its id', mac: 'Compute Engine reports no MACs' },
);
