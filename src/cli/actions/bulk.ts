import type { BulkItem, BulkResponse } from '../../api/schemas/allocations.ts';
import type { Ignored } from '../../api/unknown-names/members.ts';
import { BULK_LIMIT } from '../../api/values/limits.ts';
import { ApiError, mayHaveTakenEffect } from '../../client/errors.ts';
import { abbreviateNames } from '../../base/abbreviate.ts';
import { PoolError } from '../../base/errors.ts';
import { plural } from '../../base/plural.ts';
import { fileError } from '../../base/input/file-error.ts';
import { isObject } from '../../base/input/json.ts';
import { warnOfRouterAddresses } from '../advice/router-address.ts';
import { messageOf } from '../advice/advice.ts';
import { ALLOCATIONS, expandAddresses } from '../views/allocation.ts';
import type { Context } from '../command.ts';
import { withTtl } from '../exchange/columns.ts';
import { describePlace, type FileRows } from '../../importer/rows/file-rows.ts';
import { openImportFile } from '../exchange/open-file.ts';
import { choicesOf } from '../exchange/read-flags.ts';
import { EXIT_REFUSED } from '../exit.ts';
import { warnOfNamesakesIn } from '../find/namesakes.ts';
import { startProgress } from '../output/progress.ts';
import { oneLine } from '../output/printable.ts';

/** Rows per API call: enough to share one disk write, and few enough to keep the progress bar moving. */
const SLICE = 500;

interface Row {
  readonly line: number;
  readonly item: BulkItem;
}

type Outcome = Partial<BulkResponse['results'][number]> & { readonly line: number; readonly refusal?: string };

/**
 * Allocates for each row of a file, and leaves existing allocations alone. Returns 1 if a row was refused; without --atomic, the other
 * rows keep their addresses.
 */
export async function allocateRows(context: Context, file: string): Promise<number> {
  const { input } = context;
  const atomic = input.on('atomic');
  const place = { network: input.text('network') ?? input.text('cidr') ?? 'default', vrf: input.text('vrf') };
  const source = await readRequests(context, file);
  const allocations = source.allocations.indexes();
  if (allocations.length + source.invalid.length === 0) {
    throw new PoolError('usage', `${file} has no rows`, { field: '--from' });
  }
  if (atomic && allocations.length > BULK_LIMIT) {
    throw new PoolError('usage', `${file} has more than ${BULK_LIMIT} rows, the limit for --atomic: split the file`, {
      field: '--from',
    });
  }

  const { checkRow } = await import('../input/check-row.ts');
  const now = Date.now();
  const good: Row[] = [];
  const invalid: Outcome[] = source.invalid.map(({ line, reason, code }) => ({ line, refusal: `${reason} (${code})` }));
  const vms = new Map<number, string>();
  const ignored = new Map<string, Ignored>();
  for (const index of allocations) {
    const line = source.allocations.lineOf(index);
    const row = source.allocations.at(index);
    if (isObject(row) && typeof row.vm_id === 'string') vms.set(line, row.vm_id);
    // The service refuses a whole list if one of its requests breaks the schema, or has an unknown name.
    const checked = checkRow(row, ignored);
    if ('problem' in checked) {
      invalid.push({ line, refusal: `${checked.problem.message} (invalid_request)` });
    } else {
      good.push({
        line,
        item: withPlace(withTtl(checked.value, now, `${file}: ${describePlace(source.placeOf(line))}`), place),
      });
    }
  }
  if (ignored.size > 0) context.out.warn(`Ignored these fields in ${file}: ${abbreviateNames([...ignored.keys()])}`);

  const origin = { file, source, vms };
  const sent: Outcome[] = [];
  try {
    if (!atomic || invalid.length === 0) for await (const slice of send(context, good, atomic)) sent.push(...slice);
  } catch (error) {
    await reportInterruption(context, origin, sent, good.slice(sent.length), error);
    throw error;
  }
  const outcomes = [...sent, ...invalid].sort((a, b) => a.line - b.line);

  await warnOfNamesakesIn(
    context,
    file,
    sent.flatMap(({ allocation }) => allocation?.vm_id ?? []),
  );
  const chosen = sent.flatMap(({ allocation }, at) => (good[at]?.item.ip ? [] : (allocation ?? [])));
  await warnOfRouterAddresses(context, chosen);
  return report(context, origin, outcomes);
}

/** Reads the file, and warns about rows that were changed or left out. @throws PoolError `usage`, `import_refused` */
async function readRequests({ input, out }: Context, file: string): Promise<FileRows> {
  const warn = (text: string) => out.warn(text);
  const source = await openImportFile({ file, purpose: 'allocate', choices: choicesOf(input), warn });
  if ('records' in source) throw fileError(file, 'is an export: read it with ippool import');
  if (source.networks.indexes().length > 0) warn(`Ignored the networks in ${file}: add them with ippool import`);
  for (const { line, reason } of source.changed) warn(`Changed ${describePlace(source.placeOf(line))}: ${reason}`);
  for (const { line, reason } of source.leftOut) warn(`Left out ${describePlace(source.placeOf(line))}: ${reason}`);
  return source;
}

