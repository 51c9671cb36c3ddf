import type { ImportResult } from '../../client/client.ts';
import { LISTS, type ListName } from '../rows/export-records.ts';
import type { ImportPart } from './parts.ts';

/** A note on why a row was changed, left out, or refused. */
export interface RowNote {
  readonly list: ListName;
  /** Where the row begins in the file, counted from 1. */
  readonly line: number;
  readonly reason: string;
}

export interface RefusedRow extends RowNote {
  readonly field: string;
  readonly code: string;
}

/** The results for all rows of a file, summed over all of its requests. */
export class Totals {
  /** The number of new and changed rows in each list. */
  readonly counts: Record<ListName, number> = {
    networks: 0,
    reservations: 0,
    allocations: 0,
    released: 0,
    accounts: 0,
  };
  /** The new and changed rows that `counts` lacks, because other rows of their request were refused. */
  readonly blocked: Partial<Record<ListName, number>> = {};
  /** How many of all those rows change something that is stored. */
  readonly updated: Partial<Record<ListName, number>> = {};
  unchanged = 0;
  readonly leftOut: RowNote[] = [];
  readonly refused: RefusedRow[] = [];
  /** The number of requests that have been imported successfully. */
  imported = 0;

  add(part: ImportPart, result: ImportResult): void {
    const { lines, repeated } = part;
    const lineOf = (list: ListName, index: number) => lines[list]?.[index] ?? 1;
    const isCounted = (list: ListName) => list !== 'networks' || repeated === 0; // an earlier part has counted them
    const { valid = {} } = result;
    for (const list of LISTS.filter(isCounted)) {
      this.counts[list] += result[list];
      this.blocked[list] = (this.blocked[list] ?? 0) + (valid[list] ?? 0);
    }
    // An export can replace only a network, and any other file only allocations.
    const updated = 'format' in part.request ? 'networks' : 'allocations';
    if (isCounted(updated)) this.updated[updated] = (this.updated[updated] ?? 0) + (valid.changed ?? result.changed);
    let others = repeated === 0 ? 0 : repeated - result.networks;
    for (const { list, index, reason } of result.left_out) {
      if (isCounted(list)) this.leftOut.push({ list, line: lineOf(list, index), reason });
      else others--;
    }
    this.unchanged += result.unchanged - others;
    this.addRefused(part, result);
  }

  /** Records the refused rows of a result. A row that is in several requests is recorded once. */
  addRefused({ lines }: ImportPart, { refused }: ImportResult): void {
    const earlier = new Set(refused.length === 0 ? [] : this.refused.map(({ list, line }) => `${list} ${line}`));
    for (const { list, index, field, code, error } of refused) {
      const line = lines[list]?.[index] ?? 1;
      if (!earlier.has(`${list} ${line}`)) this.refused.push({ list, line, reason: error, field, code });
    }
  }
}
