import { type AddressShortage, shortagesOf } from '../../checks/fill.ts';
import type { CheckFinding } from '../../checks/finding.ts';
import { undersized } from '../../checks/shortage-words.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { type PlanSurroundings, RoomFinder } from '../../../core/pool/tree/surroundings.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Occupancy } from '../../../core/engine/ports/occupied.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { findFree } from '../networks/free-space.ts';
import type { NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

export interface ShortagesOptions {
  readonly occupancy: Occupancy;
  /** The realized networks, by ID. They must keep the CIDR of their subnet. */
  readonly realized: ReadonlyMap<string, unknown>;
}

/** The cost of describing one shortage, in steps of the time slicer. */
const DESCRIBE = 64;

/** Finds and describes the networks and pools that run out of addresses. */
export class Shortages {
  readonly #core: Core;
  readonly #options: ShortagesOptions;

  constructor(core: Core, options: ShortagesOptions) {
    this.#core = core;
    this.#options = options;
  }

  /** See {@link shortagesOf}. */
  async find(scope: Scope, rooms: readonly NetworkRoom[], percent: number): Promise<AddressShortage[]> {
    const found: AddressShortage[] = [];
    await new TimeSlicer(scope.isAbandoned).each(rooms, (room) => found.push(...shortagesOf(room, percent)));
    return found;
  }

  /** Words shortages as findings of the rule `undersized`. */
  async describe(scope: Scope, shortages: readonly AddressShortage[]): Promise<CheckFinding[]> {
    const slicer = new TimeSlicer(scope.isAbandoned);
    const rooms = new RoomFinder();
    const seesSite = !isLimited(scope);
    const findings: CheckFinding[] = [];
    for (const shortage of shortages) {
      const around = await this.#surroundingsOf(scope, shortage.room.network);
      const isRealized = this.#options.realized.has(shortage.room.network.id);
      findings.push(undersized(shortage, { around, isRealized, seesSite, rooms }));
      if (slicer.isDue(DESCRIBE)) await slicer.pause();
    }
    return findings;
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
