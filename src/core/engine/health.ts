import { describeLostQuorum, type LostQuorum, withoutNodeNames } from '../../base/lost-quorum.ts';
import type { ReadProgress, StoreHealth } from '../store/store.ts';

export type Phase = 'loading' | 'ready' | 'draining';
export type HealthStatus = 'healthy' | 'loading' | 'unavailable' | 'draining';

interface WatchedStore {
  health(): StoreHealth;
  /** Absent on a single server. */
  readonly isRegistered?: boolean;
}

interface WatchedNode {
  readonly lostQuorum?: LostQuorum | undefined;
}

/** Tracks whether this process can serve requests. Running out of free addresses does not make the process unready. */
export class Health {
  phase: Phase = 'loading';
  /** The services that this one has replaced after a recovery, and that still answer. */
  replacedServices: readonly { readonly url: string; readonly has_stepped_down: boolean }[] = [];
  readonly #store: WatchedStore;
  readonly #node: WatchedNode | undefined;
  readonly #now: () => number;
  readonly #started: number;
  /** Whether this process is a node of a cluster. */
  readonly isCluster: boolean;

  /** @param now milliseconds since 1970 */
  constructor(store: WatchedStore, now: () => number, isCluster = false, node?: WatchedNode) {
    this.#node = node;
    this.isCluster = isCluster;
    this.#store = store;
    this.#now = now;
    this.#started = now();
  }

  /** Whole seconds since the start. */
  get uptime(): number {
    return Math.max(0, Math.floor((this.#now() - this.#started) / 1000));
  }

  /** Set while this node reaches no majority. Only verified callers may see its names. */
  get lostQuorum(): LostQuorum | undefined {
    return this.#node?.lostQuorum;
  }

  /** The result of each readiness check, as text for people: "ok", or the reason why the check fails. */
  get checks(): Readonly<Record<'loaded' | 'accepting' | 'store', string>> {
    const lost = this.lostQuorum;
    return {
      loaded: this.#startupStep ?? 'ok',
      accepting: this.phase === 'draining' ? 'shutting down' : 'ok',
      store: lost ? describeLostQuorum(withoutNodeNames(lost)) : this.#store.health().reason,
    };
  }

  /** Whether the service can allocate now, and if not, why. */
  get summary(): { readonly status: HealthStatus; readonly reason?: string; readonly lost_quorum?: LostQuorum } {
    const { checks, phase, lostQuorum } = this;
    if (lostQuorum && phase !== 'draining') {
      return { status: 'unavailable', reason: checks.store, lost_quorum: withoutNodeNames(lostQuorum) };
    }
    if (this.#startupStep !== undefined) return { status: 'loading', reason: checks.loaded };
    if (phase === 'draining') return { status: 'draining', reason: checks.accepting };
    return this.ready ? { status: 'healthy' } : { status: 'unavailable', reason: checks.store };
  }

  /** How much is loaded; undefined when it is unknown or loading has ended. */
  get progress(): ReadProgress | undefined {
    return this.phase === 'loading' ? this.#store.health().progress : undefined;
  }

  /** The error message for requests that arrive before loading has ended. */
  get loading(): string {
    return `Still loading${this.#percent}: retry in a moment`;
  }

  /** The unfinished step of the start, if there is one. A node that cannot write reports that instead of its missing registration. */
  get #startupStep(): string | undefined {
    if (this.phase === 'loading') {
      return `${this.isCluster ? 'reading the state of the cluster' : 'reading the data folder'}${this.#percent}`;
    }
    return this.#canWrite && !this.ready ? 'registering with the cluster' : undefined;
  }

  get #percent(): string {
    const { progress } = this;
    return progress && progress.total > 0 ? `, ${Math.floor((100 * progress.done) / progress.total)} %` : '';
  }

  /** A node is ready only after it has registered, because until then it is missing from join secrets and from the list of nodes. */
  get ready(): boolean {
    return this.#canWrite && this.#store.isRegistered !== false;
  }

  get #canWrite(): boolean {
    return this.phase === 'ready' && this.#store.health().writable;
  }
}
