import type { MappedDomain } from '../../../observed/routing-domain.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { StoredRealization } from '../../drift/realizations/events.ts';
import { decideUpdateNetwork, type NetworkSpec } from '../../../../core/pool/decide/network.ts';
import type { NetworkAdded, Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { addressSpaceOf, networkAdded } from '../../../../core/pool/snapshot/snapshot.ts';
import type { Block } from '../../../../core/pool/tree/tree.ts';
import type { Decision } from '../../../../core/engine/commit/decision.ts';
import type { Precondition } from '../../../../core/engine/commit/precondition.ts';
import { isLimited, requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { ProposalTerms, ProposingResult, Realizer } from '../../../ipam/planning/realizer.ts';
import { ProposalBatch, type Cause, loadProviders, type LoadedProviders, type Proposing } from './batch.ts';
import { RealizationChange, type RealizationCommit } from './decide-change.ts';
import { decideCreation, findSubnet, type RealizationSpec } from './decide-creation.ts';
import type { RealizationOptions } from './options.ts';

/*
 * To realize a network is to create a matching subnet at a provider, and to keep the two consistent. A `StoredRealization` records the
 * network's subnet and its phase: creating, realized, or deleting.
 *
 * `Realizations`, in this file, takes the requests. decide-creation.ts and decide-change.ts decide them, and a `ProposalBatch` commits the
 * proposals together with the network's events. After ../execution/ has carried out a proposal, `RealizationFollower` activates or
 * deletes the network. `RealizationGuard` refuses changes that the subnet could not follow, and veto.ts stops proposals that the plan
 * no longer needs.
 */

export { stateOfRealization } from '../../drift/realizations/realization.ts';
export type { Proposing, RealizationSpec, StoredRealization };

/** The options that are common to all requests that may create proposals. */
export type ProposingOptions = Cause & Pick<ProposalTerms, 'isDryRun'>;

/** The result of a request, or of its dry run. */
export type Realized<T = Network> = ProposingResult<T, Proposing>;

/** Names a network that exists. */
export interface NetworkChoice {
  /** The network's ID, name, or CIDR. */
  readonly network: string;
  readonly vrf?: string | undefined;
  readonly precondition?: Precondition<Network> | undefined;
}

/** Proposes to create and delete the subnets of networks at providers. Each change throws PoolError `forbidden` for a limited scope. */
export class Realizations implements Realizer<Proposing> {
  readonly #options: RealizationOptions;

  constructor(options: RealizationOptions) {
    this.#options = options;
  }

  /** Returns the network's realization, or undefined if it has none or the scope is limited. */
  find(scope: Scope, { id }: Pick<Block, 'id'>): StoredRealization | undefined {
    return isLimited(scope) ? undefined : this.#options.table.realizations.all.get(id);
  }

  /** @throws the errors of `decide`, {@link decideCreation}, and {@link ProposalBatch.decide} */
  async add<T>(
    scope: Scope,
    terms: ProposingOptions,
    requests: readonly RealizationSpec[],
    decide: (origin: Origin) => Decision<T>,
    requestOf: (id: string) => RealizationSpec | undefined = () => requests[0],
  ): Promise<Realized<T>> {
    const providers = await this.#load(scope, () => requests.flatMap((request) => this.#providersOf(scope, request)));
    return this.#commit(
      scope,
      terms,
      providers,
      () => '',
      (batch, origin) => {
        const decision = decide(origin);
        const events = decision.events.map((event) => {
          const request = event.type === 'network_added' && requestOf(event.network);
          return request ? this.#reserve(batch, event, request, origin) : event;
        });
        return { ...decision, events };
      },
    );
  }

  /**
   * Changes a network, and realizes it. A repeated call proposes nothing.
   *
   * @param domains the observed networks from a diff that the caller has just computed; by default, the latest diff is used
   * @throws PoolError as {@link RealizationChange.realize}
   */
  async realize(
    scope: Scope,
    choice: NetworkChoice,
    spec: NetworkSpec,
    request: RealizationSpec,
    terms: ProposingOptions,
    domains?: readonly MappedDomain[],
  ): Promise<Realized> {
    const names = () => {
      const known = this.find(scope, this.#resolve(scope, choice));
      return request.provider === undefined && request.rangeOf === undefined
        ? [known?.provider]
        : this.#providersOf(scope, request);
    };
    const providers = await this.#load(scope, names, domains);
    return this.#change(scope, choice, terms, providers, (change, batch, network, origin) => {
      // The guard skips a network whose realization changes, so check the request's other changes here. The status is exempt.
      const others = decideUpdateNetwork(
        this.#options.pool,
        network,
        { ...spec, status: undefined, drain: undefined },
        origin,
      );
      this.#options.guard.check(scope, others);
      return change.realize(batch, request, spec);
    });
  }

  /** Changes a network, and stops managing its subnet. @throws the errors of {@link RealizationChange.letGo} */
  async letGo(scope: Scope, choice: NetworkChoice, spec: NetworkSpec, terms: ProposingOptions): Promise<Realized> {
    requireWholeSite(scope, 'providers');
    return this.#change(scope, choice, terms, new Map(), (change) => change.letGo(spec));
  }

  /**
   * Proposes to delete the subnet of a network. The network is deleted once its subnet is gone.
   *
   * @throws PoolError as {@link RealizationChange.decommission}
   */
  async decommission(scope: Scope, choice: NetworkChoice, terms: ProposingOptions): Promise<Realized> {
    requireWholeSite(scope, 'providers');
    await this.#options.transactions.latest();
    const providers = await loadProviders(
      this.#options,
      scope,
      [this.find(scope, this.#resolve(scope, choice))?.provider],
      [],
    );
    return this.#change(scope, choice, terms, providers, (change, batch) => change.decommission(batch));
  }

  /** Cancels a pending deletion of a network, so that a restored network is not deleted later. @throws the errors of {@link realize} */
  async keep(scope: Scope, choice: NetworkChoice): Promise<void> {
    const { table, transactions, visibility, guard, pool } = this.#options;
    await transactions.latest();
    const network = visibility.findBlock(scope, choice.network, choice.vrf);
    if (network?.kind !== 'network' || table.realizations.all.get(network.id)?.phase !== 'deleting') return;
    // A limited scope gets the same refusal as for any other attempt to activate the network.
    if (isLimited(scope)) guard.check(scope, decideUpdateNetwork(pool, network, { status: 'active' }, NOBODY));
    await this.realize(scope, { network: network.id }, {}, {}, { isDryRun: false });
  }

  #resolve(scope: Scope, { network, vrf }: NetworkChoice): Network {
    return this.#options.visibility.resolveNetwork(scope, network, vrf);
  }

  async #load(
    scope: Scope,
    names: () => (string | undefined)[],
    known?: readonly MappedDomain[],
  ): Promise<LoadedProviders> {
    requireWholeSite(scope, 'providers');
    const domains = known ?? (await this.#options.reports.latest()).domains;
    return loadProviders(this.#options, scope, names(), domains);
  }

  /**
   * Returns the providers that a request may need. A range uses the provider of the network that `rangeOf` names. The VRF is not known yet,
   * so several networks may match that name, and the provider of each is returned.
   */
  #providersOf(scope: Scope, { provider, rangeOf }: RealizationSpec): (string | undefined)[] {
    if (rangeOf === undefined) return [provider];
    return this.#options.visibility.named(scope, rangeOf).map(({ id }) => findSubnet(this.#options, id)?.provider);
  }

  #reserve(batch: ProposalBatch, added: NetworkAdded, request: RealizationSpec, origin: Origin): PoolEvent {
    const state = addressSpaceOf([added]);
    const network = state.network(added.network);
    const [update] = decideUpdateNetwork(
      state,
      network,
      decideCreation(this.#options, batch, network, request),
      origin,
    );
    if (update?.type !== 'network_updated') return added;
    const { gateway, changed: _, ...settings } = update;
    const reserved: NetworkAdded = { ...added, ...settings, type: 'network_added', ...(gateway && { gateway }) };
    if (request.hosts !== undefined) refuseFewerHosts(reserved, request.hosts);
    return reserved;
  }

  #change(
    scope: Scope,
    choice: NetworkChoice,
    terms: ProposingOptions,
    providers: LoadedProviders,
    decide: (change: RealizationChange, batch: ProposalBatch, network: Network, origin: Origin) => RealizationCommit,
  ): Promise<Realized> {
    return this.#commit(
      scope,
      terms,
      providers,
      () => this.#resolve(scope, choice).id,
      (batch, origin) => {
        const network = this.#resolve(scope, choice);
        const refusal = choice.precondition?.(network);
        if (refusal) throw refusal;
        return {
          ...decide(new RealizationChange(this.#options, network, origin), batch, network, origin),
          result: network,
        };
      },
    );
  }

  /** Blocks the executor during the commit, so that the executor cannot start a proposal that the decision withdraws. */
  #commit<T>(
    scope: Scope,
    { isDryRun: isRequested, ...cause }: ProposingOptions,
    providers: LoadedProviders,
    id: () => string,
    decide: (batch: ProposalBatch, origin: Origin) => Decision<T>,
  ): Promise<Realized<T>> {
    const { changes, transactions, pool } = this.#options;
    return changes.exclusively(() =>
      transactions.commitExclusive(scope, id, (origin) => {
        const batch = new ProposalBatch(this.#options, providers, cause);
        const { events, also: own = [], result } = decide(batch, origin);
        const { also, proposing } = batch.decide(origin);
        const isDryRun = isRequested ?? proposing.length > 0;
        const changed = events.filter(({ type }) => type === 'network_added' || type === 'network_updated');
        const before = changed.flatMap((event) =>
          event.type === 'network_updated' ? networkAdded(pool.network(event.network)) : [],
        );
        const networks = new Map([...addressSpaceOf([...before, ...changed]).networks].map((each) => [each.id, each]));
        return { events, also: [...own, ...also], isDryRun, result: { result, isDryRun, networks, proposing } };
      }),
    );
  }
}

const NOBODY: Origin = { at: 0, actor: '', request_id: '' };

function refuseFewerHosts(added: NetworkAdded, hosts: number): void {
  const { available } = addressSpaceOf([added]).network(added.network);
  if (available >= hosts) return;
  const text =
    `The provider leaves ${available} addresses of ${added.cidr} for VMs, but min_hosts is ${hosts}: ` +
    'set realize and provider in the requirement, and create the plan again';
  throw new PoolError('invalid_request', text, { field: 'min_hosts' });
}
