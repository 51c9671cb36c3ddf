import type { BulkItem, BulkResponse } from '../api/schemas/allocations.ts';
import { BULK_LIMIT } from '../api/limits.ts';
import { ApiError } from '../client/client.ts';
import { PoolError } from '../errors.ts';
import { messageOf } from './advice.ts';
import { addressesOf, ALLOCATIONS } from './allocation.ts';
import type { Context } from './command.ts';
import { warnOfColumns } from './exchange/headings.ts';
import { readImportFile } from './exchange/import-file.ts';
import { EXIT_REFUSED } from './exit.ts';
import { startProgress } from './output/progress.ts';
import { printable } from './output/printable.ts';

/** Requests of one call: enough to share a write to the disk, few enough for a progress bar that moves. */
const SLICE = 500;

interface Row {
  readonly line: number;
  readonly item: BulkItem;
}

type Outcome = Partial<BulkResponse['results'][number]> & { readonly line: number; readonly refusal?: string };

/** Allocates for each row of a file. Returns 1 if a row was refused; the other rows keep their addresses. */
export async function allocateRows(context: Context, file: string): Promise<number> {
  const { input, out } = context;
  const atomic = input.on('atomic');
  const place = { network: input.text('network') ?? input.text('cidr') ?? 'default', vrf: input.text('vrf') };
  const format = input.oneOf('format', ['csv', 'json']);
  const { allocations, lines, ignored } = await readImportFile(file, format, Date.now());
  warnOfColumns(out, ignored);
  if (allocations.length === 0) throw new PoolError('usage', `${file} has no rows`, { field: '--from' });
  if (atomic && allocations.length > BULK_LIMIT) {
    throw new PoolError('usage', `${file} has more than ${BULK_LIMIT} rows, the limit for --atomic: split the file`, {
      field: '--from',
    });
  }
  const rows = allocations.map((item, i) => ({
    line: lines.allocations[i] ?? i + 1,
    item: withPlace(item, place),
  }));
  const { checkRow } = await import('./check-row.ts');
  const invalid = rows.flatMap(({ line, item }): Outcome[] => {
    // The service refuses a whole list if one of its requests breaks the schema.
    const checked = checkRow(item);
    return 'problem' in checked ? [{ line, refusal: `${checked.problem.message} (invalid_request)` }] : [];
  });
  const bad = new Set(invalid.map(({ line }) => line));
  const good = rows.filter(({ line }) => !bad.has(line));
  const sent = atomic && bad.size > 0 ? [] : await send(context, good, atomic);
  const outcomes = [...sent, ...invalid].sort((a, b) => a.line - b.line);
  return report(context, file, outcomes, new Map(rows.map(({ line, item }) => [line, item.vm_id ?? ''])));
}

async function send({ client, out }: Context, rows: readonly Row[], atomic: boolean): Promise<Outcome[]> {
  const service = await client();
  const outcomes: Outcome[] = [];
  const size = atomic ? rows.length : SLICE;
  const progress = await startProgress(out.stderr, rows.length, 'allocating');
  try {
    for (let i = 0; i < rows.length; i += size) {
      const slice = rows.slice(i, i + size);
      const requests = slice.map(({ item }) => item);
      const { results } = await service.allocations.bulk({ requests, ...(atomic ? { atomic } : {}) });
      outcomes.push(...slice.map(({ line }, at) => ({ line, ...results[at] })));
      progress.advance(slice.length);
    }
  } catch (error) {
    // All or none: one refused row refuses them all.
    const row = atomic && error instanceof ApiError ? rows[Number(error.details.index)] : undefined;
    if (!row || !(error instanceof ApiError)) throw error;
    return [{ line: row.line, refusal: `${refusalOf(error)}. Nothing was allocated` }];
  } finally {
    progress.stop();
  }
  return outcomes;
}

/** @param vms the VM of each line */
async function report(
  { input, out }: Context,
  file: string,
  outcomes: readonly Outcome[],
  vms: ReadonlyMap<number, string>,
): Promise<number> {
  const allocations = outcomes.flatMap(({ allocation }) => allocation ?? []);
  if (out.isJson) await out.json(outcomes);
  else if (input.on('quiet')) for (const address of allocations.flatMap(addressesOf)) await out.line(address);
  else if (allocations.length > 0) await out.list(allocations, ALLOCATIONS);
  const refused = outcomes.filter(({ allocation }) => !allocation);
  for (const { line, refusal, error } of refused) {
    const why = refusal ?? (error ? refusalOf(new ApiError(error)) : 'no response');
    const vm = printable(vms.get(line) ?? '');
    out.note(`${file}: line ${line}${vm && ` (${vm})`}: ${why}`);
  }
  return refused.length > 0 ? EXIT_REFUSED : 0;
}

/** The fields of a row come from the file, so the message names no flag for them. */
function refusalOf(error: ApiError): string {
  return `${messageOf(error, { words: 'allocate', flags: [] })} (${error.code})`;
}

/** Adds what the flags say about the network to a row that does not say it. */
function withPlace(item: BulkItem, { network, vrf }: { readonly network: string; readonly vrf: string | undefined }) {
  const isNamed = [item.network, item.network_id, item.cidr].some((text) => text !== undefined && text !== null);
  return { ...item, ...(isNamed ? {} : { network }), ...(vrf === undefined || item.vrf ? {} : { vrf }) };
}
