// Whether a cluster would keep working if one of its nodes failed now.
import type { ClusterStatus } from '../schemas/cluster.ts';
import { inflect } from '../../base/plural.ts';

interface Survival {
  readonly survives: boolean;
  /** The reason, as a clause without a final period. */
  readonly text: string;
  /** Whether the cluster has exactly two members, which makes it fail twice as often as a single server. */
  readonly isPair?: boolean;
}

export const SINGLE_SERVER: Survival = { survives: false, text: 'one server; see docs/guides/cluster.md' };

export function describeSurvival({ survives, text }: Survival): string {
  return `${survives ? 'would be survived' : 'would stop the service'} (${text})`;
}

export function survivalOf(cluster: ClusterStatus): Survival {
  return cluster.role === 'client' ? withSeparateDatabase(cluster) : withOwnMembers(cluster);
}

/** Each node runs an etcd member, and a majority of the voting members must work. */
function withOwnMembers({ members }: ClusterStatus): Survival {
  const voters = members.filter(({ role }) => role !== 'learner');
  const down = voters.filter(({ healthy }) => !healthy).map(({ node_id }) => node_id);
  const working = voters.length - down.length;
  const needed = Math.floor(voters.length / 2) + 1;

  // Count from each node's point of view, so that no node promises what another denies.
  const isolated = voters.find(
    ({ cannot_reach = [] }) => voters.length - new Set([...down, ...cannot_reach]).size <= needed,
  );
  if (working > needed && isolated) {
    return {
      survives: false,
      text: `${isolated.node_id} cannot reach ${isolated.cannot_reach?.join(', ') ?? ''}; repair the network`,
    };
  }

  if (working > needed) {
    return { survives: true, text: `${working} of ${voters.length} nodes work, and ${needed} are needed` };
  }
  if (voters.length > 2) {
    const text = `${down.join(', ')} ${inflect(down.length, 'is', 'are')} down, and ${needed} of the ${voters.length} nodes are needed`;
    return { survives: false, text };
  }

  const size = voters.length === 2 ? 'a cluster of two nodes fails if either does' : 'the cluster has only one node';
  const joining = members.filter(({ role }) => role === 'learner').map(({ node_id }) => node_id);
  if (joining.length > 0) return { survives: false, text: `${size}, and ${joining.join(', ')} has not joined yet` };
  return { survives: false, text: size, isPair: voters.length === 2 };
}

/** The nodes share a PostgreSQL server or an etcd that runs apart from them, so any one node is enough. */
function withSeparateDatabase({ clients: { length } }: ClusterStatus): Survival {
  return length > 1
    ? { survives: true, text: `${length} nodes work, and one is enough while the database works` }
    : { survives: false, text: 'only one node is running' };
}
