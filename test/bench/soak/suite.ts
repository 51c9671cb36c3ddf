import { formatNumber } from '../spread.ts';
import type { Suite } from '../suite.ts';
import { ageAgent } from './agent.ts';
import { type Life, type Trend, trendsOf } from './levels.ts';
import { ageServer } from './server.ts';

/** Ages a server and an agent, and exits with 1 if one of their resources keeps growing. */
export const soak: Suite<readonly (Life & { readonly trends: readonly Trend[] })[]> = {
  async measure(options, progress) {
    const lives: Life[] = [];
    for (const [name, age] of Object.entries({ server: ageServer, agent: ageAgent })) {
      if (options.only?.test(name) ?? true) lives.push(...(await age(options, progress)));
    }
    const judged = lives.map((life) => ({ ...life, trends: trendsOf(life, options.quick ? 'quick' : 'full') }));
    if (judged.some(({ trends }) => trends.some(({ verdict }) => verdict === 'GROWS'))) process.exitCode = 1;
    return judged;
  },
  tables: (lives) =>
    lives.map(({ title, trends, notes = [] }) => ({
      title,
      head: ['what', 'level', 'at the end', 'ratio', ''],
      rows: trends.map(({ title, digits, level, end, verdict }) => [
        title,
        formatNumber(level, digits),
        formatNumber(end, digits),
        formatNumber(end / level, 2),
        verdict,
      ]),
      notes,
    })),
};
