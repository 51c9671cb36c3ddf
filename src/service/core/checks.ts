import type { TenantTable } from '../../access/tenant-table.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { Origin, PoolEvent } from '../../pool/events.ts';
import type { AgentGuard } from '../holds/agent-guard.ts';
import { type Affected, type Decision, hasEvents } from './decision.ts';
import type { GrowthGuard } from '../holds/growth-guard.ts';
import { refuseFirstUse, refuseGrowth } from './heap-limit.ts';
import { refuseExposedGateways } from './outside-gateways.ts';
import type { Quotas } from './quotas.ts';
import type { RenumberingMirror } from '../planning/renumbering-mirror.ts';
import type { Scope } from './scope.ts';
import { refuseForeignDomains } from './tenant-domains.ts';
import type { Visibility } from './visibility.ts';
import { refuseForeignVms } from '../holds/vm-ownership.ts';

/** Checks the changes of networks that have a subnet at a provider. */
export interface NetworkGuard {
  /** Returns the decision, with any events that the change implies. @throws PoolError if the change is not allowed */
  permit<T>(scope: Scope, decision: Decision<T>): Decision<T>;
}

export interface DecisionChecksOptions {
  readonly pool: AddressSpace;
  readonly visibility: Visibility;
  readonly tenants: TenantTable;
  readonly quotas: Quotas;
  readonly mirror: RenumberingMirror;
  readonly guard: NetworkGuard;
  readonly agents: AgentGuard;
  readonly growth: GrowthGuard;
  readonly guestWarnings: { note(scope: Scope, decision: Decision<unknown>): void };
  /** How much of the heap's limit is in use, from 0 to 1. Without it, the heap is not watched. */
  readonly heapShare?: (() => number) | undefined;
}

/** The policies that apply to every decision about the pool, whichever use case has made it, and also to a dry run. */
export class DecisionChecks {
  readonly #options: DecisionChecksOptions;

  constructor(options: DecisionChecksOptions) {
    this.#options = options;
  }

  /** Adds the locks that the policies need: the same owners in the other network of a renumbering, and each quota. */
  widen(scope: Scope, own: Affected): Affected {
    const affected = this.#options.mirror.withPartners(own);
    const quotas = this.#options.quotas.lockKeysOf(scope, affected.networks);
    return quotas.length === 0 ? affected : { networks: affected.networks, owners: [...affected.owners, ...quotas] };
  }

  /** Returns the releases of expired leases as they are committed. No policy can refuse them, but an agent may still serve an address. */
  runExpiry(releases: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    return this.#options.agents.protect(releases, origin);
  }

  /** Returns the decision as it is committed, with the events that the policies add. @throws PoolError if a policy refuses it */
  run<T>(scope: Scope, decided: Decision<T>, origin: Origin): Decision<T> {
    if (!hasEvents(decided)) return decided;
    const { pool, guard, mirror, agents, growth, visibility, quotas, heapShare } = this.#options;
    refuseForeignVms(this.#options, scope, decided);
    refuseForeignDomains(this.#options, scope, decided.events);
    refuseExposedGateways(this.#options, scope, decided.events);
    const decision = guard.permit(scope, decided);
    let events = mirror.withMirroredEvents(scope, decision.events, origin);
    events = agents.protect(events, origin, decision.assurances);
    events = growth.protect(events, origin);
    events = visibility.requireAccounts(scope, events);
    events = quotas.charge(scope, events);
    if (heapShare) {
      refuseGrowth(events, heapShare);
      refuseFirstUse(pool, events, heapShare);
    }
    this.#options.guestWarnings.note(scope, decision);
    if (decision.isDryRun) return { events: [], result: decision.result };
    return events === decision.events ? decision : { ...decision, events };
  }
}
