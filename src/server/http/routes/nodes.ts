import type { Context } from 'koa';
import { isLoopbackUrl } from '../../../api/joining/join-secret.ts';
import type { NODE_LIST_OPERATIONS } from '../../../api/operations/cluster.ts';
import type { ServiceNodes } from '../../../api/schemas/cluster.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import type { Health } from '../../../core/engine/health.ts';
import { seesHosts } from '../../../core/engine/scope/scope.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { coveredUrls, type Directions, distinct, ownUrlsOf } from '../join-directions.ts';
import { respondJson } from '../respond.ts';

/** Keeps the list short on a machine with many addresses. */
const MAX_URLS = 16;
const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1$)/;

/** The handler from which agents and logins learn the nodes. */
export function nodeListHandlers(directions: Directions, health: Health): Handlers<typeof NODE_LIST_OPERATIONS> {
  return {
    'GET /api/v1/nodes': async (ctx, { query }) => {
      const [url] = distinct([query.url ?? `${ctx.protocol}://${ctx.host}`]);
      if (url === undefined) throw invalid('url', 'it must be a URL such as https://hv1:8080');
      // Without its store, a node may list members that have since been replaced.
      if (directions.cluster && !health.ready) {
        throw new PoolError('store_unavailable', 'This node is not ready: ask another node, or try again later');
      }
      const { nodes, is_complete } = await allNodes(ctx, directions);
      const isDirect = nodes.some(({ is_self, urls }) => is_self && urls.includes(url)) || isOwnLoopback(ctx, url);
      const shown = seesHosts(scopeOf(ctx))
        ? nodes
        : nodes.flatMap((node) => (node.is_self || node.urls.length > 0 ? { ...node, name: '' } : []));
      const listed = isDirect ? shown.map((node) => ({ ...node, urls: usefulUrls(ctx, node.urls) })) : [];
      respondJson(ctx, 200, { nodes: listed, is_complete: isDirect && is_complete } satisfies ServiceNodes);
    },
  };
}

async function allNodes({ socket }: Context, { cluster, advertiseUrl, tls }: Directions): Promise<ServiceNodes> {
  if (!cluster) {
    const urls = distinct([advertiseUrl ?? [], coveredUrls(tls, String(socket.localPort))].flat());
    return { nodes: [{ name: '', urls, is_self: true }], is_complete: true };
  }
  const { own, live, members } = await cluster.roster();
  const names = new Set([own, ...live.map(({ node }) => node), ...(members ?? [])]);
  const nodes = [...names].map((name) => ({ name, urls: ownUrlsOf(name, live), is_self: name === own }));
  return { nodes, is_complete: members !== undefined };
}

/** Whether the caller runs on this machine, and has connected to this port rather than to a local proxy. */
function isOwnLoopback({ socket }: Context, url: string): boolean {
  const port = new URL(url).port || '443';
  return isLoopbackUrl(url) && port === String(socket.localPort) && LOOPBACK.test(socket.remoteAddress ?? '');
}

/** Selects the URLs that a caller should try. Addresses that resemble the one at which it has reached this node come first. */
function usefulUrls({ socket }: Context, urls: readonly string[]): string[] {
  const reached = (socket.localAddress ?? '').replace(/^::ffff:/, '');
  const likeness = (url: string) => {
    const name = new URL(url).hostname.replace(/^\[/, '');
    return Array.from(`${reached} `).findIndex((character, index) => character !== name[index]);
  };
  const isLocal = LOOPBACK.test(socket.remoteAddress ?? '');
  const usable = urls.filter((url) => isLocal || !isLoopbackUrl(url));
  return usable.toSorted((a, b) => likeness(b) - likeness(a)).slice(0, MAX_URLS);
}
