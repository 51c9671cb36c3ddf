/*
 * This folder moves state in and out of the service. `Imports`, in this file, takes two kinds of input: rows that are decided like ordinary
 * requests (import-draft.ts), and the records of an export, which are restored as they were (restore-draft.ts and restore-networks.ts).
 * Either way, a draft decides the rows while all networks are closed, and records each row's outcome in an `ImportReport`
 * (import-report.ts), before anything is committed. A dry run normally leaves the networks open; see rehearsal.ts.
 *
 * exports.ts writes an export in the format of export-text.ts. backups.ts writes a backup, which also has tokens, tenants, and the history.
 */

import { PoolError } from '../../../base/errors.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Decision, Earmark } from '../../../core/engine/commit/decision.ts';
import { ImportDraft, type ImportedAllocation, type ImportRow, waitsForDemands } from './import-draft.ts';
import type { ImportSummary } from './import-report.ts';
import { asIncomplete } from '../../../core/engine/wording/incomplete.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import { InconclusiveRehearsal } from './rehearsal.ts';
import { RestoreDraft, type RestoreRow } from './restore-draft.ts';
import type { ReplacedNetwork } from './restore-networks.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Approvals } from '../../../core/engine/ports/approvals.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { SiblingRows } from '../../../core/engine/scope/vm-siblings.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { ImportedAllocation, ImportedNetwork, ImportRow } from './import-draft.ts';
export type { ImportSummary, RowOrError } from './import-report.ts';
export type { RestoreRow } from './restore-draft.ts';

export interface ImportsOptions extends Core {
  /** The IDs of the networks that have subnets at a provider. */
  readonly realized: Pick<ReadonlySet<string>, 'has'>;
  readonly destructions: Pick<Approvals, 'needsApproval'>;
  /** The maximum number of changes in one commit. Undefined if the store has no limit. */
  readonly atOnce?: number | undefined;
}

/** The part of an import that is decided so far. */
interface Draft<R> {
  /** The number of events. */
  readonly size: number;
  /** The removals of replaced networks, which are committed before `events`. */
  readonly removed: readonly PoolEvent[];
  readonly events: readonly PoolEvent[];
  readonly summary: ImportSummary;
  add(row: R): void;
}

export interface CompletedImport extends ImportSummary {
  /** Allocations with a MAC that the import has made or changed. */
  readonly withMac: readonly LocatedAllocation[];
  /** Only the networks of an export replace others. */
  readonly replaced?: readonly ReplacedNetwork[];
}

/** The cost of reading or deciding a row; see {@link TimeSlicer.isDue}. */
const costOf = ({ list }: Listed) => (list === 'networks' ? 300 : 60);

interface Listed {
  readonly list: string;
}

interface Run<R> {
  readonly scope: Scope;
  readonly draftOf: (origin: Origin, earmark?: Earmark) => Draft<R>;
  /** Is called for each row, before the first is decided. */
  readonly note?: (row: R) => void;
  /** Whether a row is decided after the others. It is called once for each row, in order. */
  readonly mustWait?: (row: R) => boolean;
  /** The allocations with a MAC from all commits so far. */
  readonly withMac: LocatedAllocation[];
}

/**
 * Imports the exports of other programs and of other ippool servers. Every row is decided before the first change, and nothing changes if
 * any row is refused then.
 *
 * A single server commits all rows or none. A cluster limits the size of a commit, so it imports part by part. If an error interrupts that,
 * repeating the import continues it, because rows that were already imported stay unchanged.
 */
export class Imports {
  readonly #options: ImportsOptions;

  constructor(options: ImportsOptions) {
    this.#options = options;
  }

