import { PoolError } from '../../base/errors.ts';
import type { ClusterEvent, InstallationOrigin, WebhookAdded, WebhookRemoved } from './events.ts';
import type { InstallationState } from './state.ts';

export interface WebhookSpec {
  readonly url: string;
  readonly secret: string;
  /** The event types to deliver; undefined means all. */
  readonly types?: readonly string[] | undefined;
}

/** The number of webhooks is limited because each has its own log reader and sends its own messages. */
const MAX_WEBHOOKS = 50;

/**
 * Decides to add a webhook. Returns no event if an identical webhook exists, so that setup can be repeated.
 *
 * @param after the ID of the newest event; delivery starts after it
 * @throws PoolError `webhook_exists`, `quota_exceeded`
 */
export function decideAddWebhook(
  { webhooks }: InstallationState,
  id: string,
  { url, secret, types }: WebhookSpec,
  after: string | undefined,
  origin: InstallationOrigin,
): WebhookAdded[] {
  const known = [...webhooks.values()].find(({ added }) => added.url === url)?.added;
  if (known && known.secret === secret && String(known.types) === String(types)) return [];
  const field = { field: 'url' };
  if (known) {
    throw new PoolError(
      'webhook_exists',
      `A webhook for ${url} already exists (${known.webhook}): remove it first`,
      field,
    );
  }
  if (webhooks.size >= MAX_WEBHOOKS) {
    throw new PoolError('quota_exceeded', `The limit of ${MAX_WEBHOOKS} webhooks is reached: remove one first`);
  }
  const more = { ...(types && { types }), ...(after !== undefined && { after }) };
  return [{ type: 'webhook_added', webhook: id, url, secret, ...more, ...origin }];
}

/** @param text the webhook's ID or URL @throws PoolError `webhook_not_found` */
export function requireWebhook({ webhooks }: InstallationState, text: string): WebhookAdded {
  const found = webhooks.get(text) ?? [...webhooks.values()].find(({ added }) => added.url === text);
  if (found) return found.added;
  const shown = text.slice(0, 64);
  throw new PoolError('webhook_not_found', `Webhook ${shown} not found: see ippool webhook list`, { webhook: shown });
}

/** @throws PoolError `webhook_not_found` */
export function decideRemoveWebhook(
  installation: InstallationState,
  text: string,
  origin: InstallationOrigin,
): WebhookRemoved[] {
  const { webhook, url } = requireWebhook(installation, text);
  return [{ type: 'webhook_removed', webhook, url, ...origin }];
}

/** The cluster as a node sees it. */
export interface SeenCluster {
  /** Names of the running nodes. */
  readonly nodes: readonly string[];
  readonly members: readonly { readonly id: string; readonly node: string; readonly address: string }[];
  /** The name of the leader, or undefined if there is none or it is unknown. */
  readonly leader: string | undefined;
}

/** Returns the events for the differences between the cluster as this node sees it and as any node last recorded it. */
export function decideSeen(
  installation: InstallationState,
  { nodes, members, leader }: SeenCluster,
  origin: InstallationOrigin,
): ClusterEvent[] {
  const ids = new Set(members.map(({ id }) => id));
  return [
    ...[...installation.nodes.keys()]
      .filter((name) => !nodes.includes(name))
      .map((name) => ({ type: 'node_left', name, ...origin }) as const),
    ...nodes
      .filter((name) => !installation.nodes.has(name))
      .map((name) => ({ type: 'node_joined', name, ...origin }) as const),
    ...[...installation.members.values()]
      .filter(({ member }) => !ids.has(member))
      .map(({ name, member, address }) => ({ type: 'member_removed', name, member, address, ...origin }) as const),
    ...members
      .filter(({ id }) => !installation.members.has(id))
      .map(({ id, node, address }) => ({ type: 'member_added', name: node, member: id, address, ...origin }) as const),
    ...(leader === undefined || leader === installation.leader
      ? []
      : [{ type: 'leader_changed', name: leader, ...origin } as const]),
  ];
}
