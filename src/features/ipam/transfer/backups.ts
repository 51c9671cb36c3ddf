import { PoolError } from '../../../base/errors.ts';
import { backupLines } from '../../../core/store/backup/write.ts';
import type { Reducers } from '../../../core/store/reducers.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/** Backs up everything, including the data that an export leaves out: tokens, tenants, and the history. */
export class Backups {
  readonly #core: Core;
  readonly #reducers: Pick<Reducers, 'snapshot'>;

  constructor(core: Core, reducers: Pick<Reducers, 'snapshot'>) {
    this.#core = core;
    this.#reducers = reducers;
  }

  /** Whether a backup can include the history. It cannot after the data folder of a running server was deleted or replaced. */
  hasHistory(): boolean {
    return this.#core.store.hasHistory?.() ?? true;
  }

  /**
   * Returns a backup of the current state, as lines that are generated on demand; see core/store/backup/format.ts. Changes continue
   * meanwhile, and are not included.
   *
   * @param application version of this ippool
   * @throws PoolError `forbidden` for a scope that sees less than everything; `store_unavailable`
   */
  async backup(scope: Scope, application: string, withHistory: boolean): Promise<AsyncIterable<string>> {
    if (isLimited(scope)) {
      const text = `${scope.actor} cannot back up: a backup contains the networks and tokens of all tenants`;
      throw new PoolError('forbidden', text);
    }
    const { store, position, transactions } = this.#core;
    await transactions.latest(scope);
    return backupLines({
      application,
      created: new Date(transactions.now()).toISOString(),
      position: position(), // read in the same turn of the event loop as the snapshot
      snapshot: this.#reducers.snapshot(),
      history: withHistory ? store.history.after() : undefined,
    });
  }
}