  /**
   * Adds networks and allocates addresses, under the same rules as ordinary requests.
   *
   * @param dryRun if true, reports what would happen, and changes nothing
   * @throws PoolError `storage_full`, `store_unavailable`; `import_refused` if a cluster refuses a row while it commits part by part
   */
  import(scope: Scope, rows: Iterable<ImportRow>, dryRun: boolean): Promise<CompletedImport> {
    const siblings = new SiblingRows<ImportedAllocation>();
    const note = ({ list, row }: ImportRow) => {
      if (list === 'allocations' && !(row instanceof PoolError)) siblings.add(row);
    };
    const draftOf = (origin: Origin, earmark?: Earmark) =>
      new ImportDraft({ ...this.#options, scope, origin, earmark, siblings });
    return this.#run({ scope, draftOf, withMac: [], note, mustWait: waitsForDemands() }, rows, dryRun);
  }

  /** Restores the records of an export as they were. @throws PoolError as {@link import} */
  async restore(scope: Scope, rows: Iterable<RestoreRow>, dryRun: boolean): Promise<CompletedImport> {
    const ids = new Map<string, string>();
    const replacements = new Map<string, ReplacedNetwork>();
    const draftOf = (origin: Origin, earmark?: Earmark) =>
      new RestoreDraft({ ...this.#options, scope, origin, earmark, ids, replacements });
    const completed = await this.#run({ scope, draftOf, withMac: [] }, rows, dryRun);
    return { ...completed, replaced: [...replacements.values()] };
  }

  async #run<R extends Listed>(run: Run<R>, all: Iterable<R>, dryRun: boolean): Promise<CompletedImport> {
    const early: R[] = [];
    const late: R[] = [];
    const slicer = new TimeSlicer(run.scope.isAbandoned);
    for (const row of all) {
      run.note?.(row);
      const list = run.mustWait?.(row) ? late : early;
      list.push(row); // the iterator validates each row as it yields it
      if (slicer.isDue(costOf(row))) await slicer.pause();
    }
    const rows = early.concat(late);

    const { atOnce } = this.#options;
    const isWhole = atOnce === undefined;
    // A cluster only checks the whole import here, and then commits it part by part.
    const isDryRun = dryRun || !isWhole;
    const decideAll = async (draft: Draft<R>) => {
      for (const row of rows) {
        draft.add(row);
        if (slicer.isDue(costOf(row))) await slicer.pause();
      }
      const { summary, removed } = draft;
      const events = summary.refused.length === 0 ? [...removed, ...draft.events] : [];
      return { events, isDryRun, result: summary };
    };
    const summary = await (isDryRun ? this.#rehearse(run, decideAll) : this.#commit(run, decideAll));
    if (dryRun || isWhole || summary.refused.length > 0) return { ...summary, withMac: run.withMac };

    for (let next = 0; next < rows.length;) {
      const first = next;
      try {
        next = await this.#commit(run, (draft) => {
          let end = first;
          while (end < rows.length && draft.size < atOnce && draft.removed.length === 0) draft.add(rows[end++] as R);
          const [refused] = draft.summary.refused;
          if (refused) throw new PoolError('import_refused', refused.error.message, refused.error.details);

          // A network that a row replaces is removed in a commit of its own. The rows are then decided again.
          const [removal] = draft.removed;
          return removal ? { events: [removal], result: first } : { events: draft.events, result: end };
        });
      } catch (error) {
        if (first === 0) throw error;
        const progress = `${first} of ${rows.length} rows were imported: repeat the import to continue`;
        throw asIncomplete(error, progress, { imported: first });
      }
    }

    return { ...summary, withMac: run.withMac };
  }

  /** Makes a dry run while the networks stay open. If that is inconclusive, it repeats the dry run with all networks closed. */
  async #rehearse<R, T>(run: Run<R>, decide: (draft: Draft<R>) => Promise<Decision<T>>): Promise<T> {
    try {
      return await this.#options.transactions.rehearse(run.scope, (origin) => decide(run.draftOf(origin)));
    } catch (error) {
      if (error instanceof InconclusiveRehearsal) return this.#commit(run, decide);
      throw error;
    }
  }

  async #commit<R, T>(
    { scope, draftOf, withMac }: Run<R>,
    decide: (draft: Draft<R>) => Decision<T> | Promise<Decision<T>>,
  ): Promise<T> {
    const all = () => ALL;
    let events: readonly PoolEvent[] = [];
    const result = await this.#options.transactions.commitExclusive(scope, all, async (origin, earmark) => {
      const decision = await decide(draftOf(origin, earmark));
      events = decision.isDryRun ? [] : decision.events;
      return decision;
    });
    await new TimeSlicer().each(events, (event) => withMac.push(...this.#allocationsWithMac(event)));
    return result;
  }

  #allocationsWithMac(event: PoolEvent): LocatedAllocation[] {
    if (!('ip' in event && 'mac' in event)) return [];
    const network = this.#options.pool.find(event.network);
    const allocation = network?.byOffset(network.offsetOf(event.ip) ?? -1n);
    return network && allocation ? [{ network, allocation }] : [];
  }
}
