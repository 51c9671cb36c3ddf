import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { samplesOf } from '../http/metrics/histograms.ts';
import type { Metric, Sample } from '../http/metrics/sample.ts';
import type { Gate } from '../../core/engine/commit/gate.ts';
import type { Batches } from '../../core/store/batches.ts';
import type { Store } from '../../core/store/store.ts';

const SYNC = 'ippool_store_sync_duration_seconds';
const SIZE = 'ippool_store_batch_commits';

/** @param kind journal, memory, etcd, postgres, or postgres-read */
export function storeMetrics(kind: string, store: Pick<Store, 'health'>, batches: Batches, gate: Gate): Metric[] {
  return [
    {
      name: 'ippool_store_writable',
      help: 'Whether changes can be stored: 0 if the disk is full or the cluster has no quorum',
      type: 'gauge',
      read: () => [{ labels: { store: kind }, value: store.health().writable ? 1 : 0 }],
    },
    {
      name: SYNC,
      help: 'Time to make a batch of changes durable: a disk sync, or a write to the database of the cluster',
      type: 'histogram',
      read: () => samplesOf(SYNC, batches.times, {}, 1000),
    },
    {
      name: SIZE,
      help: 'Number of changes made durable in one batch',
      type: 'histogram',
      read: () => samplesOf(SIZE, batches.sizes),
    },
    {
      name: 'ippool_store_errors_total',
      help: 'Batches of changes that could not be stored',
      type: 'counter',
      read: () => [{ value: batches.failed }],
    },
    {
      name: 'ippool_store_contradictions_total',
      help: 'Changes that were refused because they would have damaged the data; each is a bug in ippool',
      type: 'counter',
      read: () => [{ value: gate.contradictions }],
    },
  ];
}

/** Returns the metrics of the data folder and its disk. */
export function folderMetrics(dir: string): Metric[] {
  return [
    {
      name: 'ippool_journal_bytes',
      help: 'Size of the journal since its last compaction',
      type: 'gauge',
      read: async () => {
        const journals = (await readdir(dir)).filter((name) => /^journal-\d+\.jsonl$/.test(name));
        const sizes = await Promise.all(journals.map((name) => sizeOf(join(dir, name))));
        return [{ value: sizes.reduce((sum, size) => sum + size, 0) }];
      },
    },
    ...(['free', 'size'] as const).map((what): Metric => ({
      name: `ippool_data_disk_${what}_bytes`,
      help:
        what === 'free'
          ? 'Free space on the file system of the data folder'
          : 'Size of the file system of the data folder',
      type: 'gauge',
      read: async (): Promise<Sample[]> => {
        const { bsize, bavail, blocks } = await statfs(dir);
        return [{ value: bsize * (what === 'free' ? bavail : blocks) }];
      },
    })),
  ];
}

/** Returns the size of a file, or 0 if a compaction has just removed it. */
function sizeOf(file: string): Promise<number> {
  return stat(file).then(
    ({ size }) => size,
    () => 0,
  );
}
