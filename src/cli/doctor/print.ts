import { styleText } from 'node:util';
import { plural } from '../../base/plural.ts';
import { remedyText } from '../../base/remedy.ts';
import type { Output } from '../output/output.ts';
import { printable } from '../output/printable.ts';
import { wrap } from '../help/wrap.ts';
import { type Diagnosis, NOT_SET_UP, SITE } from './diagnosis.ts';

const LEVEL_WIDTH = 'warning'.length;
const STYLES = { ok: 'green', unknown: 'dim', warning: 'yellow', problem: 'red' } as const;

/** Prints one line for each finding, with its remedy below it. @param open the number of warnings and problems */
export async function printDiagnoses(out: Output, findings: readonly Diagnosis[], open: number): Promise<void> {
  const { stdout, columns } = out;
  const width = Math.max(...findings.map(({ about }) => about.length));
  const indent = LEVEL_WIDTH + width + 4;
  for (const { about, level, what, ...advice } of findings) {
    const remedy = remedyText(advice);
    const label = level.padEnd(LEVEL_WIDTH);
    const name = `${stdout.isTTY === true ? styleText(STYLES[level], label) : label}  ${about.padEnd(width)}`;
    await out.line(`${name}  ${wrap(printable(what), indent, columns)}`);
    if (remedy !== undefined) await out.line(`${' '.repeat(indent)}→ ${wrap(printable(remedy), indent + 2, columns)}`);
  }
  await out.line(`\n${wrap(verdictOf(findings, open), 0, columns)}`);
}

/** Returns the last line of the output. */
function verdictOf(findings: readonly Diagnosis[], open: number): string {
  if (open > 0) return `${plural(open, 'thing')} to do.`;
  if (findings.some(({ what }) => what === NOT_SET_UP.what)) return 'ippool is not set up on this host yet.';
  const unknown = new Set(findings.flatMap(({ level, about }) => (level === 'unknown' ? about : [])));
  if (unknown.has(SITE)) return 'This machine is in order, but the site is not: see ippool status.';
  return unknown.size > 0 ? `No problem found. Could not check: ${[...unknown].join(', ')}.` : 'Nothing to do.';
}
