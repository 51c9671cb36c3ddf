import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { besiege, FULL_SIEGE } from '../../faults/siege/siege.ts';
import { guessTokens } from '../../faults/siege/wrong-tokens.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

/** One round: the latency of a hook in milliseconds on a quiet server and under hostile load, and the hooks that failed. */
interface Round {
  readonly quiet: number;
  readonly loaded: number;
  readonly failed: number;
}

type Result = Readonly<Record<string, readonly Round[]>>;

/** The latency of hooks while other clients hold connections or guess tokens. */
export const siege: Suite<Result> = {
  async measure({ rounds, quick, folder }, progress) {
    const connections: Round[] = [];
    for (let round = 1; round <= rounds; round++) {
      progress(`idle and slow connections, round ${round}`);
      const data = mkdtempSync(join(folder, 'ippool-bench-'));
      try {
        const { before, during, failed } = await besiege(
          quick ? { idle: 100, slow: 10, seconds: 1 } : FULL_SIEGE,
          data,
        );
        connections.push({ quiet: before, loaded: during, failed });
      } finally {
        rmSync(data, { recursive: true });
      }
    }
    progress('wrong tokens');
    const guesses = await guessTokens(rounds, quick ? 1 : 8);
    const percentile = (key: 'p50' | 'p99') =>
      guesses.map(({ before, during }) => ({ quiet: before[key], loaded: during[key], failed: during.failed }));
    return {
      'idle and slow connections, p99': connections,
      'wrong tokens, p50': percentile('p50'),
      'wrong tokens, p99': percentile('p99'),
    };
  },
  tables: (result) => [
    {
      title: 'Latency of a hook under hostile load',
      head: ['load', 'quiet, ms', 'under load, ms', 'ratio', 'failed hooks'],
      rows: Object.entries(result).map(([name, rounds]) => {
        const cell = (value: (round: Round) => number) => formatSpread(spreadOf(rounds.map(value)), 1);
        const failures = rounds.reduce((sum, { failed }) => sum + failed, 0);
        const ratio = cell(({ quiet, loaded }) => loaded / quiet);
        return [name, cell(({ quiet }) => quiet), cell(({ loaded }) => loaded), ratio, String(failures)];
      }),
      notes: ['With 10,000 idle and 1,000 slow connections, the ratio should be at most 5. No hook should fail.'],
    },
  ],
  plots: () => [],
};
