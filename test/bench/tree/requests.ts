import type { Door } from '../connection.ts';
import { type Spread, spreadOf } from '../spread.ts';

const META = { role: 'web', site: 'ams1', labels: { team: 'core', tier: 'gold', app: 'shop' } };

/** What one kind of request costs. */
export interface RequestCost {
  readonly name: string;
  /** CPU microseconds of the server. */
  readonly cpu: Spread;
  /** Divided by the same for a plain allocation in the same round. */
  readonly ratio: Spread;
}

/**
 * Durable requests from one connection, in an order that alternates.
 *
 * @param container has many children already
 * @param batch requests of each kind in a round
 */
export async function measureRequests(
  connection: Door,
  container: string,
  rounds: number,
  batch: number,
): Promise<RequestCost[]> {
  await connection.post('/networks', { cidr: '172.24.0.0/14', name: 'plain' });
  await connection.post('/networks', { cidr: '172.20.0.0/14', name: 'described', ...META });
  let vms = 0;
  const allocate = (network: string) => connection.post('/allocations', { network, vm_id: `vm-${vms++}` });
  const kinds = Object.entries({
    'an allocation': () => allocate('plain'),
    'an allocation in a network with metadata': () => allocate('described'),
    'a carve': () => connection.post(`/networks/${container}/children`, { prefix_length: 30 }),
  }).map(([name, send]) => ({ name, send, times: [] as number[] }));
  for (let round = -Math.floor(rounds / 2); round < rounds; round++) {
    for (const { send, times } of round % 2 === 0 ? kinds : kinds.toReversed()) {
      const cpu = await connection.cpuOf(async () => {
        for (let n = 0; n < batch; n++) await send();
      });
      if (round >= 0) times.push(cpu / batch);
    }
  }
  return kinds.map(({ name, times }) => ({
    name,
    cpu: spreadOf(times),
    ratio: spreadOf(times.map((time, round) => time / (kinds[0]?.times[round] ?? Number.NaN))),
  }));
}
