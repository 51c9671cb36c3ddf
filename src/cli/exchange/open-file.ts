/*
 * This folder reads and writes the files of `ippool import`, `export`, `allocate --from`, and `account import`; most of the parsing is in
 * src/importer/formats/ and src/importer/. `openImportFile` returns an `ExportFile` for ippool's own export, or `FileRows` for any other format.
 * read-flags.ts has the flags that say how to read a file, import-summary.ts prints the result, and export.ts writes CSV.
 */

import { isMapped } from '../../importer/columns/choices.ts';
import type { FileRows } from '../../importer/rows/file-rows.ts';
import { type ExportFile, readImportFile } from '../../importer/import-file.ts';
import type { ReadOptions } from '../../importer/rows/table-rows.ts';
import { readContent } from './content.ts';
import { isStreamable, recordsOf } from './export-file.ts';

/**
 * Opens a file of any known format. If possible, an export of ippool is read a line at a time.
 *
 * @throws PoolError `usage`, `import_refused`
 */
export async function openImportFile(options: ReadOptions): Promise<ExportFile | FileRows> {
  const { file, choices } = options;
  if (choices.format !== 'csv' && !isMapped(choices) && !choices.networks && (await isStreamable(file))) {
    return { records: () => recordsOf(file) };
  }
  return readImportFile(readContent(file), options);
}
