// Reads the seeded fake with one of Google's own clients, and prints what it has found as JSON. The argument is `library` or
// `gcloud`; the library then changes the fake, too. fake.integration.test.ts runs this in a network namespace, where there is nothing to
// contact but the fake.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { clientsOf } from '../clients.ts';
import { TOKEN } from './fake.ts';
import { openFake, seededFake } from './site.ts';

type Method<Result> = (request: object) => Promise<[Result]>;
type Client = new (options: object) => {
  list: Method<object[]>;
  get: Method<{ fingerprint: string }>;
  wait: Method<{ status: string; error?: { errors: { code: string }[] } }>;
} & Record<'insert' | 'patch' | 'delete', Method<{ latestResponse: { name: string } }>>;

/** Creates a subnetwork, fails to create one within it, adds a range, and deletes it. Tells how each operation has ended. */
async function change(subnetworks: InstanceType<Client>, operations: InstanceType<Client>) {
  const region = { project: 'host-net', region: 'us-east1' };
  const target = { ...region, subnetwork: 'new' };
  const outcomes: string[] = [];
  const send = async (method: 'insert' | 'patch' | 'delete', request: object) => {
    const [{ latestResponse }] = await subnetworks[method]({ ...request, requestId: randomUUID() });
    const [{ status, error }] = await operations.wait({ ...region, operation: latestResponse.name });
    outcomes.push(error?.errors[0]?.code ?? status);
  };
  const resource = { network: 'projects/host-net/global/networks/main', ipCidrRange: '10.1.0.0/24' };
  await send('insert', { ...region, subnetworkResource: { ...resource, name: 'new', description: 'ippool=mark' } });
  await send('insert', { ...region, subnetworkResource: { ...resource, name: 'second' } });
  const [{ fingerprint }] = await subnetworks.get(target);
  const secondaryIpRanges = [{ rangeName: 'pods', ipCidrRange: '10.2.0.0/16' }];
  await send('patch', { ...target, subnetworkResource: { fingerprint, secondaryIpRanges } });
  const [changed] = await subnetworks.get(target);
  await send('delete', target);
  return { outcomes, changed, left: (await subnetworks.list(region))[0] };
}

async function withLibrary(url: string) {
  const options = { apiEndpoint: '127.0.0.1', port: Number(new URL(url).port), protocol: 'http', projectId: 'shop' };
  const open = (name: string) => {
    // The index of the package would load hundreds of clients, and 30 MB of generated code that none of them uses.
    const exported = clientsOf('google')(`@google-cloud/compute/build/src/v1/${name}_client.js`) as object;
    const [Client] = Object.values(exported) as [Client];
    return new Client(options);
  };
  const list = async (client: string, request: object) => (await open(client).list(request))[0];
  return {
    networks: await list('networks', { project: 'host-net' }),
    subnetworks: await list('subnetworks', { project: 'host-net', region: 'europe-west1' }),
    addresses: await list('addresses', { project: 'shop', region: 'europe-west1' }),
    instances: await list('instances', { project: 'shop', zone: 'europe-west1-c' }),
    changes: await change(open('subnetworks'), open('region_operations')),
  };
}

async function withGcloud() {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-gcloud-'));
  const env = {
    ...process.env,
    CLOUDSDK_CONFIG: folder,
    CLOUDSDK_AUTH_ACCESS_TOKEN: TOKEN,
    CLOUDSDK_CORE_CHECK_GCE_METADATA: 'false',
    CLOUDSDK_CORE_DISABLE_USAGE_REPORTING: 'true',
    CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK: 'true',
  };
  const list = async (words: string): Promise<unknown> =>
    JSON.parse(
      (await promisify(execFile)('gcloud', ['compute', ...words.split(' '), '--format=json'], { env })).stdout,
    );
  try {
    return {
      networks: await list('networks list --project=host-net'),
      subnetworks: await list('networks subnets list --project=host-net --regions=europe-west1'),
      addresses: await list('addresses list --project=shop --regions=europe-west1'),
      instances: await list('instances list --project=shop --zones=europe-west1-c'),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const { url, close } = await openFake(seededFake());
try {
  console.log(JSON.stringify(await (process.argv[2] === 'gcloud' ? withGcloud() : withLibrary(url))));
} finally {
  await close();
}
