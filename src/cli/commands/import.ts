import { setImmediate } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import type { Command, Context } from '../command.ts';
import { FORMATS } from '../../importer/choices.ts';
import type { FileRows } from '../../importer/file-rows.ts';
import type { ExportFile } from '../../importer/import-file.ts';
import type { ImportClient, ImportStop } from '../../importer/import-run.ts';
import { choicesOf, DATE_FLAGS, MAP_FLAG } from '../exchange/read-flags.ts';
import type { Totals } from '../../importer/totals.ts';
import { startProgress } from '../output/progress.ts';

export const importing: Command = {
  words: 'import',
  group: 'Service',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Import a spreadsheet, a DHCP configuration, or an export of ippool or another IPAM',
  flags: [
    {
      name: 'format',
      short: 'f',
      kind: 'text',
      choices: FORMATS,
      help: 'Format of the file: csv or json (default: detected)',
    },
    { name: 'sheet', kind: 'list', help: 'Sheet of a workbook to read; repeat the flag for more (default: all)' },
    MAP_FLAG,
    ...DATE_FLAGS,
    { name: 'rename-vrf', kind: 'list', help: "New name of a VRF as 'OLD=NEW'; repeat the flag for more" },
    { name: 'skip-unnamed', kind: 'switch', help: 'Leave out rows that have only an address' },
    { name: 'strict', kind: 'switch', help: "Refuse another program's file if any row is invalid" },
    { name: 'dry-run', kind: 'switch', help: 'Only show what would happen and which rows are refused' },
  ],
  examples: [
    'import addresses.xlsx --dry-run',
    "import addresses.csv --map 'Server=vm_id'",
    'import dhcpd.conf --map name=vm_id',
    'import ippool.json',
  ],
  missingFolder: 'create',
  run: async (context) => {
    const { input, out } = context;
    const { operand: file = '' } = input;
    const [{ openImportFile }, { reportImport }] = await Promise.all([
      import('../exchange/open-file.ts'),
      import('../exchange/import-summary.ts'),
    ]);
    const source = await openImportFile({
      file,
      purpose: 'import',
      choices: choicesOf(input),
      warn: (text) => out.warn(text),
      progress: (lines) => startProgress(out.stderr, lines, 'reading'),
    });
    const isDry = input.on('dry-run');
    if ('records' in source) return reportImport(out, { file, totals: await restore(context, source), isDry });
    return reportImport(out, { file, totals: await addRows(context, source, file), rows: source, isDry });
  },
};

async function addRows({ input, out, client }: Context, rows: FileRows, file: string): Promise<Totals> {
  const { checkRows, importRows } = await import('../../importer/import-rows.ts');
  const options = {
    client: importClientOf(await client()),
    file,
    isStrict: input.on('strict'),
    warn: (text: string) => out.warn(text),
    progress: (total: number, what: string) => startProgress(out.stderr, total, what),
  };
  const checked = await checkRows(rows, options);
  return input.on('dry-run') || checked.refused.length > 0 ? checked : importRows(rows, options);
}

async function restore({ input, out, client }: Context, { records }: ExportFile): Promise<Totals> {
  const [{ checkImport, runImport }, { describeStop }, { partsOf }] = await Promise.all([
    import('../../importer/import-run.ts'),
    import('../../importer/outcome.ts'),
    import('../../importer/parts.ts'),
  ]);
  const progress = await startProgress(out.stderr, 0, 'importing');
  try {
    const options = {
      client: importClientOf(await client()),
      parts: () => partsOf(records()),
      advance: (rows: number) => progress.advance(rows),
      stopped: (stop: ImportStop) => {
        progress.stop();
        out.warn(describeStop(stop));
      },
    };
    const checked = await checkImport(options);
    return input.on('dry-run') || checked.refused.length > 0 ? checked : await runImport(options);
  } finally {
    progress.stop();
  }
}

function importClientOf(client: Client): ImportClient {
  return {
    networks: client.networks,
    import: async (request, options) => {
      // The service may have closed an idle connection while a large file was prepared. Node notices that only after a poll
      // for I/O, which comes between two turns of the event loop.
      await setImmediate();
      await setImmediate();
      return client.import(request, options);
    },
  };
}
