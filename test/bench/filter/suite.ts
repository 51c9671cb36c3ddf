import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { compiled } from '../../support/bundle.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

const HOST = fileURLToPath(new URL('host.ts', import.meta.url));

export interface Result {
  readonly ports: number;
  /** By the name of their row. */
  readonly samples: Record<string, number[]>;
}

/** What the port filter costs a packet and a start. It needs root, for a network namespace. */
export const filter: Suite<Result> = {
  async measure({ quick, guests: ports = quick ? 10 : 1000 }, progress) {
    progress(`starting ${ports} VMs`);
    const args = ['--net', '--mount', process.execPath, ...(await compiled(HOST)), String(ports), quick ? '1' : '21'];
    return JSON.parse((await promisify(execFile)('unshare', args)).stdout) as Result;
  },

  tables: ({ ports, samples }) => [
    {
      title: `The port filter with ${formatNumber(ports, 0)} ports`,
      head: ['what', 'time'],
      rows: Object.entries(samples).map(([name, values]) => [name, formatSpread(spreadOf(values), 2)]),
      notes: [
        "A packet is a small UDP datagram between two guests. libvirt's hook `start` is all that the filter adds to a start.",
      ],
    },
  ],
};
