import type { Origin, PoolEvent } from '../core/pool/events/events.ts';
import type { RealizationGuard } from '../features/clouds/service/realization/guard.ts';
import type { DecisionChecks } from '../core/engine/commit/checks.ts';
import { type Affected, type Decision, hasEvents } from '../core/engine/commit/decision.ts';
import { refuseFirstUse, refuseGrowth } from '../core/engine/limits/heap-limit.ts';
import { refuseExposedGateways } from '../core/engine/scope/outside-gateways.ts';
import type { Scope } from '../core/engine/scope/scope.ts';
import { refuseForeignDomains } from '../core/engine/scope/tenant-domains.ts';
import { withWholeVms } from '../core/engine/scope/vm-host.ts';
import type { AgentGuard } from '../features/hypervisors/holds/agent-guard.ts';
import type { GrowthGuard } from '../features/hypervisors/holds/growth-guard.ts';
import { JoinLimits } from '../features/hypervisors/holds/join-limits.ts';
import { refuseForeignVms } from '../features/hypervisors/holds/vm-ownership.ts';
import { MissedRenewals } from '../features/hypervisors/hosts/missed-renewals.ts';
import { refuseSecondDefault } from '../features/ipam/networks/second-default.ts';
import type { RenumberingMirror } from '../features/ipam/planning/renumbering-mirror.ts';
import type { GuestWarnings } from '../features/hypervisors/vms/guest-warnings.ts';
import type { CoreState } from '../core/engine/state.ts';
import type { HoldOptions } from '../features/hypervisors/holds/options.ts';

export interface PoliciesOptions {
  readonly mirror: RenumberingMirror;
  readonly guard: RealizationGuard;
  readonly agents: AgentGuard;
  readonly growth: GrowthGuard;
  readonly guestWarnings: GuestWarnings;
  /** Returns the fraction of the heap's limit that is in use, from 0 to 1. If this is absent, the heap is not watched. */
  readonly heapShare?: (() => number) | undefined;
}

/** The checks of all features, in the order in which every decision about the pool passes them. */
export class Policies implements DecisionChecks {
  readonly #state: CoreState;
  readonly #options: PoliciesOptions;
  readonly #renewals: MissedRenewals;
  readonly #joinLimits: JoinLimits;

  constructor(state: HoldOptions, options: PoliciesOptions) {
    this.#state = state;
    this.#options = options;
    this.#renewals = new MissedRenewals(state);
    this.#joinLimits = new JoinLimits(state);
  }

  /** Adds the locks that the policies need: the same owners in the other network of a renumbering, and each quota. */
  widen(scope: Scope, own: Affected): Affected {
    const affected = this.#options.mirror.withPartners(own);
    const quotas = this.#state.quotas.lockKeysOf(scope, affected.networks);
    return quotas.length === 0 ? affected : { networks: affected.networks, owners: [...affected.owners, ...quotas] };
  }

  /**
   * Adds events to the releases of expired leases: it extends a lease, or holds its address, where an agent may have been unable to renew
   * the lease and may still serve the address.
   */
  runExpiry(releases: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    return this.#options.agents.protect(this.#renewals.extend(releases, origin), origin);
  }

  /**
   * Passes a decision through the checks, unless it has no events. The order matters: each step sees the events that earlier steps have
   * added. For example, a release that is mirrored to the other network of a renumbering gets its hold too.
   */
  run<T>(scope: Scope, requested: Decision<T>, origin: Origin): Decision<T> {
    if (!hasEvents(requested)) return requested;

    const { pool, visibility, quotas } = this.#state;
    const { guard, mirror, agents, growth, heapShare } = this.#options;

    const decided = withWholeVms(this.#state, scope, requested, origin);
    refuseForeignVms(this.#state, scope, decided);
    this.#joinLimits.check(scope, decided);
    refuseForeignDomains(this.#state, scope, decided.events);
    refuseSecondDefault(this.#state, scope, decided.events);
    refuseExposedGateways(this.#state, scope, decided.events);

    const decision = guard.permit(scope, decided);
    let events = mirror.withMirroredEvents(scope, decision.events, origin);
    events = agents.protect(events, origin, decision.assurances);
    events = growth.protect(events, origin);
    events = visibility.requireAccounts(scope, events);
    events = quotas.charge(scope, events, decision.assurances);

    if (heapShare) {
      refuseGrowth(events, heapShare);
      refuseFirstUse(pool, events, heapShare);
    }

    this.#options.guestWarnings.note(scope, decision);
    if (decision.isDryRun) return { events: [], result: decision.result };
    return events === decision.events ? decision : { ...decision, events };
  }
}
