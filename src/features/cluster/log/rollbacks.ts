import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { PoolError } from '../../../base/errors.ts';
import { retry } from '../../../base/timing/retry.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { Rollbacks } from '../replicated-store.ts';
import { type Document, type Engine, EngineError } from './engine.ts';
import { hasLostChanges } from './load.ts';
import { escapedName, ROLLBACK } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import type { Replica } from './replica.ts';

/*
 * A database can go back: PostgreSQL fails over to a standby that lags, or someone restores etcd. A node that has applied the lost changes
 * cannot continue, because its state is no longer that of the log. Before it exits, it leaves a report in the database:
 *
 *     node notices ──► report ──► node exits      any node sees the report ──► commits the wait ──► deletes the report
 *
 * The report is one write, which needs neither a fence, nor the database's state, nor a disk of the node. It contains the events that the
 * newer state would have needed after a restore, as compressed JSON. They name every host, including those that the database has lost.
 */

const RETRY_MS = 500;

export class RollbackReports implements Rollbacks {
  readonly #options: LogStoreOptions;
  readonly #replica: Replica;
  /** The position at which a report was last seen; undefined once all reports are known to be gone. */
  #seenAt: number | undefined;

  constructor(options: LogStoreOptions, replica: Replica) {
    this.#options = options;
    this.#replica = replica;
  }

  get isPending(): boolean {
    return this.#seenAt !== undefined;
  }

  /** Notes a report that the watch has delivered, or that a view has. */
  see({ position }: Document): void {
    if (!this.#options.readsOnly) this.#seenAt = Math.max(position, this.#seenAt ?? 0);
  }

  async settle(record: (lost: readonly DomainEvent[]) => Promise<boolean>): Promise<void> {
    const { engine } = this.#options;
    const view = await engine.view();

    for (const report of await view.list(ROLLBACK)) {
      if (!(await record(eventsIn(report)))) return;
      await engine.change({ remove: [report.name] });
    }

    if ((this.#seenAt ?? 0) <= view.position) this.#seenAt = undefined;
  }

  /**
   * Leaves a report if the database lacks changes that this node has applied. It waits for an unreachable database, because this process
   * may be the only one that knows. It never throws.
   *
   * @param isClosed ends the waiting
   */
  async leave(isClosed: () => boolean): Promise<void> {
    const { engine, node, word, log } = this.#options;
    const name = `${escapedName(ROLLBACK, node)}/${word()}`;

    const attempt = async () => {
      const fresh = engine.fresh?.();
      try {
        await this.#reportIfLost(fresh ?? engine, name);
      } finally {
        await fresh?.close();
      }
    };

    try {
      await retry(attempt, (err, count) => {
        if (isClosed() || !mayPass(err)) return undefined;
        if (count === 1) log('warn', { err }, 'this node exits once it has checked the database for lost changes');
        return RETRY_MS;
      });
    } catch (error) {
      log('warn', { err: error }, 'could not check the database for lost changes, or could not record them');
    }
  }

  async #reportIfLost(engine: Engine, name: string): Promise<void> {
    const { reducers, now, log } = this.#options;
    if (!(await hasLostChanges(await engine.view(), this.#replica))) return;

    const events = reducers.afterRestore(now());
    await engine.change({ put: [[name, deflateRawSync(JSON.stringify(events))]] });
    log(
      'warn',
      {},
      'the database has lost changes: new VMs will wait until the hosts have brought back their addresses',
    );
  }
}

function mayPass(error: unknown): boolean {
  if (error instanceof EngineError) return error.failure !== 'refused' && error.failure !== 'distrusted';
  return error instanceof PoolError && error.code === 'store_unavailable';
}

/** A report that cannot be read still proves a loss. */
function eventsIn({ value }: Document): DomainEvent[] {
  try {
    return JSON.parse(inflateRawSync(value).toString()) as DomainEvent[];
  } catch {
    return [];
  }
}
