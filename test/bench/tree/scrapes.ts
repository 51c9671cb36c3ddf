import { Door } from '../connection.ts';
import type { Servers } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';

const AT_ONCE = 500;
/** Scrapes that load and compile the code. */
const WARM_UP = 5;

export interface ScrapeCost {
  readonly networks: number;
  /** CPU milliseconds of the server. */
  readonly cpu: Spread;
  readonly bytes: number;
}

/** Scrapes /metrics of a server while it grows. @param sizes numbers of networks, ascending */
export async function measureScrapes(
  servers: Servers,
  sizes: readonly number[],
  rounds: number,
): Promise<ScrapeCost[]> {
  const server = await servers.start('ippool', { pin: true });
  const connection = new Door(server);
  try {
    await connection.post('/networks', { cidr: '10.0.0.0/8', kind: 'container', name: 'all' });
    const costs: ScrapeCost[] = [];
    let done = 1; // the default network
    for (const networks of sizes) {
      while (done < networks) {
        const count = Math.min(AT_ONCE, networks - done);
        await connection.post('/networks/all/children', { prefix_length: 24, count });
        done += count;
      }
      let bytes = 0;
      const scrape = async () => (bytes = (await (await fetch(`${server.url}/metrics`)).arrayBuffer()).byteLength);
      const times: number[] = [];
      while (times.length < WARM_UP + rounds) times.push((await connection.cpuOf(scrape)) / 1000);
      costs.push({ networks, cpu: spreadOf(times.slice(WARM_UP)), bytes });
    }
    return costs;
  } finally {
    connection.close();
    await server.stop();
  }
}
