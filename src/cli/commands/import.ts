import type { Command } from '../command.ts';
import type { ImportPart } from '../exchange/parts.ts';
import { warnOfColumns } from '../exchange/headings.ts';
import { startProgress } from '../output/progress.ts';

const FORMATS = ['csv', 'json'] as const;

export const importing: Command = {
  words: 'import',
  group: 'Service',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Import networks and allocations from an export, a spreadsheet, or NetBox',
  flags: [
    {
      name: 'format',
      short: 'f',
      kind: 'text',
      choices: FORMATS,
      help: 'Format of the file: csv or json (default: detected)',
    },
    {
      name: 'strict',
      kind: 'switch',
      help: 'Refuse a NetBox file if any row would have to be changed or skipped',
    },
    { name: 'dry-run', kind: 'switch', help: 'Only show what would happen and which rows are refused' },
  ],
  examples: ['import netbox_ip_addresses.csv --dry-run', 'import ippool.json'],
  missingFolder: 'create',
  run: async ({ input, out, client }) => {
    const { operand: file = '' } = input;
    const [{ adapt }, { openImportFile }, { checkImport, runImport }, { reportImport }] = await Promise.all([
      import('../exchange/adapt.ts'),
      import('../exchange/import-file.ts'),
      import('../exchange/import-run.ts'),
      import('../exchange/import-summary.ts'),
    ]);
    const source = await openImportFile(file, input.oneOf('format', FORMATS));
    warnOfColumns(out, source.ignored);
    const progress = await startProgress(out.stderr, 0, 'importing');
    const isDry = input.on('dry-run');
    const changed = [...source.changed];
    const leftOut = [...source.leftOut];
    try {
      const service = await client();
      const parts: ImportPart[] = [];
      if (source.isForeign && !input.on('strict')) {
        for await (const part of source.parts()) {
          const adapted = await adapt(service, part);
          parts.push(adapted.part);
          changed.push(...adapted.changed);
          leftOut.push(...adapted.leftOut);
        }
      }
      const options = {
        client: service,
        parts: parts.length > 0 ? () => parts : source.parts,
        advance: (rows: number) => progress.advance(rows),
      };
      const checked = await checkImport(options);
      const totals = isDry || checked.refused.length > 0 ? checked : await runImport(options);
      progress.stop();
      return await reportImport(out, { file, totals, changed, leftOut, isDry });
    } finally {
      progress.stop();
    }
  },
};
