import { PoolError } from '../../../base/errors.ts';
import { firstFew } from '../../../base/wait-words.ts';
import { requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import type { ReportingHost } from '../../../core/host-lists/host-wait.ts';
import { recentlyHeardError } from './access.ts';
import type { Hosts } from './hosts.ts';
import type { HostOptions } from './options.ts';
import { type HostStatus, SILENCE_MS } from './status.ts';

/** A host of any kind. One with neither an agent nor a reporter is known only from its VMs. */
export interface KnownHost {
  readonly name: string;
  readonly agent: HostStatus | undefined;
  /** Its hook and its other scripts. */
  readonly reporter: ReportingHost | undefined;
  readonly isRetired: boolean;
}

/** What an operator does with hosts, whether or not they run an agent. */
export class HypervisorDirectory {
  readonly #options: HostOptions;
  readonly #agents: Hosts;

  constructor(options: HostOptions, agents: Hosts) {
    this.#options = options;
    this.#agents = agents;
  }

  /** Returns all hosts, sorted by name. A retired host without an agent is listed only while it has VMs. */
  list(scope: Scope): KnownHost[] {
    const { pool, roster, hostWait } = this.#options;
    const agents = new Map(this.#agents.list(scope).map((agent) => [agent.name, agent]));
    const reporters = new Map(hostWait.reporters(scope).map((reporter) => [reporter.host, reporter]));

    const names = new Set([...agents.keys(), ...reporters.keys(), ...pool.hosts()]);
    return [...names].sort().map((name) => ({
      name,
      agent: agents.get(name),
      reporter: reporters.get(name),
      isRetired: roster.isRetired(name),
    }));
  }

  /**
   * Retires a host that is off, so that it is never awaited, and other hosts can take its VMs. Its next report brings it back.
   *
   * @param force retires the host even if it has reported recently
   * @returns the status of its agent; for a host without one, that of a dead agent without networks
   * @throws PoolError `host_not_found`, `host_alive`
   */
  async retire(scope: Scope, name: string, { force }: { readonly force: boolean }): Promise<HostStatus> {
    const { hosts, hostWait, transactions } = this.#options;
    requireWholeSite(scope, 'hosts');
    await transactions.latest();
    this.#requireKnown(scope, name);

    const reporter = this.#reporterOf(scope, name);
    const heardAt = reporter?.heardAt ?? 0;
    const silentMs = transactions.now() - heardAt;
    if (!force && silentMs <= SILENCE_MS) throw recentlyHeardError(name, `Host ${name}`, silentMs);

    const agent = hosts.all.has(name) ? await this.#agents.declareDead(scope, name, { force }) : undefined;
    if (reporter || !agent) await hostWait.retire(scope, name);
    return agent ?? deadStatusOf(name, heardAt);
  }

  /** Removes a retired host from the list, and from its VMs. @throws PoolError `host_not_found`, `host_alive` */
  async remove(scope: Scope, name: string): Promise<void> {
    requireWholeSite(scope, 'hosts');
    await this.#options.transactions.latest();
    this.#requireKnown(scope, name);
    await this.#agents.remove(scope, name);
  }

  /**
   * Ends the wait after a loss, for one host or for all.
   *
   * @throws PoolError `host_not_found` if something waits, and no host has this name
   */
  async resume(scope: Scope, name: string | undefined) {
    const { hostWait } = this.#options;
    requireWholeSite(scope, 'hosts');

    const hosts = await hostWait.resume(scope, name);
    const { report } = hostWait;
    if (!hosts && report && name !== undefined && !this.#isKnown(scope, name)) {
      const awaited = report.hosts.length > 0 ? `ippool waits for ${firstFew(report.hosts)}` : 'No host is awaited';
      throw new PoolError('host_not_found', `Nothing was changed: there is no host ${name}. ${awaited}`, {
        host: name,
      });
    }
    return { hosts, report };
  }

  #requireKnown(scope: Scope, name: string): void {
    if (!this.#isKnown(scope, name)) {
      throw new PoolError('host_not_found', `Host ${name} not found. See ippool host list`, { host: name });
    }
  }

  #isKnown(scope: Scope, name: string): boolean {
    const { hosts, pool, roster } = this.#options;
    if (hosts.all.has(name) || pool.hasHost(name) || roster.isRetired(name)) return true;
    return this.#reporterOf(scope, name) !== undefined;
  }

  #reporterOf(scope: Scope, name: string): ReportingHost | undefined {
    return this.#options.hostWait.reporters(scope).find(({ host }) => host === name);
  }
}

function deadStatusOf(name: string, lastSeen: number): HostStatus {
  return {
    name,
    status: 'dead',
    lastSeen,
    version: undefined,
    networks: [],
    settings: new Map(),
    problems: [],
    guestProblems: [],
    isInStep: false,
    restoredAt: undefined,
    holdCount: 0,
    holds: [],
    missing: [],
    wrongLeases: [],
    filterFindings: undefined,
  };
}
