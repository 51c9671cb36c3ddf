import type { TextLog } from '../../../base/text-log.ts';
import { sleep } from '../../../base/timing/retry.ts';
import type { AddressBook } from './address-book.ts';
import type { Claims } from './claims.ts';
import { isOver, withEntries } from './entries.ts';
import type { FeedFollower } from './follower.ts';
import { takeForcedNotes } from './forced/notes.ts';
import type { ForcedReporter } from './forced/reporter.ts';
import type { StartGate } from './hooks/start-gate.ts';
import { IdleRounds } from './idle-rounds.ts';
import { withoutRetired } from './memory.ts';
import type { ServiceReconciler } from './reconciler.ts';
import { isHome, type VmRecord } from './record.ts';
import type { Records } from './records.ts';
import { isLeased, Renewals } from './renewals.ts';
import type { HostState, Reporter } from './reporter.ts';
import type { AgentFolder } from './state-folder.ts';

/** How often unfinished work is retried; milliseconds. */
const UPKEEP_MS = 2000;
/** How often the agent reports although nothing has changed, and saves the DNS names: every 30 s. */
const ROUNDS_PER_REPORT = 15;

interface UpkeepOptions {
  readonly host: string;
  readonly folder: AgentFolder;
  readonly book: AddressBook;
  readonly records: Records;
  readonly reporter: Reporter;
  readonly reconciler: ServiceReconciler;
  readonly follower: FeedFollower;
  readonly gate: StartGate;
  readonly claims: Claims;
  readonly forced: ForcedReporter;
  readonly log: TextLog;
  readonly state: () => HostState;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Does the agent's periodic work, which is not triggered by a hook or by a message from the service. */
export class Upkeep {
  readonly #options: UpkeepOptions;
  readonly #renewals = new Renewals();

  constructor(options: UpkeepOptions) {
    this.#options = options;
  }

  /** Resolves when the signal is aborted and the last round has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const { host, book, records, reporter, reconciler, follower, state } = this.#options;
    const pause = () => sleep(UPKEEP_MS, signal).then(() => !signal.aborted);
    const idle = new IdleRounds(records);

    for (let rounds = 1, reported = ''; await pause(); rounds++) {
      await takeForcedNotes(this.#options).catch(() => undefined);
      await records.saveAgain().catch(() => undefined);
      for (const id of records.attempts.countRound(follower.isConnected)) {
        await records.endAttempt(id).catch(() => undefined);
      }

      if (idle.skip() && rounds < ROUNDS_PER_REPORT && reporter.restoredAt === undefined) continue;
      await this.#dropEnded().catch(() => undefined);
      if (!follower.isConnected) continue;

      // Also reconcile a VM whose stop the hypervisor could not explain, because the service knows whether the VM has migrated away.
      const isDue = (record: VmRecord) =>
        reconciler.hasWork(record) || (record.isStopUnexplained === true && isHome(record.view, host));
      await reconciler.catchUp(records.all.filter(isDue).map(({ id }) => id));
      await this.#options.claims.afterRestore();
      await this.#options.claims.afterReturn();
      await this.#options.forced.report().catch(() => undefined);

      const current = JSON.stringify(state());
      const isReported = current === reported && !reporter.hasNewPins;
      if (isReported && rounds < ROUNDS_PER_REPORT && reporter.restoredAt === undefined) continue;
      await book.save();
      await reporter.report().then(
        () => {
          rounds = 0;
          reported = current;
        },
        () => follower.restart(),
      );
    }
  }

  /** Drops the unguarded addresses that have expired, and the retired ones that a guest has given up. It needs no service. */
  async #dropEnded(): Promise<void> {
    const { book, records, now } = this.#options;
    for (const record of records.all.filter(({ dhcp }) => dhcp.some((entry) => isOver(entry, now())))) {
      await records.change(record.id, (current) => withEntries(current, now()));
    }
    const retiring = records.all.filter(({ retired }) => retired.some(isLeased));
    if (retiring.length === 0 || !records.areChecked) return;
    const expiries = new Map(book.segments.flatMap((segment) => segment.expiries()));
    const ended = retiring.map((record) => ({ record, givenUp: this.#renewals.givenUp(record, expiries) }));
    for (const { record, givenUp } of ended.filter((each) => each.givenUp.length > 0)) {
      await records.change(record.id, (current) =>
        current.retired === record.retired ? withoutRetired(current, givenUp) : current,
      );
    }
  }
}
