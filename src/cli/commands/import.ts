import { setImmediate } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import type { Command, Context } from '../command.ts';
import { IMPORT_FORMATS, type ReadChoices, RESERVE_CHOICES } from '../../importer/columns/choices.ts';
import type { ExportFile } from '../../importer/import-file.ts';
import type { ImportClient, ImportStop } from '../../importer/requests/import-run.ts';
import { choicesOf, DATE_FLAGS, MAP_FLAG, RENAME_VRF_FLAG } from '../exchange/read-flags.ts';
import { commandWith, printAmbiguity, showLayout } from '../exchange/readings.ts';
import { EXIT_REFUSED } from '../exit.ts';
import type { Totals } from '../../importer/requests/totals.ts';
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
      choices: IMPORT_FORMATS,
      help: 'Format of the file: csv or json (default: detected)',
    },
    { name: 'sheet', kind: 'list', help: 'Sheet of a workbook to read; repeat the flag for more (default: all)' },
    MAP_FLAG,
    ...DATE_FLAGS,
    RENAME_VRF_FLAG,
    { name: 'add-network', kind: 'list', help: 'CIDRs of missing networks to add for the addresses of the file' },
    { name: 'skip-unnamed', kind: 'switch', help: 'Leave out rows that have only an address' },
    {
      name: 'reserve',
      kind: 'text',
      choices: RESERVE_CHOICES,
      help: 'What to reserve of the used addresses that no row imports: all, addresses (no ranges), or none (default: all, but ask before filling a network)',
    },
    { name: 'set-aside', kind: 'switch', help: 'Also record addresses in reservations that name no VM' },
    {
      name: 'strict',
      kind: 'switch',
      help: 'Refuse the file if any row is invalid; --no-strict leaves out what is invalid',
    },
    { name: 'dry-run', kind: 'switch', help: 'Only show what would happen and which rows are refused' },
  ],
  flagGroups: { 'Reading the file': ['format', 'date-order', 'utc-offset', 'rename-vrf'] },
  examples: [
    'import addresses.xlsx --dry-run',
    "import addresses.csv --map 'Server=vm_id'",
    'import vms.csv --map Owner=label:owner --add-network 10.1.0.0/24',
    'import dhcpd.conf --map name=vm_id',
    'import ippool.json',
  ],
  missingFolder: 'create',
  run: (context) =>
    importFile(context, choicesOf(context.input)).catch((error: unknown) => {
      printAmbiguity(context.out, error);
      return EXIT_REFUSED;
    }),
};

/** @param warned the warnings of an earlier reading of the file, which are not repeated */
async function importFile(context: Context, choices: ReadChoices, warned: readonly string[] = []): Promise<number> {
  const { input, out, client } = context;
  const { operand: file = '' } = input;
  const [{ openImportFile }, { acceptsNetworks, reportImport }, { checkRows, importRows }, { adviseOnRouters }, run] =
    await Promise.all([
      import('../exchange/open-file.ts'),
      import('../exchange/import-summary.ts'),
      import('../../importer/import-rows.ts'),
      import('../../importer/checks/gateways.ts'),
      import('../../importer/requests/import-run.ts'),
    ]);

  const warnings: string[] = [];
  const warn = (text: string) => {
    warnings.push(text);
    if (!warned.includes(text)) out.warn(text);
  };
  const progress = (total: number, what = 'reading') => startProgress(out.stderr, total, what);
  const layouts: (() => void)[] = [];
  const source = await openImportFile({
    file,
    purpose: 'import',
    choices,
    warn,
    progress,
    describeReading: (columns) => commandWith(input, columns),
    listNetworks: async () => (await client()).networks.list(),
    onLayout: (table, _, layout) => layouts.push(() => showLayout(out, table, layout)),
  });
  // Print the layouts only now that the progress bar has been cleared.
  for (const show of layouts) show();

  const isDry = input.on('dry-run');
  if ('records' in source) return reportImport(out, { file, totals: await restore(context, source), isDry });

  const plain = importClientOf(await client());
  const service = input.on('set-aside') ? run.withReservationsOpen(plain) : plain;
  const options = { client: service, file, isStrict: choices.isStrict, reserve: choices.reserve, warn, progress };
  const checked = await checkRows(source, options);
  if (!isDry && !choices.networks && (await acceptsNetworks(out, file, source))) {
    return importFile(context, { ...choices, networks: source.suggestedNetworks }, warnings);
  }

  const totals = isDry || checked.refused.length > 0 ? checked : await importRows(source, options);
  if (!isDry && totals.refused.length === 0) await adviseOnRouters(source, options.client, warn);
  return reportImport(out, { file, totals, rows: source, isDry });
}

async function restore({ input, out, client }: Context, { records }: ExportFile): Promise<Totals> {
  const [{ checkImport, runImport }, { describeStop }, { exportPartsOf }] = await Promise.all([
    import('../../importer/requests/import-run.ts'),
    import('../../importer/requests/outcome.ts'),
    import('../../importer/requests/parts.ts'),
  ]);
  const progress = await startProgress(out.stderr, 0, 'importing');
  try {
    const options = {
      client: importClientOf(await client()),
      parts: () => exportPartsOf(records()),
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
    allocations: client.allocations,
    hosts: client.hosts,
    import: async (request, options) => {
      // The service may have closed an idle connection while a large file was prepared. Node notices that only after a poll
      // for I/O, which comes between two turns of the event loop.
      await setImmediate();
      await setImmediate();
      return client.import(request, options);
    },
  };
}
