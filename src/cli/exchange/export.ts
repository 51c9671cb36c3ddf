import { createWriteStream, existsSync, renameSync, rmSync, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { Client } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { cellsOf, EXPORT_COLUMNS } from './columns.ts';
import { csvWriter } from './csv.ts';
import { cellsOfNetwork, NETWORK_COLUMNS } from '../../importer/columns/network-columns.ts';

/** The data that a CSV export lacks, because it has only one row for each allocation. */
export const CSV_LEAVES_OUT = 'networks, reservations, cooling addresses, and idempotency keys';

/** Yields the allocations as CSV, for spreadsheets; see {@link CSV_LEAVES_OUT}. */
export async function* exportCsv(client: Client, network: string | undefined): AsyncGenerator<string, void> {
  const row = await csvWriter(EXPORT_COLUMNS);
  let head = row(EXPORT_COLUMNS);
  for await (const allocation of client.allocations.stream({ network })) {
    yield `${head}${row(cellsOf(allocation))}`;
    head = '';
  }
  if (head !== '') yield head;
}

/** Yields all networks and containers with their settings as CSV, from which an import can recreate them. */
export async function* exportNetworks(client: Client): AsyncGenerator<string, void> {
  const row = await csvWriter(NETWORK_COLUMNS);
  yield row(NETWORK_COLUMNS);
  for (const network of await client.networks.tree()) yield row(cellsOfNetwork(network));
}

/** Writes a regular file through a temporary file, so a failure leaves an existing file unchanged. @throws PoolError `data_io` */
export async function writeExportFile(file: string, text: AsyncIterable<string>): Promise<void> {
  const isPlain = !existsSync(file) || statSync(file).isFile(); // false for a device such as /dev/stdout
  const written = isPlain ? `${file}.tmp-${process.pid}` : file;
  try {
    await pipeline(text, createWriteStream(written));
    if (isPlain) renameSync(written, file);
  } catch (error) {
    if (isPlain) rmSync(written, { force: true });
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new PoolError('data_io', `Cannot write ${file}: ${message}`, { code }, error);
  }
}
