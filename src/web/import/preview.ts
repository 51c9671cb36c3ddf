import { type ReadChoices, validated } from '../../importer/columns/choices.ts';
import type { FileRows } from '../../importer/rows/file-rows.ts';
import { readImportFile } from '../../importer/import-file.ts';
import { checkRows, importRows } from '../../importer/import-rows.ts';
import {
  checkImport,
  type ImportClient,
  type ImportStop,
  runImport,
  withReservationsOpen,
} from '../../importer/requests/import-run.ts';
import type { TableLayout } from '../../importer/columns/layout.ts';
import { describeStop } from '../../importer/requests/outcome.ts';
import { exportPartsOf } from '../../importer/requests/parts.ts';
import { contentOf, type FileContent } from '../../importer/rows/tables.ts';
import type { Totals } from '../../importer/requests/totals.ts';
import { fileError, type Warn } from '../../base/input/file-error.ts';
import { FILE_BYTES, MIB } from '../../base/input/limits.ts';
import type { InputRow, InputTable } from '../../importer/formats/table.ts';
import { fieldTitleOf } from './wording.ts';

export interface ImportChoices extends ReadChoices {
  /** Whether addresses in reservations for nobody in particular are imported. */
  readonly opensReservations: boolean;
}

/** How the importer has interpreted the rows below one header. */
export interface Understood {
  readonly table: InputTable;
  readonly header: InputRow;
  /** The meaning of the columns. It is absent if the importer stopped before determining it. */
  readonly layout?: TableLayout;
}

/** The result of a dry run. */
export interface CheckedImport {
  readonly totals: Totals;
  /** The rows that were read from the file. Absent if the file is one of ippool's own exports. */
  readonly rows?: FileRows;
  /** Imports the data that was checked. @param warn is told how far the import got if it stops partway */
  readonly run: (warn: Warn) => Promise<Totals>;
}

/** The result of reading and checking a file. After an error it still has the columns, so that the user can correct their mapping. */
export interface ImportPreview {
  readonly choices: ImportChoices;
  format?: FileContent['format'];
  tables: readonly InputTable[];
  readonly understood: Understood[];
  readonly warnings: string[];
  checked?: CheckedImport;
  error?: unknown;
}

const noProgress = () => Promise.resolve({ advance: () => undefined, stop: () => undefined });

/** Reads a file and checks it against the service, as `ippool import --dry-run` does. It never rejects. */
export async function previewOf(client: ImportClient, file: File, choices: ImportChoices): Promise<ImportPreview> {
  const preview: ImportPreview = { choices, tables: [], understood: [], warnings: [] };
  try {
    preview.checked = await check(client, file, preview);
  } catch (error) {
    preview.error = error;
  }
  return preview;
}

async function check(client: ImportClient, file: File, preview: ImportPreview): Promise<CheckedImport> {
  const { choices } = preview;
  const warn = (text: string) => void preview.warnings.push(text);
  const content = contentOf(await bytesOf(file), file.name);
  preview.format = content.format;

  const source = await readImportFile(content, {
    file: file.name,
    purpose: 'import',
    choices: validated(choices),
    warn,
    describeReading: (columns) =>
      `Set ${columns.map(({ column, field }) => `"${column}" to "${fieldTitleOf(field)}"`).join(' and ')}`,
    listNetworks: () => client.networks.list(),
    onTables: (tables) => (preview.tables = tables),
    onLayout: (table, header, layout) => preview.understood.push({ table, header, layout }),
  });

  if ('records' in source) {
    const options = { client, parts: () => exportPartsOf(source.records()), advance: () => undefined };
    return {
      totals: await checkImport(options),
      run: (onStop) => runImport({ ...options, stopped: (stop: ImportStop) => onStop(describeStop(stop)) }),
    };
  }

  const service = choices.opensReservations ? withReservationsOpen(client) : client;
  const { isStrict, reserve } = choices;
  const options = { client: service, file: file.name, isStrict, reserve, warn, progress: noProgress };
  return {
    totals: await checkRows(source, options),
    rows: source,
    run: (onStop) => importRows(source, { ...options, warn: onStop }),
  };
}

async function bytesOf(file: File): Promise<Uint8Array> {
  if (file.size > FILE_BYTES) {
    throw fileError(file.name, `is larger than the limit of ${FILE_BYTES / MIB} MiB: split it`);
  }
  try {
    return new Uint8Array(await file.arrayBuffer());
  } catch (cause) {
    throw fileError(file.name, 'cannot be read, or has changed since you chose it: choose it again', cause);
  }
}
