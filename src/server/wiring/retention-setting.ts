// Decides how long the history is kept. The data stores that period, so a start without `--audit-retention` deletes nothing that an earlier
// start has kept.
import type { Logger } from 'pino';
import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';
import type { Config } from '../../config/config.ts';
import { MAX_DAYS } from '../../config/setting-parsers.ts';
import { defaultOf } from '../../config/setting-values.ts';
import type { SerialChanges } from '../../core/engine/commit/serial-changes.ts';
import type { RetentionSet } from '../../core/installation/events.ts';
import type { InstallationState } from '../../core/installation/state.ts';
import type { History } from '../../core/store/history.ts';
import type { ReadOnlyStore } from '../../core/store/store.ts';

interface SettleParts {
  readonly store: Pick<ReadOnlyStore, 'history'>;
  readonly cases: { readonly changes: Pick<SerialChanges, 'run'> };
  readonly log: Pick<Logger, 'info' | 'warn'>;
  /** Milliseconds since 1970. */
  readonly time: () => number;
}

const SELF = { actor: 'ippool', requestId: 'retention' } as const;
const DEFAULT_DAYS = defaultOf('audit-retention');
const RETRY_MS = 10 * MINUTE_MS;

/**
 * Data without a stored period loses no history. It gets the default on the day before its oldest record would expire. If that day has
 * passed, as in data of an earlier release, the period is the age of that record, because a flag may have kept it so long.
 */
export class RetentionSetting {
  readonly #installation: InstallationState;
  /** False for a command that opens a data folder, and for a store that this process cannot trim. */
  readonly #mayDelete: boolean;
  /** The flag's value until it is stored. It applies at once, because a shorter period may have to make room on a full disk first. */
  #unstoredDays: number | undefined;
  /** When {@link settle} has work again, in milliseconds since 1970. */
  #dueAt = 0;

  constructor(config: Config, installation: InstallationState, { isService }: { readonly isService: boolean }) {
    this.#installation = installation;
    this.#mayDelete = isService && !config.memory && !config.readsOnly;
    this.#unstoredDays = config.auditRetention;
  }

  /** Returns how long the history is kept now, in milliseconds. */
  readonly periodMs = (): number => {
    const days = this.#mayDelete ? (this.#unstoredDays ?? this.#installation.retention?.days) : undefined;
    return (days ?? Infinity) * DAY_MS;
  };

  /** Stores the period if that is due. Call it at the start, and then regularly. It logs a failure, and tries again later. */
  async settle(parts: SettleParts): Promise<void> {
    const { log, time } = parts;
    if (!this.#mayDelete || time() < this.#dueAt) return;

    this.#dueAt = time() + RETRY_MS;
    try {
      if (this.#unstoredDays !== undefined) await this.#storeFlag(parts, this.#unstoredDays);
      else if (!this.#installation.retention) await this.#storeDefault(parts);
    } catch (error) {
      log.warn({ err: error }, 'could not store how long the history is kept; will retry');
    }
  }

  async #storeFlag(parts: SettleParts, days: number): Promise<void> {
    await this.#store(parts, days, (stored) => stored?.days !== days);
    this.#unstoredDays = undefined;
  }

  async #storeDefault(parts: SettleParts): Promise<void> {
    const now = parts.time();
    const oldest = (await oldestTimeIn(parts.store.history)) ?? now;
    const age = Math.ceil((now - oldest) / DAY_MS);
    if (age < DEFAULT_DAYS) {
      // A clock that was ahead must not postpone the default.
      this.#dueAt = Math.min(oldest, now) + (DEFAULT_DAYS - 1) * DAY_MS;
      return;
    }

    // Another node may have stored its flag meanwhile.
    await this.#store(parts, Math.min(age, MAX_DAYS), (stored) => stored === undefined);
  }

  async #store({ cases, log }: SettleParts, days: number, replaces: (stored?: RetentionSet) => boolean): Promise<void> {
    const events = await cases.changes.run(SELF, (origin): RetentionSet[] =>
      replaces(this.#installation.retention) ? [{ type: 'retention_set', days, ...origin }] : [],
    );
    if (events.length > 0) {
      log.info({ days }, `the history is now kept for ${days} days; --audit-retention changes that`);
    }
  }
}

async function oldestTimeIn(history: History): Promise<number | undefined> {
  for await (const { events } of history.after()) {
    const oldest = events.find(({ at }) => at !== undefined);
    if (oldest) return oldest.at;
  }
  return undefined;
}
