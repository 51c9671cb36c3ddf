import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../../src/client/client.ts';
import { MAIN, startServer } from '../../../support/server.ts';
import { cpuMicroseconds } from '../../machine.ts';
import { endsWithParent } from '../place.ts';
import { type Product, SUBNET } from './product.ts';

const BULK = 500;

/** The command for a POST of JSON, without its body and URL. */
const CURL = "curl --disable -sS -H 'Content-Type: application/json'";

/** The built server with a journal. */
export async function startCurl(parent: { readonly folder: string }, held: number): Promise<Product & { url: string }> {
  const server = await startServer({
    skipReplay: 'the replay would distort the measurement',
    command: [...endsWithParent(), process.execPath, MAIN],
    args: ['--host', '127.0.0.1', '--data', mkdtempSync(join(parent.folder, 'ippool-')), '--network', SUBNET],
  });
  const { url, pid } = server;
  const client = new Client({ server: url });
  for (let first = 0; first < held; first += BULK) {
    const requests = Array.from({ length: Math.min(BULK, held - first) }, (_, index) => ({
      network: 'default',
      vm_id: `vm-${first + index}`,
    }));
    await client.allocations.bulk({ atomic: true, requests });
  }
  return {
    name: 'ippool, curl',
    note: 'ippool: POST /api/v1/ip/allocate chooses an address, and appends it to the journal.',
    url,
    line: (n) => `${CURL} -d '{"vm_id":"vm-${n}"}' ${url}/api/v1/ip/allocate`,
    success: /"ip":"10\.1\./g,
    server: { pid, cpu: () => cpuMicroseconds(pid) },
    stop: async () => void (await server.stop()),
  };
}
