import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../src/client/client.ts';
import { MAIN, startServer } from '../../support/server.ts';
import { casesOf, DURABLE, type Peer, type PeerOptions, type Run, warmUp } from './peer.ts';
import { endsWithParent, type Place } from './place.ts';
import { wrkFor } from './wrk.ts';

/** The built server and its journal. */
export async function startIppool(place: Place, options: PeerOptions): Promise<Peer> {
  const server = await startServer({
    skipReplay: 'the replay would distort the measurement',
    command: [...endsWithParent(), process.execPath, MAIN],
    args: ['--host', '127.0.0.1', '--data', mkdtempSync(join(place.folder, 'ippool-')), '--network', '10.0.0.0/8'],
  });
  const client = new Client({ server: server.url });
  const wrk = wrkFor(place, server);

  let responses = 0;
  const run: Run = async (callers, seconds) => {
    const result = await wrk(callers, seconds);
    responses += result.units;
    // wrk would also count the response to a repeated request, which needs no sync.
    const { allocated } = await client.ip.stats();
    if (allocated < responses) throw new Error(`${responses} requests took only ${allocated} addresses`);
    return result;
  };
  await warmUp(run, options);

  return {
    name: 'ippool',
    unit: 'allocation',
    note: 'ippool: wrk sends POST /api/v1/ip/allocate for a new VM each time. The server keeps the allocations of all rounds.',
    cases: casesOf(run, options),
    keeps: () => Promise.resolve(DURABLE),
    stop: async () => void (await server.stop()),
  };
}
