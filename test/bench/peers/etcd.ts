import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { startEtcd } from '../../support/programs/etcd.ts';
import type { Count, Order, Run as WorkerRun } from '../cluster/worker.ts';
import { cpuMicroseconds } from '../machine.ts';
import { casesOf, DURABLE, letGo, type Peer, type PeerOptions, type Run, warmUp } from './peer.ts';
import type { Place } from './place.ts';

/** One member, which writes to the temporary folder. */
export async function startPlainEtcd(_place: Place, options: PeerOptions): Promise<Peer> {
  const etcd = await startEtcd();
  const [member] = etcd.members;
  const worker = fork(fileURLToPath(new URL('../cluster/worker.ts', import.meta.url)), [], {
    execArgv: ['--import', 'tsx'],
  });
  worker.send({ kind: 'plain', endpoints: etcd.endpoints, prefix: '/peers/', cidr: '', node: 'n' } satisfies Order);
  await once(worker, 'message');
  const run: Run = async (callers, limit) => {
    const pid = member?.pid ?? 0;
    const before = cpuMicroseconds(pid);
    const response = once(worker, 'message');
    worker.send({ callers, seconds: limit } satisfies WorkerRun);
    const [{ done, failed, seconds }] = (await response) as [Count];
    if (failed > 0) throw new Error(`${failed} transactions failed`);
    return { units: done, rate: done / seconds, cpu: (cpuMicroseconds(pid) - before) / done };
  };
  await warmUp(run, options);
  return {
    name: `etcd ${await versionOf(etcd.endpoints[0] ?? '')}`,
    unit: 'transaction',
    note: 'etcd: one member, one transaction of two keys for each request, over gRPC; it chooses no address. Its client is in Node, and costs more than the others.',
    cases: casesOf(run, options),
    keeps: () => Promise.resolve(DURABLE),
    stop: async () => {
      await letGo(worker);
      await etcd.stop();
    },
  };
}

export async function versionOf(url: string): Promise<string> {
  const { etcdserver } = (await (await fetch(`${url}/version`)).json()) as { etcdserver: string };
  return etcdserver;
}
