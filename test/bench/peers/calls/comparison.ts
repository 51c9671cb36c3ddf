import type { Options } from '../../options.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../../spread.ts';
import type { Progress } from '../../suite.ts';
import type { Table } from '../../table.ts';
import { messageOf } from '../peer.ts';
import type { Place } from '../place.ts';
import { callsDuring, callsOf } from '../syncs.ts';
import { startCurl } from './curl.ts';
import { startEtcdctl } from './etcdctl.ts';
import { startHostLocal } from './host-local.ts';
import { timeCalls } from './loop.ts';
import { type CallSample, Meter } from './meter.ts';
import type { StartProduct } from './product.ts';
import { startPsql } from './psql.ts';
import { startVirsh } from './virsh.ts';
import { startVmHook } from './vm-hook.ts';

// Compares the products as a hook uses them: it starts one process for each call.

const PEERS: Readonly<Record<string, StartProduct>> = {
  'vm-hook.sh': startVmHook,
  'psql with ORDER BY': (_, held) => startPsql('with ORDER BY', held),
  'psql without ORDER BY': (_, held) => startPsql('without ORDER BY', held),
  etcdctl: startEtcdctl,
  'host-local': startHostLocal,
  virsh: startVirsh,
};
const MAX_CALLS = 20;

/** Milliseconds for one call. The ratios divide by ippool's figure of the same round. */
interface Row {
  readonly name: string;
  readonly held: number;
  readonly synced: string;
  readonly elapsed: Spread;
  readonly elapsedRatio: Spread;
  readonly cpu: Spread;
  readonly cpuRatio: Spread;
}

export interface CallFigures {
  readonly rows: readonly Row[];
  /** Describes each product, or says why it is missing. */
  readonly notes: readonly string[];
  readonly rounds: number;
}

export async function compareCalls(place: Place, options: Options, progress: Progress): Promise<CallFigures> {
  const { quick, rounds, seconds } = options;
  const rows: Row[] = [];
  const notes = new Set<string>();
  for (const held of quick ? [100] : [0, 20_000]) {
    const tell = (text: string) => progress(`${formatNumber(held, 0)} addresses: ${text}`);
    const ippool = new Meter(await startCurl(place, held), held);
    const meters = [ippool];
    try {
      for (const [name, start] of Object.entries(PEERS)) {
        tell(`starting ${name}`);
        try {
          meters.push(new Meter(await start(place, held), held));
        } catch (error) {
          notes.add(`Left out: ${name}: ${messageOf(error)}`);
        }
      }
      for (const meter of meters) await meter.warmUp(quick ? 2 : MAX_CALLS, seconds);
      for (let round = 1; round <= rounds; round++) {
        tell(`round ${round}`);
        for (const meter of meters) await meter.measure();
      }
      for (const meter of meters) {
        const { name, note } = meter.product;
        const synced = rows.find((row) => row.name === name)?.synced ?? (await syncedOf(place, meter));
        rows.push({ name, held, synced, ...spreadsOf(meter.samples, ippool.samples) });
        notes.add(note);
      }
    } finally {
      for (const { product } of meters) await product.stop();
    }
  }
  return { rows, notes: [...notes], rounds };
}

export function callsTable({ rows, notes, rounds }: CallFigures): Table {
  return {
    title: 'One process for each call',
    head: ['', 'allocated before', 'synced', 'elapsed ms', '÷ ippool', 'CPU ms', '÷ ippool'],
    rows: rows.map(({ name, held, synced, elapsed, elapsedRatio, cpu, cpuRatio }) => [
      name,
      formatNumber(held, 0),
      synced,
      formatSpread(elapsed, 1),
      formatSpread(elapsedRatio, 2),
      formatSpread(cpu, 1),
      formatSpread(cpuRatio, 2),
    ]),
    notes: [
      ...notes,
      `Median (lowest–highest) of the interleaved rounds (${rounds}), each the mean of up to ${MAX_CALLS} calls. ` +
        'CPU is that of the client and the server together. "synced" is what strace saw during one more call.',
    ],
  };
}

function spreadsOf(samples: readonly CallSample[], ippool: readonly CallSample[]) {
  const both = (of: (sample: CallSample) => number): [Spread, Spread] => {
    const own = ippool.map(of);
    const values = samples.map(of);
    return [spreadOf(values), spreadOf(values.map((value, round) => value / (own[round] ?? Number.NaN)))];
  };
  const [elapsed, elapsedRatio] = both((sample) => sample.elapsed);
  const [cpu, cpuRatio] = both((sample) => sample.cpu + sample.server);
  return { elapsed, elapsedRatio, cpu, cpuRatio };
}

/** Traces the process that writes during one call. */
async function syncedOf(place: Place, meter: Meter): Promise<string> {
  const { product } = meter;
  try {
    const { syncs } = product.server
      ? await callsOf(place, product.server.pid, () => timeCalls(product, meter.take(), 1))
      : await callsDuring(place, ['bash', '--norc', '-c', product.line(meter.take())]);
    return syncs > 0 ? 'yes' : 'no';
  } catch (error) {
    return `not determined: ${messageOf(error)}`;
  }
}
