import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { filesOf, type Size, SIZES, TIERS } from './tiers.ts';

export const USAGE = `Usage: node test/run.mjs [OPTION]... [FILE|FOLDER]...
  --tier ${TIERS.join('|')}  the tests that a folder stands for; may be repeated
  --size ${SIZES.join('|')}    the default is full for the fault tier, and otherwise quick
  --shard I/N          run the Ith of N parts of equal cost
  --resume             run only the files that failed or have not run yet
  --timeout MINUTES    the time limit for each file, instead of one derived from its cost
  --verbose            print the output of files that pass too, as in a run of one file
  --times              print the CPU time and the elapsed time of each file
  --save-costs         write both times of the files that passed to test/runner/costs.json`;

export interface Options {
  /** Relative to the root of the repository. */
  readonly files: readonly string[];
  readonly size: Size;
  /** The index counts from 1. */
  readonly shard: { readonly index: number; readonly count: number };
  readonly resumes: boolean;
  readonly timeoutSeconds: number | undefined;
  readonly isVerbose: boolean;
  readonly printsTimes: boolean;
  readonly savesCosts: boolean;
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
      tier: { type: 'string', multiple: true, default: ['default'] },
      size: { type: 'string' },
      shard: { type: 'string', default: '1/1' },
      resume: { type: 'boolean', default: false },
      timeout: { type: 'string' },
      verbose: { type: 'boolean', default: false },
      times: { type: 'boolean', default: false },
      'save-costs': { type: 'boolean', default: false },
    },
  });
  const tiers = values.tier.map((name) => oneOf(TIERS, 'tier', name));
  const isFull = tiers.includes('faults') || process.env.IPPOOL_TEST_SIZE === 'full';
  const size = oneOf(SIZES, 'size', values.size ?? (isFull ? 'full' : 'quick'));
  const paths = positionals.length > 0 ? positionals : ['test'];
  const files = [...new Set(tiers.flatMap((tier) => filesOf(tier, size, paths)).map((file) => relative('.', file)))];
  return {
    files,
    size,
    shard: parseShard(values.shard),
    resumes: values.resume,
    timeoutSeconds: parseTimeout(values.timeout),
    isVerbose: values.verbose || files.length === 1,
    printsTimes: values.times,
    savesCosts: values['save-costs'],
  };
}

function oneOf<T extends string>(names: readonly T[], noun: string, text: string): T {
  const name = names.find((each) => each === text);
  if (name === undefined) throw new Error(`There is no ${noun} "${text}". Choose one of: ${names.join(', ')}.`);
  return name;
}

function parseShard(text: string): Options['shard'] {
  const [index = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index < 1 || index > count) throw new Error(`--shard "${text}" is invalid. Write the second of three as 2/3.`);
  return { index, count };
}

/** @returns seconds */
function parseTimeout(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d+(\.\d+)?$/.test(text)) throw new Error(`--timeout "${text}" is invalid. Give minutes, such as 20 or 0.5.`);
  return Number(text) * 60;
}
