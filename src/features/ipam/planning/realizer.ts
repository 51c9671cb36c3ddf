import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';

/** Where to create the subnet of a planned network. The provider's side infers the fields that are unset. */
export interface PlannedSubnetSpec {
  readonly provider?: string | undefined;
  readonly parent?: string | undefined;
  readonly zone?: string | undefined;
  /** How many addresses the provider must leave for the network's VMs. */
  readonly hosts?: number | undefined;
}

export interface ProposalTerms {
  /** If undefined, a request that would create a proposal is a dry run, and any other request is committed. */
  readonly isDryRun?: boolean | undefined;
  readonly reason?: string;
  /** The ID of the plan that leads to the proposals. */
  readonly plan?: string;
}

/** The result of a request that may create proposals of type `P`, or of its dry run. */
export interface ProposingResult<T, P> {
  readonly result: T;
  readonly isDryRun: boolean;
  /** The new state of the networks that the request changes, by ID. */
  readonly networks: ReadonlyMap<string, Network>;
  readonly proposing: readonly P[];
}

/** What planning asks of the clouds. It passes the proposals, of type `P`, to its caller without reading them. */
export interface Realizer<P> {
  /**
   * Commits a decision that adds networks. Each network to be realized is added as reserved, with a proposal to create its subnet.
   *
   * @param requests every request that `requestOf` may return
   * @param requestOf returns how to realize the network with this ID, or undefined to add it without a subnet
   */
  add<T>(
    scope: Scope,
    terms: ProposalTerms,
    requests: readonly PlannedSubnetSpec[],
    decide: (origin: Origin) => Decision<T>,
    requestOf: (id: string) => PlannedSubnetSpec | undefined,
  ): Promise<ProposingResult<T, P>>;
}
