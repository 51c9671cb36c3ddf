import type { Etcd } from '../../support/programs/etcd.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../suite.ts';
import { startNodes } from './nodes.ts';
import { cpuOf, measureRates, type Rates } from './rates.ts';
import type { Workers } from './workers.ts';

const NETWORK = '10.0.0.0/10';

/** See {@link measureRates}. @param workers write what plain etcd is measured with */
export async function measureEtcdRates(
  etcd: Etcd,
  workers: Workers,
  options: Options,
  progress: Progress,
): Promise<Rates> {
  const cpu = () => cpuOf(etcd.members);
  const plain = async (callers: number, seconds: number) => {
    const before = cpu();
    const { done, failed, seconds: took } = await workers.run({ callers, seconds });
    const none = { p50: Number.NaN, p99: Number.NaN, nodes: Number.NaN };
    return { ...none, rate: done / took, failed, database: (cpu() - before) / done };
  };
  await workers.prepare({ kind: 'plain', endpoints: etcd.endpoints, prefix: '/plain/', cidr: '' });
  const database = {
    name: 'three etcd members',
    cpu,
    alone: [{ name: 'plain etcd', measure: plain }],
    note: 'plain etcd: one transaction of two keys for each request, from three processes.',
    nodes: (build?: string) =>
      startNodes(etcd, { prefix: build === undefined ? '/http/' : '/against/', cidr: NETWORK, build }),
  };
  return measureRates(database, options, progress);
}
