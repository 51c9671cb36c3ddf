// Keeps the agent's list of nodes in step with the cluster.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { isLoopbackUrl } from '../../../api/joining/join-secret.ts';
import type { ServiceNodes } from '../../../api/schemas/cluster.ts';
import type { Fetch } from '../../../client/fetch.ts';
import {
  canLearnFrom,
  type KnownNode,
  mergeNodes,
  preferredUrls,
  withKnownNames,
} from '../../../client/known-nodes.ts';
import { readNodes, saveNodes } from '../../../client/nodes-file.ts';
import { probeUrls } from '../../../client/node-choice.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { Failover, type FailoverOptions } from './failover.ts';
import { type AgentSettings, serversOf } from './settings.ts';
import { STATE_FILES } from './state-folder.ts';

/** How often the agent asks for the nodes; milliseconds. */
const REFRESH_MS = 30_000;

type Place = Pick<AgentSettings, 'server' | 'state_dir'>;

interface NodesOptions extends Pick<FailoverOptions, 'log' | 'now'> {
  readonly settings: AgentSettings;
  /** A fetch function that trusts only the agent's CA. */
  readonly fetch: Fetch;
  /** Asks one node for the list. */
  readonly ask: (server: string) => Promise<ServiceNodes>;
}

export function nodesPath({ state_dir }: Pick<Place, 'state_dir'>): string {
  return join(state_dir, STATE_FILES.nodes);
}

export function successorPath({ state_dir }: Pick<Place, 'state_dir'>): string {
  return join(state_dir, STATE_FILES.successor);
}

/** Returns the URLs that the agent uses: those that it has learned from the service, or else those in its settings. */
export function knownServers(settings: Place): string[] {
  return preferredUrls(readNodes(nodesPath(settings), serversOf(settings)));
}

/** Makes the agent use only the URLs in its settings when it starts the next time, even if their service has been replaced. */
export function forgetNodes(settings: Place): void {
  for (const path of [nodesPath(settings), successorPath(settings)]) rmSync(path, { force: true });
}

/** The nodes that an agent uses. It learns them from the node in use, and saves them, because that node may be down at the next start. */
export class AgentNodes {
  readonly failover: Failover;
  readonly #options: NodesOptions;
  #known: readonly KnownNode[];
  #wakeUp = new AbortController();
  /** The warnings of the last refresh, which are not logged again. */
  #warnings: readonly string[] = [];

  constructor(options: NodesOptions) {
    const { settings } = options;
    this.#options = options;
    this.#known = readNodes(nodesPath(settings), serversOf(settings));
    const onMove = () => this.#wakeUp.abort();
    this.failover = new Failover({
      ...options,
      host: settings.host,
      servers: this.servers,
      onMove,
      withNames: (lost, server) => withKnownNames(lost, this.#known, server),
    });
  }

  get servers(): string[] {
    return preferredUrls(this.#known);
  }

  /** Refreshes the list at once, at intervals, and after each move to another node, until the signal is aborted. */
  async follow(signal: AbortSignal): Promise<void> {
    const wakeUp = () => this.#wakeUp.abort();
    signal.addEventListener('abort', wakeUp);
    while (!signal.aborted) {
      this.#wakeUp = new AbortController();
      await this.refresh();
      await sleep(REFRESH_MS, this.#wakeUp.signal);
    }
  }

  /** Asks the node in use for the nodes. If it does not answer, the list stays as it is. */
  async refresh(): Promise<void> {
    const known = this.#known;
    const used = this.failover.server;
    const answer = canLearnFrom(used) && (await this.#options.ask(used).catch(() => undefined));
    if (!answer) return;
    const offered = mergeNodes(known, answer, used);
    const unreachable: KnownNode[] = [];
    const checked = await Promise.all(offered.map((node) => this.#withWorkingUrl(node, used, unreachable)));
    if (this.#known !== known || this.failover.server !== used) return; // the answer is outdated
    const usable = checked.filter((node) => node !== undefined);
    this.#adopt(usable, unreachable.map(describeUnreachable));
  }

  /** Whether a request goes straight to a node or to this machine, and not to a proxy that the operator has chosen. */
  isDirect(url: string): boolean {
    const { origin, hostname } = new URL(url);
    const isNode = this.#known.some(({ name, urls }) => name !== undefined && urls.includes(origin));
    return isNode || isLoopbackUrl(url) || readOwnAddresses().some(({ ip }) => [ip, `[${ip}]`].includes(hostname));
  }

  /** Forgets all nodes, and uses only this server from now on. */
  replace(server: string): void {
    this.#adopt([{ name: '', urls: [server] }], []);
  }

  /**
   * Probes the URLs of a new node, and returns the node with a working URL first.
   *
   * @returns undefined if the node is not ready, or has another CA
   */
  async #withWorkingUrl(node: KnownNode, used: string, unreachable: KnownNode[]): Promise<KnownNode | undefined> {
    if ([used, ...this.servers].includes(node.urls[0])) return node;
    const { ready, answering } = await probeUrls(node.urls, this.#options.fetch);
    if (ready !== undefined) return { ...node, urls: [ready, ...node.urls.filter((url) => url !== ready)] };
    // Warn only if the node does not answer at all. A read-only node answers but is never ready, which is normal.
    if (answering === undefined) unreachable.push(node);
    return undefined;
  }

  #adopt(nodes: readonly KnownNode[], problems: readonly string[]): void {
    const { settings, log } = this.#options;
    const warnings = [...problems];
    if (preferredUrls(nodes).join() !== this.servers.join()) {
      log.info(`The service is now at ${preferredUrls(nodes).join(', ')}`);
    }
    this.#known = nodes;
    this.failover.setServers(this.servers);
    try {
      saveNodes(nodesPath(settings), serversOf(settings), nodes);
    } catch (error) {
      const reason = (error as NodeJS.ErrnoException).code ?? (error as Error).message;
      warnings.push(`Cannot save the service's nodes in ${nodesPath(settings)} (${reason}). Make its folder writable`);
    }
    for (const text of warnings) if (!this.#warnings.includes(text)) log.warn(text);
    this.#warnings = warnings;
  }
}

function describeUnreachable({ name = '', urls }: KnownNode): string {
  return `Cannot reach the node ${name} at ${urls.join(' or ')}, so the agent cannot use it. Check its firewall and its CA`;
}
