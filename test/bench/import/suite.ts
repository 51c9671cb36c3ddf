import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ippool, startService } from '../../cli/in-process.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';

interface Result {
  readonly sizes: readonly number[];
  /** Milliseconds of CPU, for each size. */
  readonly files: readonly { readonly name: string; readonly times: readonly Spread[] }[];
}

/** Each VM has a space in its name and two NICs. Each NIC has a port group and two addresses, of which one is link-local. */
function nicsOf(count: number): string[][] {
  return Array.from({ length: count }, (_, n) => {
    const ips = `10.0.${1 + (n >> 8)}.${n & 255} fe80::1`;
    return [`Server ${n >> 1}`, ips, (0x525400000000 + n).toString(16), 'VM Network', '192.0.2.1'];
  });
}

const FILES: Readonly<Record<string, (nics: string[][]) => string | Buffer>> = {
  CSV: (nics) => ['VM,VM IP,MAC,Network,Host IP', ...nics].join('\n'),
  RVTools: (nics) =>
    workbookOf({
      vInfo: [['VM', 'Primary IP Address'], ...nics.filter((_, n) => n % 2 === 0).map((nic) => nic.slice(0, 2))],
      vNetwork: [['VM', 'IPv4 Address', 'Mac Address', 'Network', 'Host'], ...nics],
    }),
};

async function timeImport(file: string, rows: number): Promise<number> {
  const server = await startService({ memory: true, network: '10.0.0.0/16' });
  try {
    const before = process.cpuUsage();
    const { stdout, stderr } = await ippool(['import', file, '--server', server.url]);
    const { user, system } = process.cpuUsage(before);
    if (!stdout.endsWith(` ${rows} allocations\n`)) throw new Error(`Not all rows were imported: ${stderr}`);
    return (user + system) / 1000;
  } finally {
    await server.stop();
  }
}

async function measure({ rounds, quick, folder }: Options, progress: Progress): Promise<Result> {
  const sizes = quick ? [20, 200] : [2000, 20_000];
  const servers = new Servers(folder);
  try {
    const file = join(servers.makeFolder(), 'vms');
    const files = [];
    for (const [name, contentOf] of Object.entries(FILES)) {
      const times: Spread[] = [];
      for (const size of sizes) {
        progress(`${name}, ${size} rows`);
        writeFileSync(file, contentOf(nicsOf(size)));
        if (times.length === 0) await timeImport(file, size); // loads and compiles the code
        const samples: number[] = [];
        while (samples.length < rounds) samples.push(await timeImport(file, size));
        times.push(spreadOf(samples));
      }
      files.push({ name, times });
    }
    return { sizes, files };
  } finally {
    servers.close();
  }
}

function tables({ sizes, files }: Result): Table[] {
  return [
    {
      title: 'CPU time of an import, ms',
      head: ['file', ...sizes.map((size) => `${formatNumber(size, 0)} rows`)],
      rows: files.map(({ name, times }) => [name, ...times.map((time) => formatSpread(time, 0))]),
      notes: ['The command and a service without a disk, together.'],
    },
  ];
}

export const importSuite: Suite<Result> = { measure, tables };
