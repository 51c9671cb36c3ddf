import type { Metric, Sample } from '../http/metrics/sample.ts';
import { within } from '../../base/timing/retry.ts';
import type { Cluster, ClusterOverview } from '../../features/cluster/members/cluster.ts';
import type { ReplicatedStore } from '../../features/cluster/replicated-store.ts';

const SCOPE = { actor: 'ippool', requestId: 'metrics' } as const;

interface ClusterParts {
  readonly store: ReplicatedStore;
  readonly cluster: Cluster;
  /** Returns the number of changes that had no effect because another node committed first. */
  readonly conflicts: () => number;
  /** How long a scrape waits for the database, in milliseconds, so that the scrape finishes even if the database hangs. */
  readonly waitMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
}

/** Returns the metrics of a cluster node. If the database does not respond, the samples that depend on it are omitted. */
export function clusterMetrics({ store, cluster, conflicts, waitMs, clock }: ClusterParts): Metric[] {
  const nothing = () => undefined;
  /** Resolves with the response, or with undefined if the request fails or times out. */
  const inTime = <T>(response: Promise<T>) => within(waitMs, () => response.catch(nothing), nothing);

  let pending: Promise<ClusterOverview | undefined> | undefined;
  /** Reads the cluster's status. All metrics of a scrape share one request. */
  const state = () => {
    pending ??= inTime(cluster.status(SCOPE)).finally(() => (pending = undefined));
    return pending;
  };
  const ofMembers = async (
    read: (member: ClusterOverview['members'][number]) => number | undefined,
  ): Promise<Sample[]> =>
    ((await state())?.members ?? []).flatMap((member) => {
      const value = read(member);
      return value === undefined ? [] : [{ labels: { member: member.node }, value }];
    });

  return [
    {
      name: 'ippool_cluster_lag_seconds',
      help: 'Time this node takes to catch up with the changes stored by all nodes',
      type: 'gauge',
      read: async () => {
        const began = clock();
        const isReached = await inTime(store.barrier().then(() => true));
        return isReached === true ? [{ value: (clock() - began) / 1000 }] : [];
      },
    },
    {
      name: 'ippool_cluster_revision',
      help: 'Latest revision of the shared log on this node',
      type: 'gauge',
      read: () => [{ value: store.revision }],
    },
    {
      name: 'ippool_cluster_conflicts_total',
      help: 'Changes on this node that were retried because of a conflicting change by another node',
      type: 'counter',
      read: () => [{ value: conflicts() }],
    },
    {
      name: 'ippool_cluster_nodes',
      help: 'Number of ippool nodes that respond',
      type: 'gauge',
      read: async () => {
        const nodes = (await state())?.nodes;
        return nodes ? [{ value: nodes.length }] : [];
      },
    },
    {
      name: 'ippool_cluster_member_up',
      help: 'Whether a server of the shared store responds',
      type: 'gauge',
      read: () => ofMembers(({ responds }) => (responds ? 1 : 0)),
    },
    {
      name: 'ippool_cluster_term',
      help: 'Number of etcd leader changes or PostgreSQL failovers',
      type: 'gauge',
      read: async () => {
        const terms = ((await state())?.members ?? []).flatMap((member) => (member.state ? [member.state.term] : []));
        return terms.length === 0 ? [] : [{ value: Math.max(...terms) }];
      },
    },
    {
      name: 'ippool_cluster_database_bytes',
      help: 'Database size of a member',
      type: 'gauge',
      read: () => ofMembers((member) => member.state?.bytes),
    },
    {
      name: 'ippool_cluster_database_quota_bytes',
      help: 'Maximum database size of a member; absent if unlimited',
      type: 'gauge',
      read: () => ofMembers((member) => member.state?.quota),
    },
  ];
}
