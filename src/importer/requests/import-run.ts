import { describeSetAside, setAsideOf } from '../../base/set-aside.ts';
import { ApiError, type Client, type ImportRequest, type ImportResult } from '../../client/client.ts';
import type { ImportPart } from './parts.ts';
import { Totals } from './totals.ts';

/** The calls that an import makes. */
export type ImportClient = Pick<Client, 'import' | 'networks' | 'allocations' | 'hosts'>;

/** Returns a client whose imports accept addresses in reservations for nobody in particular. */
export function withReservationsOpen(client: ImportClient): ImportClient {
  const { networks, allocations, hosts } = client;
  return {
    networks,
    allocations,
    hosts,
    import: (request, options) => client.import({ ...request, in_reservation: true }, options),
  };
}

export interface ImportRunOptions {
  readonly client: ImportClient;
  /** Reads the file again for each call. */
  readonly parts: () => AsyncIterable<ImportPart> | Iterable<ImportPart>;
  /** Called with the number of rows of each finished part. */
  readonly advance: (rows: number) => void;
  /** Called if a part fails after others were imported. */
  readonly stopped?: (stop: ImportStop) => void;
}

/** The state of an import that has stopped partway. */
export interface ImportStop {
  /** The totals of the parts that were imported. */
  readonly totals: Totals;
  readonly failed: ImportPart;
}

/** Returns what an import would do, without changing anything. */
export async function checkImport(options: ImportRunOptions): Promise<Totals> {
  const totals = new Totals();
  for await (const part of options.parts()) {
    totals.add(part, await send(options.client, part.request, true));
    options.advance(rowsOf(part));
  }
  return totals;
}

/**
 * Imports part by part, and stops at the first part with refused rows. The parts imported so far remain, and running the same import
 * again continues from there.
 */
export async function runImport(options: ImportRunOptions): Promise<Totals> {
  const totals = new Totals();
  for await (const part of options.parts()) {
    let isImported = false;
    try {
      totals.add(part, await send(options.client, part.request, false));
      isImported = totals.refused.length === 0;
    } finally {
      if (!isImported && totals.imported > 0) options.stopped?.({ totals, failed: part });
    }
    if (!isImported) break;
    options.advance(rowsOf(part));
    totals.imported++;
  }
  return totals;
}

/** Sends one import request. If the service responds with an error that lists refused rows, they are returned as a result instead. */
export async function send(client: ImportClient, request: ImportRequest, dryRun: boolean): Promise<ImportResult> {
  try {
    const result = await client.import(request, { dryRun });
    return { ...result, refused: result.refused.map(withFlag) };
  } catch (error) {
    if (!(error instanceof ApiError) || !Array.isArray(error.details.refused)) throw error;
    const refused = (error.details.refused as ImportResult['refused']).map(withFlag);
    const none = { networks: 0, reservations: 0, allocations: 0, released: 0, accounts: 0, changed: 0, unchanged: 0 };
    return { dry_run: dryRun, ...none, left_out: [], refused };
  }
}

/** Replaces the service's advice for an address that is set aside, because it names a field of the API. */
function withFlag(row: ImportResult['refused'][number]): typeof row {
  const setAside = setAsideOf(row);
  return setAside ? { ...row, error: `${describeSetAside(setAside)}; ippool import --set-aside records it` } : row;
}

function rowsOf({ lines, repeated }: ImportPart): number {
  return Object.values(lines).reduce((sum, list) => sum + list.length, -repeated);
}
