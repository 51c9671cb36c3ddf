import { BULK_BODY_LIMIT } from '../../api/values/limits.ts';
import type { ImportRequest } from '../../client/client.ts';
import type { ExportRecord, ListName } from '../rows/export-records.ts';

/** The contents of one import request. */
export interface ImportPart {
  readonly request: ImportRequest;
  /** The line of each row. */
  readonly lines: Readonly<Partial<Record<ListName, readonly number[]>>>;
  /**
   * The number of networks that are repeated from an earlier part, because this part's rows need them. If it is not 0, the part has no
   * new networks.
   */
  readonly repeated: number;
}

/** The maximum size of the rows in a request, in bytes. */
const MAX_BYTES = BULK_BODY_LIMIT - 512 * 1024;
/** These are within the limits in api/schemas/imports.ts, which is not imported because it would load the schema library. */
const MAX_ROWS = 40_000;
const MAX_NETWORKS = 1000;

/**
 * Divides an export into requests. An export that fits into a single request is imported atomically. Otherwise the networks come first,
 * and each later part repeats the networks that its rows are in.
 */
export async function* exportPartsOf(
  records: AsyncIterable<ExportRecord> | Iterable<ExportRecord>,
): AsyncGenerator<ImportPart> {
  const networks = new Map<unknown, ExportRecord>();
  const encoder = new TextEncoder();
  let rows: ExportRecord[] = [];
  let bytes = 0;
  let isFirst = true;
  for await (const record of records) {
    const length = encoder.encode(JSON.stringify(record.value)).length;
    const isNetwork = record.list === 'networks';
    const isFull = bytes + length > MAX_BYTES || rows.length >= (isNetwork ? MAX_NETWORKS : MAX_ROWS);
    const isBehindNetworks = !isFirst && !isNetwork && rows.at(-1)?.list === 'networks';
    if (rows.length > 0 && (isFull || isBehindNetworks)) {
      yield partOf(rows, isFirst ? undefined : networks);
      rows = [];
      bytes = 0;
      isFirst = false;
    }
    if (isNetwork) networks.set((record.value as { id?: unknown } | null)?.id, record);
    rows.push(record);
    bytes += length;
  }
  yield partOf(rows, isFirst ? undefined : networks);
}

function partOf(rows: readonly ExportRecord[], networks?: ReadonlyMap<unknown, ExportRecord>): ImportPart {
  const idOf = ({ list, value }: ExportRecord) =>
    list === 'networks' ? undefined : (value as { network?: unknown } | null)?.network;
  const needed = [...new Set(networks && rows.map(idOf))].flatMap((id) => networks?.get(id) ?? []);
  const lists = { networks: [], reservations: [], allocations: [], released: [], accounts: [] };
  const request: Record<ListName, unknown[]> = structuredClone(lists);
  const lines: Record<ListName, number[]> = structuredClone(lists);
  for (const { list, value, line } of [...needed, ...rows]) {
    request[list].push(value);
    lines[list].push(line);
  }
  return { request: { format: 'ippool', version: 1, ...request } as ImportRequest, lines, repeated: needed.length };
}
