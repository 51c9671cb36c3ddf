import { cached } from '../../support/programs/cache.ts';
import { shippedNode } from '../footprint/programs.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { CONNECTIONS, countInstructions, type Counts, SIZES } from './count.ts';

/** The release whose request path is the reference. scripts/test-setup.sh builds it. */
export const RELEASE = '8af07f0';

type Subject = 'own' | 'other' | 'raw';
type Round = Partial<Record<Subject, Counts>>;

interface Result {
  readonly against: string;
  readonly rounds: readonly Round[];
}

/** The instructions of a durable allocation, relative to an earlier release and to a raw server that stores nothing. */
export const instructions: Suite<Result> = {
  async measure(options, progress) {
    // Under callgrind, even a start takes many seconds.
    const subjects: readonly Subject[] = options.quick ? ['own'] : ['own', 'other', 'raw'];
    const rounds: Round[] = [];
    for (let round = 1; round <= options.rounds; round++)
      rounds.push(
        await countRound(subjects, options, (text) => progress(`round ${round} of ${options.rounds}: ${text}`)),
      );
    return { against: options.against ?? `release ${RELEASE}`, rounds };
  },
  tables: ({ against, rounds }) => [
    {
      title: 'Instructions of a durable allocation',
      head: ['connections', 'this build', against, `this ÷ ${against}`, 'this ÷ raw server'],
      rows: CONNECTIONS.map((connections) => {
        const of = (counts: Counts | undefined) => counts?.[connections] ?? Number.NaN;
        const cell = (value: (round: Round) => number, digits: number) =>
          formatSpread(spreadOf(rounds.map(value)), digits);
        return [
          String(connections),
          cell(({ own }) => of(own), 0),
          cell(({ other }) => of(other), 0),
          cell(({ own, other }) => of(own) / of(other), 3),
          cell(({ own, raw }) => of(own) / of(raw), 2),
        ];
      }),
      notes: [
        `Median, minimum, and maximum over ${rounds.length} round(s).`,
        'Counted by callgrind, without the kernel, the compiler, and garbage collection.',
      ],
    },
  ],
  plots: () => [],
};

/** Counts the instructions of a new server of each subject, one after the other, on the Node.js that ippool ships with. */
export async function countRound(
  subjects: readonly Subject[],
  { against, folder, quick }: Options,
  progress: Progress,
): Promise<Round> {
  const servers = new Servers(folder, [shippedNode()]);
  try {
    const round: Round = {};
    for (const subject of subjects) {
      progress(`counting instructions (${subject})`);
      const build = subject === 'other' ? (against ?? cached(`release-${RELEASE}`)) : undefined;
      round[subject] = await countInstructions(
        servers,
        SIZES[quick ? 'quick' : 'full'],
        subject === 'raw' ? 'raw' : 'ippool',
        build,
      );
    }
    return round;
  } finally {
    servers.close();
  }
}
