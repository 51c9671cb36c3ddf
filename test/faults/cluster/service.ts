import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { copyProgram } from '../../install/copy-program.ts';
import type { NodeProgram } from './node.ts';

const NETWORK = '10.9.0.0/25'; // only a number; not on any interface
/** Seconds. If all free addresses were sticky, the retry of an allocation would choose the same one as its late first attempt. */
const STICKY = '2';
/** The number of hosts in the network without its gateway. */
export const CAPACITY = 125;

/** A place in the compiled service, and what replaces it. The build may break a line after punctuation. */
type Edit = readonly [place: RegExp, replacement: string];

/** Instead of 2 and 16 MiB. Everything that happens at the end of a segment then happens every few seconds. */
const SMALL: readonly Edit[] = [
  [/\bSEGMENT_BYTES=[^;]+;/, 'SEGMENT_BYTES = 8192;'],
  [/\bSNAPSHOT_BYTES=[^;]+;/, 'SNAPSHOT_BYTES = 32768;'],
];

/** Ways to break the store. The checker must find each of them. */
export const FLAWS = {
  /** A change takes effect although its claims no longer hold. */
  'no-claims': [/return isAdmissible\([^)]+\)/, 'return true'],
  /** After an unknown outcome, the node does not move its fence, but puts another document: the record may still arrive. */
  'no-fence': [
    /await fence\.\s*move\(\s*word\)/,
    `(await this.#options.engine.change({ put: [['log/other', word]] })).position`,
  ],
  /** A change is acknowledged before it is written. */
  'no-write': [/this\.\s*#sent\.\s*set\(\s*name,\s*batch\);/, '$& for (const commit of batch) commit.resolve();'],
} as const satisfies Record<string, Edit>;
export type Flaw = keyof typeof FLAWS;

/** Makes the command of a node from the setting that names its database, and from its name. */
export type ProgramOf = (database: readonly [flag: string, url: string], name: string) => NodeProgram;

export function programOf(flaw?: Flaw): ProgramOf {
  const path = buildService(flaw);
  return (database, name) => ({
    words: [process.execPath, path, 'serve'],
    args: [...database, '--network', NETWORK, '--sticky', STICKY, '--node-id', name],
  });
}

/**
 * Copies the compiled service, with small segments or with a flaw, neither of which a setting can cause. Together, the end of a
 * segment would hide a flaw: a late record has no effect after it. Returns the path of its program.
 */
function buildService(flaw?: Flaw): string {
  const main = copyProgram(join(tmpdir(), flaw ?? 'small'));
  const folder = dirname(main);
  const left = new Set<Edit>(flaw ? [FLAWS[flaw]] : SMALL);
  for (const name of readdirSync(folder).filter((file) => file.endsWith('.js'))) {
    const path = join(folder, name);
    for (const edit of left) {
      const code = readFileSync(path, 'utf8');
      if (!edit[0].test(code)) continue;
      writeFileSync(path, code.replace(...edit));
      left.delete(edit);
    }
  }
  if (left.size > 0) {
    throw new Error(`The compiled service does not contain ${[...left].map(([place]) => place).join(', ')}`);
  }
  return main;
}
