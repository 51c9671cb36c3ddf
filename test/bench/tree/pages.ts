import { Door } from '../connection.ts';
import type { Options } from '../options.ts';
import type { Servers } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import { measureRequests, type RequestCost } from './requests.ts';

const CONTAINER = '10.0.0.0/8';
const FIRST = 10 * 2 ** 24;
const AT_ONCE = 1000;

/** Where a list begins, as a share of the tree. */
export const PLACES = { beginning: 0, middle: 0.5, end: 1 } as const;

export interface PageFigures {
  /** CPU milliseconds of the server for a page of 1,000 entries of the tree, at each of {@link PLACES}. */
  readonly tree: readonly Spread[];
  /** The same for the free blocks behind all networks. */
  readonly free: Spread;
  /** Milliseconds that the event loop was blocked at most, while these pages were made. */
  readonly hold: number;
  readonly requests: readonly RequestCost[];
}

/** Lists parts of a container that is full of networks at its beginning, and then carves from it, over HTTP. */
export async function measurePages(
  servers: Servers,
  { children, rounds, quick }: Options,
  progress: Progress,
): Promise<PageFigures> {
  const server = await servers.start('ippool', { pin: true, watched: true });
  const connection = new Door(server);
  try {
    await connection.post('/networks', { cidr: CONTAINER, kind: 'container', name: 'all' });
    for (let done = 0; done < children; done += AT_ONCE) {
      progress(`carving ${done} networks`);
      await connection.post('/networks/all/children', { prefix_length: 30, count: AT_ONCE, strategy: 'first' });
    }
    const paths = Object.values(PLACES).map((share) => {
      const address = FIRST + Math.floor(share * Math.max(0, children - AT_ONCE)) * 4;
      const cursor = Buffer.from(`default 4 ${address} 0`, 'latin1').toString('base64url');
      return `/networks?tree=true&limit=${AT_ONCE}&cursor=${cursor}`;
    });
    paths.push('/networks/all/blocks?status=free');
    const times = paths.map((): number[] => []);
    await server.longestHold();
    for (let round = quick ? 0 : -2; round < (quick ? 1 : 4 * rounds); round++) {
      progress(`pages, round ${round}`);
      for (const [nth, path] of paths.entries()) {
        const time = await connection.cpuOf(() => connection.get(path));
        if (round >= 0) times[nth]?.push(time / 1000);
      }
    }
    const hold = await server.longestHold();
    const [free = spreadOf([]), ...tree] = times.map(spreadOf).reverse();
    progress('carving and allocating over HTTP');
    const requests = await measureRequests(connection, 'all', quick ? 1 : 4 * rounds, quick ? 5 : 200);
    return { tree: tree.reverse(), free, hold, requests };
  } finally {
    connection.close();
    await server.stop();
  }
}
