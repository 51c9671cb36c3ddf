import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../src/features/cluster/etcd/engine.ts';
import type { Etcd } from '../../support/programs/etcd.ts';
import { heldEvents } from '../restart/full-start.ts';

/** Writes a network with its first `count` addresses, as a migration does. */
export async function fill({ endpoints }: Etcd, prefix: string, count: number): Promise<void> {
  const client = new EtcdClient({ endpoints, now: () => Date.now(), timeoutMs: 10_000 });
  try {
    const state = new ClusterState(new EtcdEngine(client, prefix), prefix, 'word');
    await state.write(heldEvents(count));
    await state.publish();
  } finally {
    client.close();
  }
}
