import {
  decideBeginSync,
  decideCancelSync,
  decideSetProvider,
  refuseReservedName,
  resolveSource,
} from '../../../observed/decide.ts';
import type { ProviderSpec, SyncEvent, SyncProblem } from '../../../observed/events.ts';
import { inOrder } from '../../../observed/parts.ts';
import { type ProviderSource, runningSync } from '../../../observed/source.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { Capability } from '../../provider/provider.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import { requirePolled, type TypeFacts } from './connections.ts';
import { syncProblemOf } from './sync-run.ts';
import type { Syncs } from './syncs.ts';
import type { CloudOptions } from '../options.ts';

export { type ProviderSpec, PUSH, type SyncEvent } from '../../../observed/events.ts';
export { inOrder } from '../../../observed/parts.ts';
export { type KnownListing, lastSuccess, nextSyncAt, type ProviderSource } from '../../../observed/source.ts';

/** The result of testing a provider: the identity under which it knows ippool, or the problem. */
export interface ProviderTrial {
  readonly capabilities: readonly Capability[];
  readonly identity?: string;
  readonly problem?: SyncProblem;
}

interface ProviderAmendment {
  readonly provider: string;
  readonly amend: (known: ProviderSpec | undefined) => ProviderSpec;
}

/** The time limit of a test, including retries, in milliseconds. A client or proxy may not wait much longer for a response. */
const TEST_MS = 20_000;

/**
 * The use cases of providers. Each throws PoolError `forbidden` for a limited scope. Those that need an existing provider throw
 * `provider_not_found` for an unknown name.
 */
export class Providers {
  readonly #options: CloudOptions;
  readonly #syncs: Syncs;

  constructor(options: CloudOptions, syncs: Syncs) {
    this.#options = options;
    this.#syncs = syncs;
  }

  async types(scope: Scope): Promise<TypeFacts[]> {
    requireWholeSite(scope, 'providers');
    return this.#options.connections.types();
  }

  /** Returns the providers, sorted by name. */
  list(scope: Scope): ProviderSource[] {
    requireWholeSite(scope, 'providers');
    return inOrder(this.#options.observed.sources);
  }

  async get(scope: Scope, name: string): Promise<ProviderSource> {
    requireWholeSite(scope, 'providers');
    await this.#options.transactions.latest(scope);
    return resolveSource(this.#options.observed, name);
  }

  /**
   * Adds a provider or replaces its spec, without calling the provider.
   *
   * @param change the spec, or the provider's name with a function that derives the spec from the present one
   * @throws PoolError `invalid_request`, `provider_conflict`
   */
  async set(
    scope: Scope,
    change: ProviderSpec | ProviderAmendment,
  ): Promise<{ readonly source: ProviderSource; readonly isNew: boolean }> {
    requireWholeSite(scope, 'providers');
    const { observed, changes, connections, transactions } = this.#options;
    const { provider } = change;
    refuseReservedName(provider);
    await transactions.latest();

    const known = observed.sources.get(provider)?.spec;
    const spec = 'amend' in change ? change.amend(known) : change;
    await connections.check(spec);

    // The check is asynchronous, so another request may have changed the provider since.
    const outcome = { isOutdated: false };
    await changes.run(scope, (origin) => {
      outcome.isOutdated = observed.sources.get(provider)?.spec !== known;
      return outcome.isOutdated ? [] : decideSetProvider(observed, spec, origin);
    });
    if (outcome.isOutdated) return this.set(scope, change);

    this.#syncs.follow();
    return { source: resolveSource(observed, provider), isNew: known === undefined };
  }

  /** Removes a provider and all resources that it has reported. Its accounts are kept. */
  async remove(scope: Scope, name: string): Promise<void> {
    requireWholeSite(scope, 'providers');
    const { observed, changes } = this.#options;
    await changes.run(scope, (origin) => [
      { type: 'provider_removed', provider: resolveSource(observed, name).spec.provider, ...origin },
    ]);
    this.#syncs.follow();
  }

  /** Tests the settings and the credentials from this node. @throws PoolError `provider_conflict` for a push provider */
  async test(scope: Scope, name: string): Promise<ProviderTrial> {
    const provider = await this.#options.connections.of((await this.get(scope, name)).spec);
    const { capabilities } = provider;
    const signal = AbortSignal.timeout(TEST_MS);
    try {
      return { capabilities, identity: await provider.validate(signal) };
    } catch (error) {
      if (error instanceof ProviderError) return { capabilities, problem: syncProblemOf(error) };
      if (!signal.aborted) throw error;
      const message = `No attempt succeeded within ${TEST_MS / 1000} s: check that this node can reach the provider`;
      return { capabilities, problem: { failure: 'transient', message } };
    }
  }

  /**
   * Starts a sync of all accounts, unless such a sync is already running, and does not wait for it.
   *
   * @throws PoolError `provider_conflict` for a push provider
   */
  async sync(scope: Scope, name: string): Promise<SyncEvent> {
    requireWholeSite(scope, 'providers');
    const { observed, changes } = this.#options;
    let running: SyncEvent | undefined;
    const events = await changes.run(scope, (origin) => {
      const source = resolveSource(observed, name);
      requirePolled(source.spec);
      running = runningSync(source);
      return running && running.accounts === undefined ? [] : decideBeginSync(source, origin);
    });
    this.#syncs.follow();
    return events.at(-1) ?? (running as SyncEvent);
  }

  /** Ends the sync that is running, if there is one. */
  async cancel(scope: Scope, name: string): Promise<ProviderSource> {
    requireWholeSite(scope, 'providers');
    const { observed, changes } = this.#options;
    await changes.run(scope, ({ at }) => decideCancelSync(resolveSource(observed, name), at));
    this.#syncs.follow();
    return resolveSource(observed, name);
  }
}
