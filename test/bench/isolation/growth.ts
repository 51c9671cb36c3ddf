import { Door } from '../connection.ts';
import type { BenchServer, Servers } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import { send } from './sample.ts';
import { type Site, startSite } from './site.ts';

export const HEAP_MIB = 512;

/** What empty networks cost. */
export interface Growth {
  /** Bytes for each network. */
  readonly memory: number;
  /** CPU time of an allocation and its release ÷ the same with one network, from adjacent measurements. */
  readonly cpu: Spread;
  /** Whether an export and a backup succeed in {@link HEAP_MIB}. */
  readonly isBackedUp: boolean;
}

/** @param pairs allocations and releases in each round */
export async function measureGrowth(
  servers: Servers,
  { networks, build }: Pick<Site, 'networks' | 'build'>,
  rounds: number,
  pairs: number,
): Promise<Growth> {
  const empty = { each: 0, large: 0, heapMiB: HEAP_MIB, build };
  const one = await startSite(servers, { ...empty, networks: 0 });
  const many = await startSite(servers, { ...empty, networks });
  const memory = ((await many.ask('heap')) - (await one.ask('heap'))) / networks;
  const ratios: number[] = [];
  // Round 0 is the warm-up.
  for (let round = 0; round <= rounds; round++) {
    const ratio = (await cpuOfPairs(many, round, pairs)) / (await cpuOfPairs(one, round, pairs));
    if (round > 0) ratios.push(ratio);
  }
  const succeeds = async (path: string) => (await send(many.url, `GET /api/v1/${path}`, {}).catch(() => 0)) === 200;
  const isBackedUp = (await succeeds('export')) && (await succeeds('backup'));
  await Promise.all([one.stop(), many.stop()]);
  return { memory, cpu: spreadOf(ratios), isBackedUp };
}

async function cpuOfPairs(server: BenchServer, round: number, pairs: number): Promise<number> {
  const door = new Door(server);
  try {
    return await door.cpuOf(async () => {
      for (let n = 0; n < pairs; n++) {
        await door.post('/ip/allocate', { vm_id: `vm-${round}-${n}` });
        await door.call('DELETE', `/ip/release/vm-${round}-${n}`);
      }
    });
  } finally {
    door.close();
  }
}
