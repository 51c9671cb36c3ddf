import { BULK_BODY_LIMIT } from '../../api/values/limits.ts';
import type { ImportRequest } from '../../client/client.ts';
import { fileError } from '../../base/input/file-error.ts';
import { isObject } from '../../base/input/json.ts';
import { formatCidr, parseCidr } from '../../base/net/cidr.ts';
import { describePlace, type FileRows, type RowListName } from '../rows/file-rows.ts';
import type { RowList } from '../rows/row-list.ts';
import type { ImportPart } from './parts.ts';

/** The rows of one request, by their indexes. */
export interface ImportBatch extends Readonly<Record<RowListName, readonly number[]>> {
  readonly reservations?: readonly number[];
  /** Whether an earlier batch has the same networks. A dry run needs them again, because it adds none. */
  readonly isRepeating: boolean;
}

/** The limits in api/schemas/imports.ts, repeated here because importing that file would load the schema library. */
const MAX_ALLOCATIONS = 50_000;
export const MAX_NETWORKS = 1000;
const MAX_BYTES = BULK_BODY_LIMIT - JSON.stringify({ networks: [], allocations: [], in_use: [] }).length;
/** The batch size for a file that needs several requests anyway. It is small so that a busy service answers before the timeout. */
const PART_ALLOCATIONS = 10_000;

/**
 * Divides the rows of a file into requests. If they fit, it uses a single request, so that the import is one step.
 *
 * @throws PoolError `import_refused` if the file has allocations and more networks than fit into a request, or if it needs several
 *   requests and a second run could not safely finish an interrupted import
 */
export function batchesOf(rows: FileRows, file: string): ImportBatch[] {
  const batches = rowBatchesOf(rows, file);
  const reservations = rows.reservations.indexes();
  const [only, second] = batches;
  if (reservations.length === 0 || !only) return batches;
  if (!second && fitsReservations(rows, only, reservations)) return [{ ...only, reservations }];

  // The reservations come before any row for which the service picks an address.
  const isPicking = ({ allocations }: ImportBatch) =>
    allocations.some((index) => picksAddress(rows.allocations.at(index)));
  const own = reservationBatchesOf(rows);
  const position = batches.findIndex(isPicking);
  if (position === -1) return [...batches, ...own];
  return batches.toSpliced(position, 0, ...own).map((batch, index) => ({ ...batch, isRepeating: index > 0 }));
}

/** Divides the reservations into requests, each of which repeats the file's networks that it needs. */
export function reservationBatchesOf(rows: FileRows): ImportBatch[] {
  const networks = rows.networks.indexes();
  const areMany = networks.length > MAX_NETWORKS;
  const bytes = areMany ? MAX_BYTES / 2 : MAX_BYTES - bytesOf(rows.networks, networks);
  const sizeOf = (index: number) => rows.reservations.sizeOf(index);
  const runs = fill(singly(rows.reservations.indexes()), areMany ? MAX_NETWORKS / 2 : PART_ALLOCATIONS, bytes, sizeOf);

  return runs
    .filter((reservations) => reservations.length > 0)
    .map((reservations) => ({
      networks: areMany ? networksFor(rows, reservations) : networks,
      allocations: [],
      reservations,
      isRepeating: true,
    }));
}

function networksFor({ networks, reservations }: FileRows, some: readonly number[]): number[] {
  const needed = new Set(some.map((index) => (reservations.at(index) as { network: string }).network));
  return networks.flatMap(({ index, row }) => {
    const cidr = parseCidr(String(row.cidr));
    return cidr && needed.has(formatCidr(cidr)) ? index : [];
  });
}

function fitsReservations(
  rows: FileRows,
  { networks, allocations }: ImportBatch,
  reservations: readonly number[],
): boolean {
  const others = bytesOf(rows.networks, networks) + bytesOf(rows.allocations, allocations);
  return reservations.length <= MAX_ALLOCATIONS && others + bytesOf(rows.reservations, reservations) <= MAX_BYTES;
}

function bytesOf(list: RowList, indexes: readonly number[]): number {
  return indexes.reduce((sum, index) => sum + list.sizeOf(index) + 1, 0);
}

function picksAddress(row: unknown): row is Readonly<Record<string, unknown>> {
  return isObject(row) && !row.ip && !row.prefix;
}

