import { startEtcd } from '../../support/programs/etcd.ts';
import { databaseSize, type DatabaseSize } from '../cluster/database.ts';
import { fill } from '../cluster/fill.ts';
import { startNodes, stopNodes } from '../cluster/nodes.ts';
import type { Options } from '../options.ts';
import { HELD_NETWORK } from '../restart/full-start.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { Turnover } from './turnover.ts';

const PREFIX = '/churn/';
const SAMPLES = 12;
/** The part of the VMs that is replaced: each lives for ten days, and the benchmark is a day in fast motion. */
const SHARE = 0.1;
/** How docs/operate/etcd.md says that etcd is to be run. */
const FLAGS = ['--auto-compaction-mode=periodic', '--auto-compaction-retention=5m', '--quota-backend-bytes=8589934592'];

interface Result {
  readonly allocations: number;
  readonly failed: number;
  readonly samples: readonly (DatabaseSize & { readonly minute: number; readonly replaced: number })[];
}

/** The size of etcd's database while VMs of a large network are replaced by new ones. */
async function measure({ quick, allocations, minutes }: Options, progress: Progress): Promise<Result> {
  const etcd = await startEtcd({ members: 3, flags: FLAGS });
  try {
    progress(`writing ${formatNumber(allocations, 0)} allocations`);
    await fill(etcd, PREFIX, allocations);
    const servers = await startNodes(etcd, { prefix: PREFIX, cidr: HELD_NETWORK });
    try {
      const turnover = new Turnover(servers, allocations * SHARE, minutes * 60_000);
      const samples = [{ minute: 0, replaced: 0, ...(await databaseSize(etcd)) }];
      for (let n = 1; n <= (quick ? 1 : SAMPLES); n++) {
        const minute = quick ? minutes : (n * minutes) / SAMPLES;
        const replaced = await turnover.until(minute * 60_000);
        samples.push({ minute, replaced, ...(await databaseSize(etcd)) });
        progress(`minute ${formatNumber(minute, 0)} of ${formatNumber(minutes, 0)}`);
      }
      return { allocations, failed: turnover.failed, samples };
    } finally {
      await stopNodes(servers);
    }
  } finally {
    await etcd.stop();
  }
}

function tables({ allocations, failed, samples }: Result): Table[] {
  return [
    {
      title: `The database of etcd with ${formatNumber(allocations, 0)} allocations, while a tenth of the VMs is replaced`,
      head: ['minute', 'VMs replaced', 'database, MB', 'of these in use, MB'],
      rows: samples.map(({ minute, replaced, file, used }) => [
        formatNumber(minute, 0),
        ...[replaced, file, used].map((value) => formatNumber(value, 0)),
      ]),
      notes: [
        `Three nodes, three members with ${FLAGS[1]}. Each releases its address, and a new VM gets one. Failed requests: ${formatNumber(failed, 0)}.`,
      ],
    },
  ];
}

export const churn: Suite<Result> = { measure, tables };
