import { commandLine, didYouMeanLines } from '../advice/command-line.ts';
import { type Command, NETWORK_FLAG } from '../command.ts';
import { flagError } from '../parse/input.ts';

const FORMATS = ['csv', 'json'] as const;

export const exporting: Command = {
  words: 'export',
  group: 'Service',
  help: 'Export networks and allocations in a form that import can read',
  flags: [
    {
      name: 'format',
      short: 'f',
      kind: 'text',
      choices: FORMATS,
      help: 'json: networks and addresses (default); csv: allocations, for a spreadsheet',
    },
    {
      name: 'networks',
      kind: 'switch',
      help: 'Export networks and containers as CSV, instead of allocations',
    },
    { name: 'out', short: 'o', kind: 'text', completes: 'file', help: 'File to write instead of standard output' },
    { ...NETWORK_FLAG, help: 'Only this network: ID, name, or CIDR' },
  ],
  examples: ['export --out ippool.json', 'export --format csv -n default', 'export --networks -o networks.csv'],
  run: async ({ input, out, client }) => {
    const file = input.text('out');
    const network = input.text('network');
    const isOfNetworks = input.on('networks');

    // In other commands, -o chooses the format.
    if (out.stdout.isTTY && input.text('format') === undefined && FORMATS.some((each) => each === file)) {
      const line = commandLine('export', { operands: [], flags: { ...input.flags, out: undefined, format: file } });
      throw flagError('out', `names a file, such as ./${file}, and not the format. ${didYouMeanLines([line])}`);
    }
    const format = input.oneOf('format', FORMATS) ?? (isOfNetworks || file?.endsWith('.csv') ? 'csv' : 'json');
    if (isOfNetworks && format === 'json') {
      throw flagError('networks', 'needs --format csv; a JSON export always includes the networks');
    }
    if (isOfNetworks && network !== undefined) throw flagError('networks', 'cannot be combined with --network');

    const { CSV_LEAVES_OUT, exportCsv, exportNetworks, writeExportFile } = await import('../exchange/export.ts');
    const service = await client();
    const rows = () => (isOfNetworks ? exportNetworks(service) : exportCsv(service, network));
    const text = format === 'csv' ? rows() : service.export({ network });
    if (file === undefined) {
      for await (const part of text) await (format === 'csv' ? out.data(part) : out.write(part));
    } else {
      await writeExportFile(file, text);
    }

    if (format === 'csv' && !isOfNetworks) {
      out.note(`CSV leaves out ${CSV_LEAVES_OUT}: use --format json to keep them, or ippool backup for everything`);
    }
    return 0;
  },
};