function rowBatchesOf(rows: FileRows, file: string): ImportBatch[] {
  const networks = rows.networks.indexes();
  const allocations = rows.allocations.indexes();
  if (allocations.length === 0) {
    const runs = fill(singly(networks), MAX_NETWORKS, MAX_BYTES, (index) => rows.networks.sizeOf(index));
    return runs.map((some) => ({ networks: some, allocations: [], isRepeating: false }));
  }
  if (networks.length > MAX_NETWORKS) {
    throw fileError(file, `has allocations and more than ${MAX_NETWORKS} new networks: import the networks first`);
  }
  const whole = batchesOfGroups(rows, singly(allocations.slice(0, MAX_ALLOCATIONS)), MAX_ALLOCATIONS);
  const fits = whole.length === 1 && allocations.length <= MAX_ALLOCATIONS;
  if (fits) return whole;
  // Send the rows with fixed addresses first, so that the service cannot pick an address that a later request asks for.
  return byAddress(rows, file)
    .filter((some) => some.length > 0)
    .flatMap((some) => batchesOfGroups(rows, singly(some)))
    .map((batch, index) => ({ ...batch, isRepeating: index > 0 }));
}

/** The allocations that name their address, and those that leave it to the service. */
function byAddress(rows: FileRows, file: string): [fixed: number[], picked: number[]] {
  const fixed: number[] = [];
  const picked: number[] = [];
  for (const index of rows.allocations.indexes()) {
    const row = rows.allocations.at(index);
    const isPicked = picksAddress(row);
    if (isPicked && !row.vm_id && (row.network ?? row.network_id ?? row.cidr)) {
      const place = describePlace(rows.placeOf(rows.allocations.lineOf(index)));
      const problem = `${place} has neither an address nor a VM, so a second run would allocate it again`;
      throw fileError(file, `is too large for one step, and ${problem}: move such rows to a smaller file`);
    }
    (isPicked ? picked : fixed).push(index);
  }
  return [fixed, picked];
}

/** Divides allocations into requests that each have all networks. A group is split only if it is larger than a request. */
export function batchesOfGroups(
  rows: FileRows,
  groups: Iterable<readonly number[]>,
  count = PART_ALLOCATIONS,
): ImportBatch[] {
  const networks = rows.networks.indexes();
  const bytes = MAX_BYTES - bytesOf(rows.networks, networks);
  const runs = fill(groups, count, bytes, (index) => rows.allocations.sizeOf(index));
  return runs.map((allocations, index) => ({ networks, allocations, isRepeating: index > 0 }));
}

/** A batch without the rows that have been removed. */
export function remainingOf(rows: FileRows, batch: ImportBatch): ImportBatch {
  const left = (list: RowListName) => batch[list].filter((index) => rows[list].has(index));
  return { ...batch, networks: left('networks'), allocations: left('allocations') };
}

export function partOfBatch(rows: FileRows, batch: ImportBatch): ImportPart {
  const valuesOf = (list: RowListName | 'reservations') => batch[list]?.map((index) => rows[list].at(index)) ?? [];
  const linesOf = (list: RowListName | 'reservations') => batch[list]?.map((index) => rows[list].lineOf(index)) ?? [];
  const inUse = batch.reservations && { in_use: valuesOf('reservations') };
  return {
    request: { networks: valuesOf('networks'), allocations: valuesOf('allocations'), ...inUse } as ImportRequest,
    lines: {
      networks: linesOf('networks'),
      allocations: linesOf('allocations'),
      reservations: linesOf('reservations'),
    },
    repeated: batch.isRepeating ? batch.networks.length : 0,
  };
}

function fill(groups: Iterable<readonly number[]>, count: number, bytes: number, sizeOf: (index: number) => number) {
  const runs: Set<number>[] = [];
  let run = new Set<number>();
  let used = 0;
  const makeRoom = (rows: number, size: number) => {
    if (run.size === 0 || (run.size + rows <= count && used + size <= bytes)) return;
    runs.push(run);
    run = new Set();
    used = 0;
  };
  for (const group of groups) {
    const size = group.reduce((sum, index) => sum + sizeOf(index) + 1, 0);
    makeRoom(group.length, size);
    for (const index of group) {
      makeRoom(1, sizeOf(index) + 1);
      run.add(index);
      used += sizeOf(index) + 1;
    }
  }
  return [...runs, run].map((each) => [...each].sort((a, b) => a - b));
}

function* singly(indexes: readonly number[]): Generator<readonly number[]> {
  for (const index of indexes) yield [index];
}
