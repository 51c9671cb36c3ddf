/*
 * Lost or restored data lacks addresses that guests still use, and only their hosts know which. So the allocator chooses no unused address
 * until each awaited host has sent all that it knows. The roster (../roster/) stores who is awaited, and host-visits.ts hears them.
 */
import { PoolError } from '../../base/errors.ts';
import {
  ANONYMOUS_WAIT,
  awaitedHostsOf,
  type AwaitedProgram,
  MAX_LISTED_HOSTS,
  UNRECORDED_LOSS,
  waitProblemOf,
  type WaitReasons,
  waitRemedyOf,
} from '../../base/wait-words.ts';
import type { Core } from '../engine/core.ts';
import { realmOf } from '../engine/scope/caller-realm.ts';
import { type Scope, seesHosts } from '../engine/scope/scope.ts';
import type { Network } from '../pool/network/network.ts';
import {
  type HostReporter,
  type ReportingProgram,
  type RosterEvent,
  type RosterOrigin,
  SITE_REALM,
} from '../roster/events.ts';
import { reporterEvent } from '../roster/loss.ts';
import { tenantOfRealm } from '../roster/realm.ts';
import type { KnownAgents, RosterSite } from '../roster/survey.ts';
import type { DomainEvent } from '../store/reducers.ts';

/** The agents that have yet to register their VMs. They are part of the same wait, but have their own state. */
export interface AwaitedAgents {
  /** Whether the network with this ID awaits any of them. */
  isAnyIn(network: string): boolean;
  /** @param network the ID of a network; undefined for all */
  reasonsIn(network: string | undefined): WaitReasons;
  /** Returns the events that begin the wait for the agents that hold up no other networks than these. */
  decideLoss(includes: (network: string) => boolean, at: number): DomainEvent[];
  /** Returns the events that end the wait for the agents of these hosts. */
  decideResume(hosts: readonly string[], origin: RosterOrigin): DomainEvent[];
}

interface HostWaitOptions extends Pick<RosterSite, 'roster'> {
  readonly agents: KnownAgents;
  readonly awaitedAgents: AwaitedAgents;
  /** The hosts of `serve --wait-for`. They are awaited in new data too. */
  readonly named: readonly string[];
}

/** A wait, under the names of the API. */
interface WaitReport {
  readonly hosts: string[];
  readonly problem: string;
  readonly remedy: string;
}

/** A host without a registered agent, or the scripts on a host with one. */
export interface ReportingHost {
  readonly host: string;
  readonly programs: ReportingProgram[];
  /** When it called last, in milliseconds since 1970. After a restart, or on another node, the real time may be up to a day later. */
  readonly heardAt: number | undefined;
  readonly isAwaited: boolean;
  /** Why its last report has not ended the wait for it. */
  readonly obstacle: string | undefined;
}

type WaitState = Pick<Core, 'pool' | 'tenants' | 'store' | 'changes'>;

export class HostWait {
  readonly site: RosterSite;
  readonly #state: WaitState;
  readonly #agents: AwaitedAgents;
  readonly #named: readonly string[];
  /** What this process has seen of each host. */
  readonly #calledAt = new Map<string, number>();
  readonly #obstacles = new Map<string, { readonly text: string; readonly losses: number }>();
  /** The last host that has reported under a name that `--wait-for` lacks, which may be a misspelling. */
  #unnamed: string | undefined;

  constructor(state: WaitState, { roster, agents, awaitedAgents, named }: HostWaitOptions) {
    this.site = { roster, agents, pool: state.pool, tenants: state.tenants };
    this.#state = state;
    this.#agents = awaitedAgents;
    this.#named = named;
  }

