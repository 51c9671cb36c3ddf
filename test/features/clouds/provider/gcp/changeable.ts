import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import { rewriting } from '../site-scenario.ts';
import { LINK } from './fake-wire.ts';
import { FakeGoogle } from './fake.ts';

const network = `${LINK}shop/global/networks/main`;
const REGION = 'shop/regions/europe-west1';
const ZONE = 'shop/zones/europe-west1-b';

/** A fake with a network for the scenario. */
export function changeableGoogle() {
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
  return { fake, type: GCP, settings: { projects: 'shop' }, ...changes };
}