/** Yields the outcomes of each slice of rows. */
async function* send(
  { input, client, out }: Context,
  rows: readonly Row[],
  atomic: boolean,
): AsyncGenerator<Outcome[]> {
  const service = await client();
  const size = atomic ? rows.length : SLICE;
  const progress = await startProgress(out.stderr, rows.length, 'allocating');
  try {
    for (let i = 0; i < rows.length; i += size) {
      const slice = rows.slice(i, i + size);
      const request = { requests: slice.map(({ item }) => item), keep_existing: true, ...(atomic ? { atomic } : {}) };
      // The key lets the client send the slice again, without a second address for each row that has no VM.
      const options = { idempotencyKey: input.flags.db === undefined ? crypto.randomUUID() : undefined };
      const { results } = await service.allocations.bulk(request, options);
      yield slice.map(({ line }, at) => ({ line, ...results[at] }));
      progress.advance(slice.length);
    }
  } catch (error) {
    // With --atomic, one refused row fails the whole call, and the error has the index of that row.
    const row = atomic && error instanceof ApiError ? rows[Number(error.details.index)] : undefined;
    if (!row || !(error instanceof ApiError)) throw error;
    yield [{ line: row.line, refusal: `${refusalOf(error)}. Nothing was allocated` }];
  } finally {
    progress.stop();
  }
}

interface Origin {
  readonly file: string;
  readonly source: FileRows;
  /** The VM ID of each row, by line number. */
  readonly vms: ReadonlyMap<number, string>;
}

/** Reports the rows that were done before an error, and where the others begin. */
async function reportInterruption(
  context: Context,
  origin: Origin,
  done: readonly Outcome[],
  rest: readonly Row[],
  error: unknown,
): Promise<void> {
  const [next] = rest;
  if (!next || (done.length === 0 && !mayHaveTakenEffect(error))) return;
  if (done.length > 0) await report(context, origin, done);

  const { file, source, vms } = origin;
  const place = describePlace(source.placeOf(next.line));
  const state = mayHaveTakenEffect(error) ? 'some may have been allocated' : 'none is confirmed';
  const remedy = [...done, ...rest].every(({ line }) => vms.has(line))
    ? 'Repeat the command to finish'
    : 'A row without a VM gets another address each time, so compare with ippool list, and repeat only the missing rows';
  context.out.warn(`${file}: stopped after ${plural(done.length, 'row')}; from ${place} on, ${state}. ${remedy}`);
}

async function report(
  { input, out }: Context,
  { file, source, vms }: Origin,
  outcomes: readonly Outcome[],
): Promise<number> {
  const allocations = outcomes.flatMap(({ allocation }) => allocation ?? []);
  if (out.isJson) await out.json(outcomes.map((outcome) => ({ ...outcome, ...source.placeOf(outcome.line) })));
  else if (input.on('quiet')) for (const address of allocations.flatMap(expandAddresses)) await out.line(address);
  else if (allocations.length > 0) await out.list(allocations, ALLOCATIONS);

  const kept = outcomes.filter(({ line, status }) => status === 200 && vms.has(line));
  if (kept.length > 0 && out.isTable && !input.on('quiet')) {
    const names = abbreviateNames([...new Set(kept.map(({ line }) => vms.get(line) ?? ''))]);
    out.note(oneLine(`Already allocated, and left unchanged: ${names}`));
  }

  const refused = outcomes.filter(({ allocation }) => !allocation);
  for (const { line, refusal, error } of refused) {
    const why = refusal ?? (error ? refusalOf(new ApiError(error)) : 'no response');
    const vm = vms.get(line) ?? '';
    out.note(oneLine(`${file}: ${describePlace(source.placeOf(line))}${vm && ` (${vm})`}: ${why}`));
  }
  return refused.length > 0 ? EXIT_REFUSED : 0;
}

/** Describes why a row was refused. The message suggests no flag for a field, because a row's fields come from the file. */
function refusalOf(error: ApiError): string {
  return `${messageOf(error, { words: 'allocate', flags: [] })} (${error.code})`;
}

/** Fills in the network and the VRF from the flags, unless the row has its own. */
function withPlace(item: BulkItem, { network, vrf }: { readonly network: string; readonly vrf: string | undefined }) {
  const isNamed = [item.network, item.network_id, item.cidr].some((text) => text !== undefined && text !== null);
  return { ...item, ...(isNamed ? {} : { network }), ...(vrf === undefined || item.vrf ? {} : { vrf }) };
}
