import type { Steps } from '../../../base/collections/steps.ts';
import { type AddressShortage, type FillContext, fullPoolsOf, shortageOf } from '../../checks/fill.ts';
import type { CheckFinding } from '../../checks/finding.ts';
import { undersized } from '../../checks/shortage-words.ts';
import { hasFixedMacs } from '../../../core/pool/decide/fixed-macs.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { type PlanSurroundings, RoomFinder } from '../../../core/pool/tree/surroundings.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Occupancy } from '../../../core/engine/ports/occupied.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { findFree } from '../networks/free-space.ts';
import { DEFAULT_NETWORK_ID } from '../networks/networks.ts';

export { type AddressShortage };
export { shortageSubjectOf } from '../../checks/shortage-words.ts';

export interface ShortagesOptions {
  readonly occupancy: Occupancy;
  readonly hosts: { readonly revision: number; isServed(network: string): boolean };
  /** The realized networks, by ID. They must keep the CIDR of their subnet. */
  readonly realized: ReadonlyMap<string, unknown>;
}

/** The shortages of a network and its pools, with the state of the network in which they were found. */
interface Verdict {
  readonly revision: number;
  readonly settings: Network['settings'];
  readonly tenantAtQuota: string | undefined;
  readonly shortages: readonly AddressShortage[];
}

/** How long verdicts are kept while there are sightings, in milliseconds. A sighting lapses without an event. */
const KEPT_MS = 30_000;
/** The cost of examining a network or a pool that has room, in steps of the time slicer. */
const EXAMINE = 16;

/** Finds and describes the networks and pools that run out of addresses. It examines a network again only after a change. */
export class Shortages {
  readonly #core: Core;
  readonly #options: ShortagesOptions;
  /** The verdicts for each percentage, which are valid until something outside the networks changes. */
  readonly #known = new Map<number, { readonly state: string; readonly verdicts: WeakMap<Network, Verdict> }>();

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
    const slicer = new TimeSlicer(scope.isAbandoned);
    const rooms = new RoomFinder();
    const seesSite = !isLimited(scope);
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

    const verdicts = this.#verdictsFor(percent);
    const found: AddressShortage[] = [];
    for (const [index, network] of networks.entries()) {
      const { settings, freeSpace, pools } = network;
      const revision = freeSpace.revision;
      const tenantAtQuota = context.tenantAtQuota(network);

      let verdict = verdicts.get(network);
      if (verdict?.revision !== revision || verdict.settings !== settings || verdict.tenantAtQuota !== tenantAtQuota) {
        const whole = yield* shortageOf(network, context, percent);
        const ofPools = pools && !whole?.exhaustion ? yield* fullPoolsOf(network, context) : [];
        verdict = { revision, settings, tenantAtQuota, shortages: whole ? [whole, ...ofPools] : ofPools };
        // Whether a fixed MAC is in use also depends on other networks.
        if (!hasFixedMacs(network)) verdicts.set(network, verdict);
        yield EXAMINE * (1 + (pools?.all.length ?? 0));
      } else if (index % 100 === 0) {
        yield 100 * GLANCE;
      }

      for (const shortage of verdict.shortages) found.push(shortage);
    }
    return found;
  }

  #verdictsFor(percent: number): WeakMap<Network, Verdict> {
    const { strangers, now } = this.#core;
    const { hosts, occupancy } = this.#options;
    const state = [hosts.revision, occupancy.version, strangers.isEmpty || Math.floor(now() / KEPT_MS)].join();
    let known = this.#known.get(percent);
    if (known?.state !== state) this.#known.set(percent, (known = { state, verdicts: new WeakMap() }));
    return known.verdicts;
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
