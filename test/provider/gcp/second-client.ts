// Reads the seeded fake with one of Google's own clients, and prints what it has found as JSON. The argument is `library` or
// `gcloud`. fake.test.ts runs this in a network namespace, where there is nothing to contact but the fake.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { googleClients } from './clients.ts';
import { TOKEN } from './fake.ts';
import { openFake, seededFake } from './site.ts';

type Client = new (options: object) => { list(request: object): Promise<[object[]]> };

async function withLibrary(url: string) {
  const compute = googleClients()('@google-cloud/compute') as Record<string, Client>;
  const options = { apiEndpoint: '127.0.0.1', port: Number(new URL(url).port), protocol: 'http', projectId: 'shop' };
  const list = async (client: string, request: object) => (await new compute[client]!(options).list(request))[0];
  return {
    networks: await list('NetworksClient', { project: 'host-net' }),
    subnetworks: await list('SubnetworksClient', { project: 'host-net', region: 'europe-west1' }),
    addresses: await list('AddressesClient', { project: 'shop', region: 'europe-west1' }),
    instances: await list('InstancesClient', { project: 'shop', zone: 'europe-west1-c' }),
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
