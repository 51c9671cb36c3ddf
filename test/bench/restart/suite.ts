import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type Compacted, compactionTable, measureCompaction } from './compaction.ts';
import { type Held, heldTable, measureHeld } from './full-start.ts';
import { measureStart, type StartFigures, startTable } from './start.ts';

interface Result {
  readonly starts: number;
  readonly empty: readonly StartFigures[];
  readonly held: Held;
  readonly compacted: Compacted;
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  const servers = new Servers(options.folder);
  try {
    return {
      starts: options.starts,
      empty: await measureStart(servers, options, progress),
      held: await measureHeld(servers, options, progress),
      compacted: await measureCompaction(servers, options, progress),
    };
  } finally {
    servers.close();
  }
}

function tables({ starts, empty, held: allocation, compacted }: Result): Table[] {
  return [startTable(empty, starts), heldTable(allocation), compactionTable(compacted)];
}

export const restart: Suite<Result> = { measure, tables };
