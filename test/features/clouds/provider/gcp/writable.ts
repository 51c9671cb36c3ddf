import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import type { WritableSite } from '../writing.ts';
import { LINK } from './fake-wire.ts';
import { type Call, FakeGoogle, TOKEN } from './fake.ts';
import { openFake } from './site.ts';

export const REGION = 'host-net/regions/europe-west1';
/** In the project that uses the shared network. */
export const INSTANCES = 'shop/zones/europe-west1-b/instances';

/** Whether a call changes something. */
export const isChange = ({ permission }: Call): boolean => /\.(create|update|delete)$/.test(permission);

/** A fake with an empty network that a second project uses, and the calls that it gets. */
export async function writableGoogle() {
  const fake = new FakeGoogle();
  const calls: Call[] = [];
  const record = (call: Call) => void calls.push(call);
  fake.projects = ['host-net', 'shop'];
  fake.pageSize = 5;
  fake.intercept = record;
  for (const project of fake.projects) {
    fake.set(`${project}/regions`, [{ name: 'europe-west1', zones: [`${LINK}${project}/zones/europe-west1-b`] }]);
  }
  fake.set('host-net/global/networks', [{ name: 'main' }]);
  const { url, environment, close } = await openFake(fake);
  const site = {
    type: GCP,
    settings: { projects: 'host-net,shop', regions: 'europe-west1' },
    environment,
    place: { account: 'gcp:host-net', region: 'europe-west1', parent: 'main' },
    cidr: (n) => `10.0.${n}.0/24`,
    credentials: [TOKEN],
    occupy({ id }: { id: string }) {
      const networkInterfaces = [{ name: 'nic0', subnetwork: `${LINK}${REGION}/subnetworks/${id}` }];
      fake.set(INSTANCES, [{ id: '1', name: 'web-1', networkInterfaces }]);
      return () => fake.set(INSTANCES, []);
    },
    fail(fault) {
      fake.intercept = (call) => (record(call), isChange(call) ? fault : undefined);
      return () => (fake.intercept = record);
    },
    close,
  } satisfies WritableSite;
  return { ...site, fake, url, calls };
}
