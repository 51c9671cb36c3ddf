import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '../../src/client/client.ts';
import { type Server, startServer } from '../support/server.ts';
import { addDiscovery } from './sample-discovery.ts';
import { addProposals } from './sample-proposals.ts';
import { addVms } from './sample-vms.ts';
import { addToday, writeSample } from './sample.ts';

/** Starts the built server on a journal with the sample data. The folder is deleted when it exits. */
export async function startSample(now: number): Promise<{ readonly server: Server; readonly client: Client }> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-sample-'));
  await writeSample(folder, now);
  const server = await startServer({ args: ['--data', folder] });
  server.child.once('exit', () => rmSync(folder, { recursive: true }));
  const client = new Client({ server: server.url });
  try {
    await addDiscovery(client);
    await addProposals(server.url);
    await addVms(client);
    await addToday(client);
  } catch (error) {
    await server.stop();
    throw error;
  }
  return { server, client };
}
