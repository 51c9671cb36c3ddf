import { NETWORK, pinning } from '../sample.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';
import { CONNECTIONS, type Costs, measureSlice } from './slice.ts';

/** The slices of one round, and the requests of each kind in a slice. */
const SIZES = {
  full: { warmUp: 5, measured: 10, requests: 2_000 },
  quick: { warmUp: 0, measured: 1, requests: 20 },
};

type Round = Readonly<Record<'own' | 'other', Costs>>;

interface Result {
  readonly against: string;
  readonly pinned: boolean;
  readonly rounds: readonly Round[];
}

/** The CPU time of a request in this checkout, relative to another built checkout. */
export const compare: Suite<Result> = {
  async measure({ against, rounds, quick, folder }, progress) {
    if (against === undefined) throw new Error('compare needs --against DIR');
    const servers = new Servers(folder);
    try {
      const results: Round[] = [];
      for (let round = 1; round <= rounds; round++) {
        progress(`round ${round} of ${rounds}`);
        results.push(await measureRound(servers, against, SIZES[quick ? 'quick' : 'full']));
      }
      return { against, pinned: servers.pinned, rounds: results };
    } finally {
      servers.close();
    }
  },
  tables: ({ against, pinned, rounds }) => [
    {
      title: `CPU time of a request, compared with ${against}`,
      head: ['request', 'this build, µs', 'the other build, µs', 'this ÷ other'],
      rows: Object.keys(rounds[0]?.own ?? {}).map((request) => {
        const cell = (value: (round: Round) => number, digits: number) =>
          formatSpread(spreadOf(rounds.map(value)), digits);
        const own = (round: Round) => round.own[request] ?? Number.NaN;
        const other = (round: Round) => round.other[request] ?? Number.NaN;
        return [request, cell(own, 1), cell(other, 1), cell((round) => own(round) / other(round), 3)];
      }),
      notes: [
        `Durable requests on ${CONNECTIONS} connections. Median, minimum, and maximum over ${rounds.length} round(s).`,
        pinned ? 'Both servers run at the same time on the same core (taskset).' : pinning(false),
      ],
    },
  ],
};

/** Starts a server of each build, and returns the mean costs of the slices after the warm-up. */
async function measureRound(
  servers: Servers,
  against: string,
  { warmUp, measured, requests }: typeof SIZES.full,
): Promise<Round> {
  const options = { args: ['--network', NETWORK], pin: true };
  const running = {
    own: await servers.start('ippool', options),
    other: await servers.start('ippool', { ...options, build: against }),
  };
  const means: Round = { own: {}, other: {} };
  for (let slice = 0; slice < warmUp + measured; slice++) {
    const vms = Array.from({ length: requests }, (_, index) => `vm-${slice}-${index}`);
    const builds = slice % 2 === 0 ? (['own', 'other'] as const) : (['other', 'own'] as const);
    const costs = await measureSlice(
      builds.map((build) => running[build]),
      vms,
    );
    if (slice < warmUp) continue;
    for (const [index, build] of builds.entries()) {
      for (const [request, cost] of Object.entries(costs[index] ?? {})) {
        means[build][request] = (means[build][request] ?? 0) + cost / measured;
      }
    }
  }
  for (const server of Object.values(running)) await server.stop();
  return means;
}