  /** Whether anything is awaited, apart from the agents that have their own state. Every allocation reads this property. */
  get isOn(): boolean {
    const { roster } = this.site;
    if (this.#state.store.hasUnrecordedLoss) return true;
    return roster.awaited.length + roster.unofferedNetworks.length > 0 || this.unheardNames.length > 0;
  }

  get hasNamedHosts(): boolean {
    return this.#named.length > 0;
  }

  /** The hosts of `--wait-for` that are still awaited. */
  get unheardNames(): readonly string[] {
    const { roster } = this.site;
    if (this.#named.length === 0 || roster.areNamedHostsHeard) return NONE;

    const isHeard = ({ realm, status }: HostReporter) => realm === SITE_REALM && status === 'heard';
    return this.#named.filter((name) => !roster.isRetired(name) && !roster.ofHost(name).some(isHeard));
  }

  /** Returns undefined if nothing waits. It names VMs and addresses, so it is only for a caller who may see the whole site. */
  get report(): WaitReport | undefined {
    if (this.#state.store.hasUnrecordedLoss) return { hosts: [], ...UNRECORDED_LOSS };

    const reasons = this.#reasons();
    const hosts = awaitedHostsOf(reasons.awaited);
    if (hosts.length + reasons.networks.length === 0) return undefined;

    // One missing network stops all hosts, so one obstacle at a time is enough.
    const sentences = [waitProblemOf(reasons)];
    const host = hosts.find((each) => this.#obstacleOf(each) !== undefined);
    if (host !== undefined) sentences.push(`${host} has reported, but ${this.#obstacleOf(host) ?? ''}`);
    if (this.#unnamed !== undefined && this.unheardNames.length > 0) {
      sentences.push(`${this.#unnamed} has reported, but is not in --wait-for`);
    }
    return { hosts, problem: sentences.join('. '), remedy: waitRemedyOf(reasons) };
  }

  /**
   * @param scope not needed in a transaction, which conceals the names of hosts by itself
   * @throws PoolError `agents_pending` while the network waits
   */
  refuseChoice(network: Network | undefined, scope?: Scope): void {
    if (this.#state.store.hasUnrecordedLoss) {
      throw new PoolError('agents_pending', `${UNRECORDED_LOSS.problem}. ${UNRECORDED_LOSS.remedy}`);
    }

    const reasons = this.#reasons(network);
    // The agents that the data knows are left to their own guard, which lets them register their VMs.
    const isLeftToAgents = reasons.awaited.every(({ program, is_inferred }) => program === 'agent' && !is_inferred);
    if (reasons.networks.length === 0 && isLeftToAgents) return;
    if (scope && !seesHosts(scope)) throw new PoolError('agents_pending', ANONYMOUS_WAIT);
    throw new PoolError('agents_pending', `${waitProblemOf(reasons)}. ${waitRemedyOf(reasons)}`, {
      hosts: awaitedHostsOf(reasons.awaited).slice(0, MAX_LISTED_HOSTS),
    });
  }

  /** Whether a network awaits an agent, including one that only a note names. It is called for each VM in a feed. */
  awaitsAgentIn(network: Network): boolean {
    return this.#agents.isAnyIn(network.id) || this.#notedAgentsIn(network).length > 0;
  }

  /** Returns the agents for which {@link awaitsAgentIn} is true. */
  agentsAwaitedIn(network: Network): AwaitedProgram[] {
    return [...this.#agents.reasonsIn(network.id).awaited, ...this.#notedAgentsIn(network).flat()];
  }

  #notedAgentsIn(network: Network): (readonly HostReporter[])[] {
    return this.site.roster.awaitedAgents.filter(([first]) => first && this.#holdsUp(first, network));
  }

  /** Returns the events that await a tenant's agents. An agent that also serves other networks can prove the loss by itself. */
  decideAgentLoss(realm: string, at: number): DomainEvent[] {
    const { pool, tenants } = this.site;
    const tenant = tenantOfRealm(realm);
    if (tenant === undefined) return [];

    return this.#agents.decideLoss((id) => {
      const network = pool.find(id);
      return network !== undefined && tenants.has(tenant, network);
    }, at);
  }

  /** Returns the hosts that have called or are awaited, as far as the caller may know them. */
  reporters(scope: Scope): ReportingHost[] {
    const { roster } = this.site;
    const realm = realmOf(scope);
    const isVisible = (reporter: HostReporter) =>
      (realm === SITE_REALM || reporter.realm === realm) &&
      (reporter.program !== 'agent' || reporter.status === 'awaited');
    const named = realm === SITE_REALM ? this.unheardNames : NONE;

    const hosts = new Set([...roster.reporters.filter(isVisible).map(({ name }) => name), ...named]);
    return [...hosts].sort().map((host) => {
      const own = roster.allOfHost(host).filter(isVisible);
      const isAwaited = named.includes(host) || own.some(({ status }) => status === 'awaited');
      const times = own.map((each) => this.#calledAt.get(`${each.realm} ${host}`) ?? each.called_at ?? 0);
      return {
        host,
        programs: [...new Set(own.map(({ program }) => program))],
        heardAt: Math.max(0, ...times) || undefined,
        isAwaited,
        obstacle: isAwaited && realm === SITE_REALM ? this.#obstacleOf(host) : undefined,
      };
    });
  }

  /**
   * Ends the wait for one host, or all of it. The caller must see the whole site.
   *
   * @returns the hosts that were awaited, or undefined if there was no such wait
   * @throws PoolError `store_unavailable`
   */
  async resume(scope: Scope, host?: string): Promise<string[] | undefined> {
    let ended: string[] | undefined;
    await this.#state.changes.run(scope, (origin) => {
      const hosts = this.report?.hosts.filter((name) => name === (host ?? name));
      ended = host !== undefined && hosts?.length === 0 ? undefined : hosts;
      if (!ended) return [];

      return [...this.#agents.decideResume(ended, origin), ...this.#decideResume(host, origin)];
    });
    return ended;
  }

  #decideResume(name: string | undefined, origin: RosterOrigin): RosterEvent[] {
    // A host that only `--wait-for` names has no reporter that could count as heard.
    const isOnlyNamed = name !== undefined && this.unheardNames.includes(name);
    const reporter = isOnlyNamed && ({ name, program: 'hook', realm: SITE_REALM, is_inferred: true } as const);
    const added = reporter && !this.site.roster.find(reporter) ? [reporterEvent(reporter, 'heard', origin)] : [];
    return [...added, { type: 'wait_resumed', name, ...origin }];
  }

  /** Forgets a host, so that it is never awaited. Its own next call brings it back. The caller must see the whole site. */
  async retire(scope: Scope, name: string): Promise<void> {
    // A host stays retired while only tenants or plain requests use it, so a repetition must cover what it has started since.
    await this.#state.changes.run(scope, (origin) => [{ type: 'host_retired', name, ...origin }]);
  }

  /** Records that the hosts of `--wait-for` have been heard, so that a name which is added later begins no wait. */
  async settleNamedHosts(scope: Scope, { areHeard = false } = {}): Promise<void> {
    const isDue = () =>
      !this.site.roster.areNamedHostsHeard && (areHeard || (this.#named.length > 0 && this.unheardNames.length === 0));
    if (!isDue()) return;
    await this.#state.changes.run(scope, (origin) => (isDue() ? [{ type: 'named_hosts_heard', ...origin }] : []));
  }

  /** Notes a call of a host that the roster has. */
  noteCall(realm: string, host: string, at: number): void {
    this.#calledAt.set(`${realm} ${host}`, at);
    if (realm === SITE_REALM && this.unheardNames.length > 0 && !this.#named.includes(host)) this.#unnamed = host;
  }

  /** Notes why the report of an awaited host does not count, or that it does. */
  noteObstacle(host: string, obstacle: string | undefined): void {
    if (obstacle === undefined) this.#obstacles.delete(host);
    else this.#obstacles.set(host, { text: obstacle, losses: this.#lossesOf(host) });
  }

  /** A wait may end without another report, or on another node. So an obstacle counts only until the next loss. */
  #obstacleOf(host: string): string | undefined {
    const obstacle = this.#obstacles.get(host);
    return obstacle?.losses === this.#lossesOf(host) ? obstacle.text : undefined;
  }

  /** Returns a number that grows with each loss for which a host may be awaited. */
  #lossesOf(host: string): number {
    const { roster } = this.site;
    const realms = new Set([SITE_REALM, ...roster.allOfHost(host).map(({ realm }) => realm)]);
    return [...realms].reduce((sum, realm) => sum + roster.generationOf(realm), 0);
  }

  /** Returns what a network waits for, or without one, what any network does. */
  #reasons(network?: Network): Required<WaitReasons> {
    const { roster, pool } = this.site;
    const agents = this.#agents.reasonsIn(network?.id);
    const reporters = roster.awaited.filter((reporter) => !network || this.#holdsUp(reporter, network));
    const known = [...agents.awaited, ...reporters];
    const named = this.unheardNames.map((name) => ({ name, program: 'hook' }) as const);

    const networks = roster.unofferedNetworks
      .filter((id) => id === (network?.id ?? id))
      .flatMap((id) => pool.find(id)?.cidrText ?? []);
    const isOnlyByFlag = known.length === 0 && roster.generationOf(SITE_REALM) === 0;
    return { awaited: [...known, ...named], networks, isOnlyByFlag, reconnect: agents.reconnect };
  }

  /** Whether a reporter may have got addresses in a network. */
  #holdsUp({ program, realm, networks, is_inferred }: HostReporter, network: Network): boolean {
    const { agents, tenants } = this.site;
    const tenant = tenantOfRealm(realm);
    // If an agent's tenant was lost too, its networks may come back without that tenant.
    if (program === 'agent' && tenant !== undefined && !tenants.find(tenant)) {
      return tenants.nameOf(network) === undefined;
    }
    if (tenant !== undefined && !tenants.has(tenant, network)) return false;
    if (networks === undefined || networks.includes(network.id)) return true;

    // Its token is unknown, so it may have used any network for which nobody else answers.
    const isTokenKnown = !is_inferred || (realm !== SITE_REALM && tenant === undefined);
    return !isTokenKnown && !agents.isServed(network.id) && tenants.nameOf(network) === tenant;
  }
}

const NONE: readonly string[] = [];
