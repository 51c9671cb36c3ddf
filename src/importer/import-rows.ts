import type { Warn } from '../base/input/file-error.ts';
import type { Progress } from './requests/progress.ts';
import { batchesOf, batchesOfGroups, type ImportBatch, partOfBatch } from './requests/batches.ts';
import type { ReadChoices } from './columns/choices.ts';
import type { FileRows } from './rows/file-rows.ts';
import { compareWithStored } from './checks/stored-devices.ts';
import { type ImportClient, runImport } from './requests/import-run.ts';
import { describeStop } from './requests/outcome.ts';
import { matchHosts } from './checks/known-hosts.ts';
import { KnownNetworks } from './checks/known-networks.ts';
import { RepeatedRows } from './checks/repeated-rows.ts';
import { planReservations } from './checks/reservations.ts';
import { rivalsOf } from './checks/rivals.ts';
import { checkBatch } from './checks/row-check.ts';
import { Totals } from './requests/totals.ts';
import { deriveVmIds, nicNamer } from './checks/vm-ids.ts';
import { markImportedNics } from './checks/imported-nics.ts';
import { completeVms } from './checks/vm-rows.ts';

export interface RowImportOptions {
  readonly client: ImportClient;
  readonly file: string;
  readonly isStrict: ReadChoices['isStrict'];
  readonly reserve?: ReadChoices['reserve'];
  readonly warn: Warn;
  /** Starts to show the progress of a step. */
  readonly progress: (rows: number, what: string) => Promise<Progress>;
}

/** Checks all rows of a file in dry runs, and notes in `rows` which are changed or left out. It changes nothing in the service. */
export async function checkRows(rows: FileRows, options: RowImportOptions): Promise<Totals> {
  const { client, file, isStrict, warn } = options;
  const networks = new KnownNetworks(client, rows);
  await networks.completeListed();
  await networks.addImplied(warn);
  await networks.preferKnown();
  await deriveVmIds(rows, client);
  await completeVms(rows, client);
  await matchHosts(rows, client, warn);
  await networks.assignVlans(warn);
  await networks.checkBareRanges(warn);

  const expendable = isStrict ? new Set<string>() : rows.guessed;
  const check = {
    client,
    rows,
    networks,
    isLenient: !(isStrict ?? rows.hasOwnFormat),
    isStrict,
    expendable,
    repeated: new RepeatedRows(rows),
    nicOf: nicNamer(rows),
  };
  const totals = new Totals();
  if (isStrict === false) rows.leaveOutUnsafe();
  for (const row of rows.unsafe) totals.refused.push(row);
  for (const row of rows.invalid) {
    if (check.isLenient) rows.leftOut.push({ list: row.list, line: row.line, reason: row.reason });
    else totals.refused.push(row);
  }

  const batches = batchesOf(rows, file);
  if (batches.length > 1) {
    warn(`${file} takes ${batches.length} requests. If the import is interrupted, run it again to continue`);
  }

  const progress = await options.progress(countOf(batches), 'checking');
  try {
    const rivals = batches.length > 1 ? batchesOfGroups(rows, rivalsOf(rows.allocations, batches)) : [];
    for (const batch of rivals.filter(({ allocations }) => allocations.length > 0)) {
      const { part, result } = await checkBatch(check, batch);
      totals.addRefused(part, result);
    }
    for (const batch of batches) {
      const { part, result } = await checkBatch(check, batch);
      totals.add(part, result);
      progress.advance(countOf([batch]));
    }
  } finally {
    progress.stop();
  }

  await networks.checkGateways(totals, warn);
  await networks.suggestMissing();
  if (totals.refused.length > 0) return totals;

  await compareWithStored(rows, client, networks);
  await planReservations(rows, totals, await networks.findUnusedAddresses(), options);
  return totals;
}

/** Imports the rows that {@link checkRows} has accepted. */
export async function importRows(rows: FileRows, options: RowImportOptions): Promise<Totals> {
  await markImportedNics(rows, options.client);
  const batches = batchesOf(rows, options.file);
  const progress = await options.progress(countOf(batches), 'importing');
  function* parts() {
    for (const batch of batches) yield partOfBatch(rows, batch);
  }
  try {
    return await runImport({
      client: options.client,
      parts,
      advance: (count) => progress.advance(count),
      stopped: (stop) => {
        progress.stop();
        options.warn(describeStop(stop, rows));
      },
    });
  } finally {
    progress.stop();
  }
}

function countOf(batches: readonly ImportBatch[]): number {
  return batches.reduce(
    (sum, each) =>
      sum + each.allocations.length + (each.reservations?.length ?? 0) + (each.isRepeating ? 0 : each.networks.length),
    0,
  );
}
