import {
  decideAddJoinToken,
  decideClaim,
  decideRevokeJoinToken,
  type JoinClaim,
  joinSecretError,
  joinTokenName,
} from '../../../core/access/decide-join.ts';
import { resolveToken } from '../../../core/access/decide.ts';
import type { AccessOrigin, TokenEvent } from '../../../core/access/events.ts';
import type { Token } from '../../../core/access/token-table.ts';
import { isSameMachine } from '../../../api/values/machine.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { StoredHostSettings } from '../host-state/events.ts';
import type { Host } from '../host-state/table.ts';
import { newId } from '../../../core/engine/id.ts';
import { peopleOf, type Scope } from '../../../core/engine/scope/scope.ts';
import { guardedNetworksOf } from './bindings.ts';
import { type CallingAgent, recordingConflicts } from './identity.ts';
import type { HostOptions } from './options.ts';

interface JoinTokenRequest {
  /** Each network by ID, name, or CIDR. For a known host, it defaults to the networks of {@link guardedNetworksOf}. */
  readonly networks: readonly string[] | undefined;
  readonly digest: string;
  readonly id_key: string;
}

interface Candidate extends CallingAgent, JoinClaim {
  /** Whether the machine says that it already has the settings of that host. */
  readonly isSetUp: boolean;
}

interface OtherHost extends StoredHostSettings {
  readonly host: string;
  /** The ID of the network. */
  readonly network: string;
}

interface AddedJoinToken {
  readonly token: Token;
  readonly networks: Network[];
  /** The networks that the host serves so far. */
  readonly served: Network[];
}

/** The use cases of joining; see core/access/decide-join.ts. */
export class Joins {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  /** @throws PoolError `invalid_request`, `network_not_found`, `ambiguous_vrf`, and as {@link decideAddJoinToken} */
  async add(scope: Scope, host: string, request: JoinTokenRequest): Promise<AddedJoinToken> {
    const { tokens, hosts, changes, transactions, visibility, random } = this.#options;
    await transactions.latest();
    const known = hosts.all.get(host);
    const named = request.networks?.map((name) => visibility.resolveNetwork(scope, name));
    const served = known ? [...new Set(guardedNetworksOf(visibility, scope, known))] : [];
    const networks = named ? [...new Set(named)] : served;
    if (networks.length === 0) {
      const text = `${host} serves no network yet: name the networks of its VMs (networks, or --network)`;
      throw new PoolError('invalid_request', text, { field: 'networks' });
    }
    const spec = { ...request, networks: networks.map(({ id }) => id), people: peopleOf(scope) };
    await changes.run(scope, (origin) => decideAddJoinToken(tokens, newId('token', random), host, spec, origin));
    return { token: resolveToken(tokens, joinTokenName(host)), networks, served };
  }

  /**
   * Returns the settings that the other hosts, except dead ones, have for the networks that the scope may see.
   *
   * @throws PoolError `forbidden`
   */
  async otherHosts(scope: Scope, host: string): Promise<OtherHost[]> {
    const { hosts, transactions, visibility } = this.#options;
    await transactions.latest(scope);
    this.#requireAccess(scope, host);
    return [...hosts.all.values()]
      .filter(({ report, death }) => report.name !== host && !death)
      .flatMap(({ report: { name, settings = [] } }) => settings.map((each) => ({ host: name, ...each })))
      .filter(({ network }) => visibility.find(scope, network) !== undefined);
  }

  /**
   * Claims a host's name for a machine. A refused machine is recorded, so that `host replace` can accept it.
   *
   * @throws PoolError `host_conflict`, and the errors of {@link decideClaim}
   */
  async claim(scope: Scope, candidate: Candidate): Promise<void> {
    await recordingConflicts(this.#options, scope, candidate, () =>
      this.#options.changes.run(scope, (origin) => this.#decideClaim(scope, candidate, origin)),
    );
  }

  /** Throws what {@link claim} would throw, and changes nothing. */
  async check(scope: Scope, candidate: Candidate): Promise<void> {
    await this.#options.changes.run(scope, (origin) => {
      this.#decideClaim(scope, candidate, origin);
      return [];
    });
  }

  /** @throws PoolError `forbidden`, `token_not_found` */
  async revoke(scope: Scope, host: string): Promise<void> {
    await this.#options.changes.run(scope, (origin) => {
      this.#requireAccess(scope, host);
      return decideRevokeJoinToken(this.#options.tokens, host, origin);
    });
  }

  #decideClaim(scope: Scope, candidate: Candidate, origin: AccessOrigin): TokenEvent[] {
    const { tokens, hosts, random } = this.#options;
    this.#requireAccess(scope, candidate.host);
    const events = decideClaim(tokens, newId('token', random), candidate.host, candidate, origin);
    if (events.length > 0) requireOwnMachine(hosts.all.get(candidate.host), candidate);
    return events;
  }

  /**
   * Refuses a join token that is for another host or no longer exists. Call it while deciding, because a newer join token may have replaced
   * the caller's token since the request arrived.
   */
  #requireAccess({ join }: Scope, host: string): void {
    if (!join) return;
    if (join.host !== host) {
      throw new PoolError('forbidden', `This join secret is for the host ${join.host}, not for ${host}`, {
        field: 'host',
      });
    }
    if (!this.#options.tokens.byId(join.token)) throw joinSecretError('unknown');
  }
}

/**
 * Refuses to let a machine join under the name of another machine that is not declared dead. If the registered host has fingerprints, the
 * joining machine must send matching ones; unlike an agent's request, it cannot omit them. If the host has none, the joining machine must
 * already have that host's settings.
 */
function requireOwnMachine(known: Host | undefined, { host, machine, isSetUp }: Candidate): void {
  if (!known || known.death) return;
  const marks = known.report.machine;
  if (marks ? isSameMachine(marks, machine ?? []) : isSetUp) return;
  const remedy =
    marks && machine ? `ippool host replace ${shellWord(host)}` : `ippool host declare-dead ${shellWord(host)}`;
  const text =
    `Another machine is registered as host ${host}. Add this machine under another name. ` +
    `If it replaces that machine, shut that one down, run ${remedy}, and join again`;
  throw new PoolError('host_conflict', text, { host });
}
