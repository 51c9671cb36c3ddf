import { join } from 'node:path';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { cached } from '../../../support/programs/cache.ts';
import { startEtcd } from '../../../support/programs/etcd.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { pathOf } from '../../../support/programs/tools.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { cpuMicroseconds } from '../../machine.ts';
import { versionOf } from '../etcd.ts';
import type { Place } from '../place.ts';
import { addressOf, type Product } from './product.ts';

/** etcd allows 128 operations in a transaction, and each address has two keys. */
const BATCH = 64;

export async function startEtcdctl(_: Place, held: number): Promise<Product> {
  const etcdctl = pathOf('etcdctl') ?? join(cached('etcdctl'), 'usr/bin/etcdctl');
  const etcd = await startEtcd();
  const [url = ''] = etcd.endpoints;
  const pid = etcd.members[0]?.pid ?? 0;
  await fill(url, held);
  return {
    name: `etcd ${await versionOf(url)}, etcdctl`,
    note: 'etcd: one member creates a key for the address and a key for the VM, if neither exists. The caller chooses the address.',
    line: (n) => `ETCDCTL_API=3 ${quoted(etcdctl)} --endpoints ${url} txn <<<${quoted(transaction(n))}`,
    success: /^SUCCESS$/gm,
    server: { pid, cpu: () => cpuMicroseconds(pid) },
    stop: () => etcd.stop(),
  };
}

function entriesOf(n: number): [key: string, value: string][] {
  return [
    [`ip/${addressOf(n)}`, `vm-${n}`],
    [`vm/vm-${n}`, addressOf(n)],
  ];
}

/** The input of `etcdctl txn`: the conditions, the requests for success, and those for failure, each followed by an empty line. */
function transaction(n: number): string {
  const entries = entriesOf(n);
  const conditions = entries.map(([key]) => `create("${key}") = "0"`);
  return [...conditions, '', ...entries.map(([key, value]) => `put ${key} ${value}`), '', ''].join('\n');
}

async function fill(url: string, held: number): Promise<void> {
  const client = new EtcdClient({ endpoints: [url], now: () => Date.now(), timeoutMs: LIMIT_MS });
  try {
    for (let first = 0; first < held; first += BATCH) {
      const entries = Array.from({ length: Math.min(BATCH, held - first) }, (_, index) => entriesOf(first + index));
      const success = entries.flat().map(([key, value]) => ({ request_put: { key, value: Buffer.from(value) } }));
      await client.txn({ compare: [], success, failure: [] });
    }
  } finally {
    client.close();
  }
}
