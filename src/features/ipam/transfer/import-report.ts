import { PoolError } from '../../../base/errors.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';

export type ImportList = 'networks' | 'reservations' | 'allocations' | 'released';

/** A parsed row, or the error that made it unreadable. */
export type RowOrError<T> = T | PoolError;

export interface Refused {
  readonly list: ImportList;
  /** Index in the list, from 0. */
  readonly index: number;
  readonly error: PoolError;
}

export interface LeftOut {
  readonly list: ImportList;
  readonly index: number;
  /** The reason, worded to follow "left out: ". */
  readonly reason: string;
}

export interface ImportSummary {
  /** The number of new or changed rows in each list. */
  readonly networks: number;
  readonly reservations: number;
  readonly allocations: number;
  readonly released: number;
  /** How many of the rows counted above existed already. */
  readonly changed: number;
  /** If rows were refused: the counts that the other rows would have had. */
  readonly valid?: Readonly<Record<ImportList | 'changed', number>>;
  /** The number of rows that existed already and were not changed. */
  readonly unchanged: number;
  readonly leftOut: readonly LeftOut[];
  /** The rows that were refused. If there are any, the import changes nothing. */
  readonly refused: readonly Refused[];
}

export type RowOutcome = 'new' | 'changed' | 'unchanged' | { readonly leftOut: string };

/** Restores the order within each list, because rows may be decided in another. */
function inOrder<T extends Refused | LeftOut>(rows: readonly T[]): T[] {
  const lists = [...new Set(rows.map(({ list }) => list))];
  return [...rows].sort((a, b) => lists.indexOf(a.list) - lists.indexOf(b.list) || a.index - b.index);
}

/** Records the outcome of each row of an import. */
export class ImportReport {
  readonly #counts = { networks: 0, reservations: 0, allocations: 0, released: 0 };
  readonly #leftOut: LeftOut[] = [];
  readonly #refused: Refused[] = [];
  #changed = 0;
  #unchanged = 0;

  get hasRefused(): boolean {
    return this.#refused.length > 0;
  }

  get summary(): ImportSummary {
    const none = { networks: 0, reservations: 0, allocations: 0, released: 0, changed: 0 };
    const counts = { ...this.#counts, changed: this.#changed };
    return {
      ...(this.hasRefused ? { ...none, valid: counts } : counts),
      unchanged: this.#unchanged,
      leftOut: inOrder(this.#leftOut),
      refused: inOrder(this.#refused),
    };
  }

  /** Decides a row, and records the outcome or the error. */
  row<T>(
    { list, index, row }: { readonly list: ImportList; readonly index: number; readonly row: RowOrError<T> },
    { scope, visibility }: { readonly scope: Scope; readonly visibility: Visibility },
    decide: (row: T) => RowOutcome,
  ): void {
    let outcome: RowOutcome;
    try {
      if (row instanceof PoolError) throw row;
      outcome = decide(row);
    } catch (caught) {
      const error = visibility.conceal(scope, caught);
      if (!(error instanceof PoolError)) throw error;
      this.#refused.push({ list, index, error });
      return;
    }
    if (typeof outcome === 'object') {
      this.#leftOut.push({ list, index, reason: outcome.leftOut });
      return;
    }
    if (outcome === 'unchanged') {
      this.#unchanged++;
      return;
    }
    this.#counts[list]++;
    if (outcome === 'changed') this.#changed++;
  }
}
