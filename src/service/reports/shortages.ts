import type { Steps } from '../../collections/steps.ts';
import { type AddressShortage, type FillContext, fullPoolsOf, shortageOf } from '../../health-checks/fill.ts';
import type { CheckFinding } from '../../health-checks/finding.ts';
import { undersized } from '../../health-checks/shortage-words.ts';
import type { Network } from '../../pool/network/network.ts';
import { type PlanSurroundings, RoomFinder } from '../../pool/tree/surroundings.ts';
import { TimeSlicer } from '../../timing/time-slicer.ts';
import type { Core } from '../core/core.ts';
import type { Occupancy } from '../core/occupied.ts';
import { isLimited, type Scope } from '../core/scope.ts';
import { findFree } from '../networks/free-space.ts';
import { DEFAULT_NETWORK_ID } from '../networks/networks.ts';

export { type AddressShortage };
export { networkTitleOf } from '../../health-checks/shortage-words.ts';

export interface ShortagesOptions {
  readonly occupancy: Occupancy;
  readonly hosts: { isServed(network: string): boolean };
  /** The realized networks, by ID. They must keep the CIDR of their subnet. */
  readonly realized: ReadonlyMap<string, unknown>;
}

/** The cost of examining a network or a pool that has room, in steps of the time slicer. */
const EXAMINE = 16;

/** Finds and describes the networks and pools that run out of addresses. */
export class Shortages {
  readonly #core: Core;
  readonly #options: ShortagesOptions;

  constructor(core: Core, options: ShortagesOptions) {
    this.#core = core;
    this.#options = options;
  }

  /**
   * Returns the shortages of networks and of their pools. The pools of a full network are left out.
   *
   * @param percent the share of allocated addresses from which a network is nearly full
   */
  find(scope: Scope, networks: readonly Network[], percent: number): Promise<AddressShortage[]> {
    return new TimeSlicer(scope.isAbandoned).run(this.#find(networks, percent));
  }

  /** Words shortages as findings of the rule `undersized`. */
  async describe(scope: Scope, shortages: readonly AddressShortage[]): Promise<CheckFinding[]> {
    const [slicer, rooms, seesSite] = [new TimeSlicer(scope.isAbandoned), new RoomFinder(), !isLimited(scope)];
    const findings: CheckFinding[] = [];
    for (const shortage of shortages) {
      const around = await this.#surroundingsOf(scope, shortage.network);
      const isRealized = this.#options.realized.has(shortage.network.id);
      findings.push(undersized(shortage, { around, isRealized, seesSite, rooms }));
      if (slicer.isDue(4 * EXAMINE)) await slicer.pause();
    }
    return findings;
  }

  *#find(networks: readonly Network[], percent: number): Steps<AddressShortage[]> {
    const { transactions, strangers, quotas } = this.#core;
    const context: FillContext = {
      space: transactions.local(), // this ends the cool-downs that are due
      strangers,
      isInDemand: ({ id, settings }) =>
        [id, settings.name].includes(DEFAULT_NETWORK_ID) || this.#options.hosts.isServed(id),
      tenantAtQuota: quotas.tenantsAtQuota(),
    };
    const found: AddressShortage[] = [];
    for (const network of networks) {
      const shortage = yield* shortageOf(network, context, percent);
      if (shortage) found.push(shortage);
      if (network.pools && !shortage?.exhaustion) found.push(...(yield* fullPoolsOf(network, context)));
      yield EXAMINE * (1 + (network.pools?.all.length ?? 0));
    }
    return found;
  }

  /** Prepares the state for a search for free space next to a network. Returns undefined if the caller cannot see the whole VRF. */
  async #surroundingsOf(scope: Scope, network: Network): Promise<PlanSurroundings | undefined> {
    const { transactions, visibility } = this.#core;
    if (!visibility.canSee(scope, { id: '', vrf: network.vrf })) return undefined;
    const findOccupied = await this.#options.occupancy.load();
    const pool = transactions.local();
    const container = pool.tree.parent(network);
    if (container) await findFree(pool.tree, container);
    return { pool, findOccupied };
  }
}
