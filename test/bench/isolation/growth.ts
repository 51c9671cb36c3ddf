import { Door } from '../connection.ts';
import type { BenchServer, Servers } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import { send } from './sample.ts';
import { type Site, startSite } from './site.ts';

export const HEAP_MIB = 512;
/** Allocations and releases in one turn of a server. */
const PAIRS = 20;

/** What empty networks cost. */
export interface Growth {
  /** Bytes for each network. */
  readonly memory: number;
  /** CPU time of an allocation and its release ÷ the same with one network, from adjacent measurements. */
  readonly cpu: Spread;
  /** Whether an export and a backup succeed in {@link HEAP_MIB}. */
  readonly isBackedUp: boolean;
}

/** @param turns of each server in each round */
export async function measureGrowth(
  servers: Servers,
  { networks, build }: Pick<Site, 'networks' | 'build'>,
  rounds: number,
  turns: number,
): Promise<Growth> {
  const empty = { each: 0, large: 0, heapMiB: HEAP_MIB, build };
  const one = await startSite(servers, { ...empty, networks: 0 });
  const many = await startSite(servers, { ...empty, networks });
  const memory = ((await many.ask('heap')) - (await one.ask('heap'))) / networks;
  const ratios: number[] = [];
  // Round 0 is the warm-up.
  for (let round = 0; round <= rounds; round++) {
    const ratio = await ratioOf(many, one, round, turns);
    if (round > 0) ratios.push(ratio);
  }
  const succeeds = (path: string) =>
    send(many, `GET /api/v1/${path}`, {}).then(
      () => true,
      () => false,
    );
  const isBackedUp = (await succeeds('export')) && (await succeeds('backup'));
  await Promise.all([one.stop(), many.stop()]);
  return { memory, cpu: spreadOf(ratios), isBackedUp };
}

/**
 * The CPU time of one server ÷ that of another. They take short turns, because the speed of a machine changes within a second. The
 * time between the turns counts too, so that garbage collection in other threads does.
 */
async function ratioOf(server: BenchServer, other: BenchServer, round: number, turns: number): Promise<number> {
  const door = new Door(server);
  const otherDoor = new Door(other);
  let otherCpu = 0;
  try {
    const cpu = await door.cpuOf(async () => {
      otherCpu = await otherDoor.cpuOf(async () => {
        for (let turn = 0; turn < turns; turn++) {
          for (const each of [door, otherDoor]) await allocateAndRelease(each, `vm-${round}-${turn}`);
        }
      });
    });
    return cpu / otherCpu;
  } finally {
    door.close();
    otherDoor.close();
  }
}

async function allocateAndRelease(door: Door, prefix: string): Promise<void> {
  for (let n = 0; n < PAIRS; n++) {
    await door.post('/ip/allocate', { vm_id: `${prefix}-${n}` });
    await door.call('DELETE', `/ip/release/${prefix}-${n}`);
  }
}
