import type { CLUSTER_OPERATIONS } from '../../../api/operations/cluster.ts';
import type { Handlers } from '../endpoints.ts';
import { crc32 } from 'node:zlib';
import { type ClusterStatus } from '../../../api/schemas/cluster.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Cluster, ClusterOverview } from '../../../features/cluster/members/cluster.ts';
import type { ClusterLog } from '../../../features/cluster/members/cluster-log.ts';
import type { Health } from '../../../core/engine/health.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Tokens } from '../../../core/tokens.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { scopeOf } from '../access.ts';

/** The handlers of the nodes of a cluster. */
export function clusterHandlers(
  cluster: Cluster,
  { health, useCases }: { readonly health: Health; readonly useCases: { readonly tokens: Tokens } },
  log?: ClusterLog,
): Handlers<typeof CLUSTER_OPERATIONS> {
  // Records a membership change right away, under the caller's name. If that fails, the next periodic poll records it.
  const record = (scope: Scope) => log?.poll(scope).catch(() => undefined);
  return {
    'GET /api/v1/cluster/status': async (ctx) => {
      const status = viewCluster(await cluster.status(scopeOf(ctx)));
      respondJson(ctx, 200, { ...status, ...(health.lostQuorum && { lost_quorum: health.lostQuorum }) });
    },

    'POST /api/v1/cluster/nodes': async (ctx, { body }) => {
      const { node_id, addr } = body;
      await cluster.add(scopeOf(ctx), String(node_id), addr);
      await record(scopeOf(ctx));
      respondEmpty(ctx);
    },

    'DELETE /api/v1/cluster/nodes/{node}': async (ctx, { params: { node }, query }) => {
      if (node.length > 300) {
        throw new PoolError('invalid_request', 'node is invalid: it is too long', { field: 'node' });
      }

      const scope = scopeOf(ctx);
      const revoke = (name: string) => useCases.tokens.revokeOfNode(scope, name);
      await cluster.remove(scope, node, query.revoke_tokens ? revoke : undefined);
      await record(scope);
      respondEmpty(ctx);
    },
  };
}

/** Converts the state of a cluster to the body of a response. */
export function viewCluster({
  cluster,
  node,
  own,
  leader,
  members,
  nodes = [],
  unreached,
}: ClusterOverview): ClusterStatus {
  const known = members.flatMap(({ state }) => state ?? []);
  const commit = leader?.state?.index ?? Math.max(0, ...known.map(({ index }) => index));
  const roleOf = (member: ClusterOverview['members'][number]) =>
    member.isLearner ? 'learner' : member === leader ? 'leader' : 'follower';
  const names = members.map(({ id, isLearner }) => `${id}${isLearner ? '?' : ''}`).sort();

  return {
    cluster_id: idOf(cluster),
    node_id: idOf(node),
    role: own ? roleOf(own) : 'client',
    has_leader: leader !== undefined,
    leader_id: leader ? idOf(leader.node) : 0,
    term: Math.max(0, ...known.map(({ term }) => term)),
    commit_index: commit,
    config_change_id: crc32(names.join()),
    nodes: members.map((member) => {
      return { node_id: idOf(member.node), raft_addr: member.address, is_leader: member === leader };
    }),
    members: members.map((member) => ({
      node_id: idOf(member.node),
      member_id: member.id,
      raft_addr: member.address,
      role: roleOf(member),
      is_leader: member === leader,
      responds: member.responds,
      healthy: member.state?.leader !== undefined && member.state.alarms.length === 0,
      cannot_reach: (unreached.get(member.node) ?? []).map(idOf),
      version: member.state?.version ?? null,
      raft_index: member.state?.index ?? null,
      applied_index: member.state?.applied ?? null,
      lag: member.state ? Math.max(0, commit - member.state.applied) : null,
      db_size_bytes: member.state?.bytes ?? null,
      db_in_use_bytes: member.state?.bytesInUse ?? null,
      db_quota_bytes: member.state?.quota ?? null,
      db_nearly_full: member.isNearlyFull,
      alarms: [...(member.state?.alarms ?? [])],
    })),
    clients: nodes.map(({ node: name, url, version, clock }) => {
      return { node_id: idOf(name), api_url: url, version, time: new Date(clock).toISOString() };
    }),
  };
}

/** Returns a number where possible, because the ids of go-ipam are numbers. */
function idOf(name: string): number | string {
  return /^[1-9]\d{0,14}$/.test(name) ? Number(name) : name;
}
