import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type LargeFigures, largeTable, measureLarge } from './large.ts';
import { measurePool, measureSubnets, type PoolFigures, poolTable, subnetsTable } from './pool.ts';
import { measureSearch, type SearchFigures, searchTable } from './search.ts';

interface Result {
  readonly realInLarge: number;
  readonly search: SearchFigures;
  readonly pool: readonly PoolFigures[];
  readonly subnets: readonly PoolFigures[];
  readonly large: LargeFigures;
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  progress('looking for the last address');
  const search = measureSearch(options);
  progress('allocating the last address');
  const pool = measurePool(options);
  progress('allocating subnets');
  const subnets = measureSubnets(options);
  const servers = new Servers(options.folder);
  try {
    const large = await measureLarge(servers, options, progress);
    return { realInLarge: options.realInLarge, search, pool, subnets, large };
  } finally {
    servers.close();
  }
}

function tables({ search, pool, subnets, realInLarge, large }: Result): Table[] {
  return [searchTable(search), poolTable(pool, realInLarge), subnetsTable(subnets), largeTable(large)];
}

export const scale: Suite<Result> = { measure, tables };
