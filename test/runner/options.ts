import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { SHORT } from './short.ts';
import { filesOf, needsOnlyNode, type Tier, TIERS } from './tiers.ts';

export const USAGE = `Usage: node test/run.mjs [--tier ${TIERS.join('|')}] [--short] [--times] [FILE|FOLDER]...`;

export interface Options {
  readonly tier: Tier;
  /** Relative to the root of the repository. */
  readonly files: readonly string[];
  readonly printsTimes: boolean;
}

/**
 * Reads the command line. The working directory must be the root of the repository.
 *
 * @throws Error when an argument is invalid
 */
export function parseOptions(args: string[]): Options {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      tier: { type: 'string', default: 'default' },
      short: { type: 'boolean', default: false },
      times: { type: 'boolean', default: false },
    },
  });
  const tier = TIERS.find((name) => name === values.tier);
  if (tier === undefined) throw new Error(`There is no tier "${values.tier}".`);
  let paths: readonly string[] = positionals.length > 0 ? positionals : ['test'];
  if (values.short) {
    if (tier === 'default') throw new Error('The default tier has no short form. Add --tier, or omit --short.');
    if (positionals.length > 0) throw new Error('--short selects the files itself. Omit either it or the paths.');
    paths = tier === 'integration' ? [...SHORT[tier], ...filesOf(tier, ['test']).filter(needsOnlyNode)] : SHORT[tier];
  }
  const files = filesOf(tier, paths).map((file) => relative('.', file));
  return { tier, files, printsTimes: values.times };
}
