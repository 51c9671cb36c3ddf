import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '../../support/until.ts';
import { casesOf, DURABLE, type Peer, type PeerOptions, warmUp } from './peer.ts';
import { collected, ended, type Place } from './place.ts';
import { wrkFor } from './wrk.ts';

const SERVER = fileURLToPath(new URL('bare-node.mjs', import.meta.url));

export async function startBareNode(place: Place, options: PeerOptions): Promise<Peer> {
  const server = place.spawn([process.execPath, SERVER, join(place.folder, 'bare-node.jsonl')]);
  const output = collected(server);
  await until('the bare server listens', () => output.stdout.endsWith('\n'), { details: () => output.stderr });

  const run = wrkFor(place, { url: output.stdout.trim(), pid: server.pid ?? 0 });
  await warmUp(run, options);
  return {
    name: 'bare Node',
    unit: 'line',
    note: 'bare Node: wrk sends the same requests to node:http, which only appends a line and syncs it. Concurrent requests share a sync.',
    cases: casesOf(run, options),
    keeps: () => Promise.resolve(DURABLE),
    stop: () => ended(server, 'SIGTERM'),
  };
}
