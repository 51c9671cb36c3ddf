// The nodes that an agent or a login has learned from the service.
import { isLoopbackUrl } from '../api/joining/join-secret.ts';
import type { LostQuorum, ServiceNodes } from '../api/schemas/cluster.ts';

export interface KnownNode {
  /**
   * Absent for a URL from the settings that belongs to no listed node, such as the URL of a proxy. Such a URL is kept even if the service's
   * list is complete, within the limit of {@link MAX_ABSENT}.
   */
  readonly name?: string;
  /** The preferred URL is first. */
  readonly urls: readonly [string, ...string[]];
}

/**
 * The maximum number of known nodes that are kept although the service no longer lists them. It bounds the list if nodes come and go under
 * new names, and the service cannot tell which ones will return.
 */
const MAX_ABSENT = 16;

/** Whether to accept a server's list of nodes. Those nodes will receive the token, so the server must have proved its identity with TLS. */
export function canLearnFrom(server: string): boolean {
  return server.startsWith('https://');
}

/** Returns the preferred URL of each node. */
export function preferredUrls(nodes: readonly KnownNode[]): string[] {
  return [...new Set(nodes.map(({ urls }) => urls[0]))];
}

/**
 * Updates the known nodes with an answer of the service. Nodes keep their order. The answering node gets `used` as its preferred URL, and
 * the others keep theirs unless the service has replaced it.
 *
 * @param used the URL at which the answering node was reached
 */
export function mergeNodes(known: readonly KnownNode[], answer: ServiceNodes, used: string): readonly KnownNode[] {
  if (answer.nodes.length === 0) return known;
  const listed = answer.nodes.flatMap(({ name, urls, is_self }): KnownNode[] => {
    const former = known.find((node) => node.name === name);
    const offered = [...(is_self ? [used] : []), ...urls.filter(canLearnFrom)];
    if (offered.length === 0) return former ? [former] : [];
    // Keep a known loopback URL, because other nodes do not list the loopback URL at which a machine reaches its own node.
    const loopback = offered.some(isLoopbackUrl) ? [] : (former?.urls.filter(isLoopbackUrl) ?? []);
    const proven = preferredUrls(known).filter((url) => offered.includes(url) || loopback.includes(url));
    const [first = used, ...rest] = new Set([...(is_self ? [used] : []), ...proven, ...offered]);
    return [{ name, urls: [first, ...rest] }];
  });
  const isReplacedBy = (old: KnownNode, node: KnownNode) => old.name === node.name || node.urls.includes(old.urls[0]);
  const absent = known
    .filter((old) => !listed.some((node) => isReplacedBy(old, node)))
    .filter(({ name }) => name === undefined || !answer.is_complete)
    .slice(0, MAX_ABSENT);
  const inFormerOrder = known.flatMap(
    (old) => listed.find((node) => isReplacedBy(old, node)) ?? (absent.includes(old) ? old : []),
  );
  return [...new Set([...inFormerOrder, ...listed])];
}

/**
 * Adds the names that the service has left out of a lost quorum. That is possible only if the node at `server` reaches no other node,
 * and if all nodes are known.
 */
export function withKnownNames(lost: LostQuorum, known: readonly KnownNode[], server: string): LostQuorum {
  const isAnswering = (url: string) =>
    url === server || (isLoopbackUrl(url) && isLoopbackUrl(server) && new URL(url).port === new URL(server).port);
  const node = known.find(({ name, urls }) => name !== undefined && urls.some(isAnswering))?.name;
  const missing = known.flatMap(({ name }) => (name === undefined || name === node ? [] : name));
  if (lost.node !== undefined || node === undefined || lost.reached > 1 || missing.length !== lost.total - 1) {
    return lost;
  }
  return { ...lost, node, missing: missing.sort() };
}
