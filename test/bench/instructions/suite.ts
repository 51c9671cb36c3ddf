import { cached } from '../../support/programs/cache.ts';
import { shippedNode } from '../footprint/programs.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { countInstructions, type Counts } from './count.ts';
import { PATHS } from './paths.ts';

/** The build that others are compared with. scripts/test-setup.sh makes it from this commit. */
const REFERENCE = { commit: '6e68e246', build: 'release-6e68e246' };

interface Round {
  readonly own: Counts;
  readonly other: Counts;
}

interface Result {
  readonly against: string;
  readonly rounds: readonly Round[];
}

/** The instructions of the frequent requests, relative to an earlier build. */
export const instructions: Suite<Result> = {
  async measure(options, progress) {
    const rounds: Round[] = [];
    for (let round = 1; round <= options.rounds; round++) {
      rounds.push(await countRound(options, (text) => progress(`round ${round} of ${options.rounds}: ${text}`)));
    }
    return { against: referenceOf(options), rounds };
  },
  tables: ({ against, rounds }) => [
    {
      title: 'Instructions of a durable request',
      head: ['request', 'this build', against, `this ÷ ${against}`],
      rows: PATHS.map(({ name }) => {
        const of = (counts: Counts) => counts[name] ?? Number.NaN;
        const cell = (value: (round: Round) => number, digits: number) =>
          formatSpread(spreadOf(rounds.map(value)), digits);
        return [
          name,
          cell(({ own }) => of(own), 0),
          cell(({ other }) => of(other), 0),
          cell(({ own, other }) => of(own) / of(other), 3),
        ];
      }),
      notes: [
        `Median, minimum, and maximum over ${rounds.length} round(s).`,
        'Counted by callgrind, without the kernel, the compiler, and garbage collection.',
      ],
    },
  ],
};

export function referenceOf({ against }: Options): string {
  return against ?? `commit ${REFERENCE.commit}`;
}

/** Counts the instructions of a new server of each build, on the Node.js that ippool ships with. */
export async function countRound(options: Options, progress: Progress): Promise<Round> {
  const { against, folder, quick } = options;
  const servers = new Servers(folder, [shippedNode()]);
  try {
    // Under callgrind, even a start takes many seconds, so a quick round omits the other build.
    const build = quick ? undefined : (against ?? cached(REFERENCE.build));
    // The counts do not depend on the load, so both builds run at the same time.
    const [own, other] = await Promise.all([
      countInstructions(servers, { quick }, progress),
      build === undefined ? {} : countInstructions(servers, { quick, build }, () => undefined),
    ]);
    return { own, other };
  } finally {
    servers.close();
  }
}
