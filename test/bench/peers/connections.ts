import type { Options } from '../options.ts';
import type { Progress } from '../suite.ts';
import { startBareNode } from './bare-node.ts';
import { startPlainEtcd } from './etcd.ts';
import { startIppool } from './ippool.ts';
import { startKea } from './kea.ts';
import { messageOf, type Peer, type StartPeer } from './peer.ts';
import type { Place } from './place.ts';
import { startPostgres } from './postgres.ts';
import { type Figures, figuresOf, type Measured, type Samples } from './report.ts';

// Compares the throughput of clients that keep their connections open.

const PEERS: Readonly<Record<string, StartPeer>> = {
  'bare Node': startBareNode,
  'PostgreSQL with ORDER BY': (_, options) => startPostgres('with ORDER BY', options),
  'PostgreSQL without ORDER BY': (_, options) => startPostgres('without ORDER BY', options),
  kea: startKea,
  etcd: startPlainEtcd,
};

interface Running {
  readonly peer: Peer;
  readonly cases: (Samples & { readonly samples: Samples['samples'][number][] })[];
}

export interface ConnectionFigures {
  readonly figures: readonly Figures[];
  /** A sentence for each unavailable peer. */
  readonly missing: readonly string[];
  readonly rounds: number;
  /** Of each sustained rate. */
  readonly seconds: number;
}

export async function compareConnections(
  place: Place,
  { rounds, quick, seconds: requested }: Options,
  progress: Progress,
): Promise<ConnectionFigures> {
  // wrk, pgbench, and perfdhcp count whole seconds.
  const options = { seconds: Math.ceil(requested), sustained: Math.ceil(5 * requested), quick };
  const missing: string[] = [];
  const ippool = running(await startIppool(place, options));
  const peers: Running[] = [];
  for (const [name, start] of Object.entries(PEERS)) {
    progress(`starting ${name}`);
    try {
      peers.push(running(await start(place, options)));
    } catch (error) {
      missing.push(`Left out: ${name}: ${messageOf(error)}`);
    }
  }
  const most = Math.max(...[ippool, ...peers].map(({ cases }) => cases.length));
  for (let round = 1; round <= rounds; round++) {
    const tell = (load: string) => progress(`round ${round}: ${load}`);
    // Measurements with the same number of callers are adjacent, so that noise affects all of them.
    for (let index = 0; index < most; index++) {
      await sample(ippool, index, tell);
      for (const each of [...peers]) {
        try {
          await sample(each, index, tell);
        } catch (error) {
          missing.push(`Left out: ${each.peer.name}, in round ${round}: ${messageOf(error)}`);
          peers.splice(peers.indexOf(each), 1);
          await each.peer.stop();
        }
      }
    }
  }
  progress('ending');
  return {
    figures: figuresOf(await finished(ippool), await inTurn(peers)),
    missing,
    rounds,
    seconds: options.sustained,
  };
}

function running(peer: Peer): Running {
  return { peer, cases: peer.cases.map(({ load, callers }) => ({ load, callers, samples: [] })) };
}

async function sample({ peer, cases }: Running, index: number, tell: (load: string) => void): Promise<void> {
  const one = peer.cases[index];
  if (!one) return;
  tell(`${peer.name}, ${one.load}`);
  cases[index]?.samples.push(await one.measure());
}

async function inTurn(peers: readonly Running[]): Promise<Measured[]> {
  const all: Measured[] = [];
  for (const each of peers) all.push(await finished(each));
  return all;
}

/** Tracing comes last, because it is slow. */
async function finished({ peer, cases }: Running): Promise<Measured> {
  const keeps = await peer.keeps().catch(() => 'not determined');
  await peer.stop();
  return { name: peer.name, unit: peer.unit, note: peer.note, keeps, cases };
}
