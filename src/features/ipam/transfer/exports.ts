import type { ExportFilter, Reducers } from '../../../core/store/reducers.ts';
import { exportText } from './export-text.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { Core } from '../../../core/engine/core.ts';

/** Exports the state in a form that an import can restore. Unlike a backup, an export has no tokens, tenants, or history. */
export class Exports {
  readonly #reducers: Pick<Reducers, 'export'>;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;

  constructor({ transactions, visibility }: Core, reducers: Pick<Reducers, 'export'>) {
    this.#reducers = reducers;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /**
   * Returns the current state as pieces of text that are generated on demand; see {@link exportText}.
   *
   * @param network the ID, name, or CIDR of the only network to export; by default, all that the scope may see are exported
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `store_unavailable`
   */
  async export(scope: Scope, network?: string, vrf?: string): Promise<Iterable<string>> {
    await this.#transactions.latest(scope);
    const only = network === undefined ? undefined : this.#visibility.resolveNetwork(scope, network, vrf).id;
    for (const each of this.#visibility.expiring(scope, this.#transactions.now(), vrf)) {
      await this.#transactions.settle(each);
    }
    const isPartial = isLimited(scope) || network !== undefined || vrf !== undefined;
    await this.#transactions.applied();
    const now = this.#transactions.now();
    const includes = only === undefined ? this.#visibleNow(scope, now, vrf) : (id: string) => id === only;
    return exportText(this.#reducers.export({ now, includes, only, isPartial }));
  }

  /**
   * Returns a predicate for the networks that a scope may see now. For a VRF that is visible as a whole, it stores the VRF's name instead
   * of the IDs of its networks, because there may be 100,000 of them.
   */
  #visibleNow(scope: Scope, now: number, vrf: string | undefined): ExportFilter['includes'] {
    const vrfs = this.#visibility.vrfs(scope, vrf);
    const whole = new Set<string | undefined>(vrfs.flatMap((each) => (each.only ? [] : each.vrf)));
    const ids = new Set(vrfs.flatMap(({ only = [] }) => only.map(({ id }) => id)));
    for (const { network: id } of this.#visibility.deleted(scope, now, vrf)) ids.add(id);
    return (id, itsVrf) => whole.has(itsVrf) || ids.has(id);
  }
}
