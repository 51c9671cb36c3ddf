import assert from 'node:assert/strict';
import { UUID_PREFIX } from './profile.ts';
import { type Play, runSeed } from './run.ts';
import { Routes } from './service/routes.ts';
import type { Line, Stage } from './stage.ts';

/** The most lines of a short trace. */
const SHORT = 80;
const PROGRESS_EVERY = 100;
const MAX_MORE_SEEDS = 40;

interface Summary {
  /** The seeds that have failed, by the kind of failure. */
  readonly failures: Map<string, number[]>;
  /** How often each step had each outcome. */
  readonly counts: Map<string, number>;
}

interface Range {
  readonly first: number;
  readonly last: number;
  readonly play?: Play | undefined;
  /** `full` is printed for every seed, and `short` for each that fails. */
  readonly trace: 'none' | 'short' | 'full';
  readonly print: (text: string) => void;
}

/** Goes on after a seed fails. */
export async function runRange({ first, last, play, trace, print }: Range): Promise<Summary> {
  const routes = new Routes();
  const { failures, counts }: Summary = { failures: new Map(), counts: new Map() };
  for (let seed = first, failed = 0; seed <= last; seed++) {
    const stage = await runSeed(seed, routes, play);
    const { failure } = stage;
    for (const [what, count] of stage.counts) counts.set(what, (counts.get(what) ?? 0) + count);
    if (trace === 'full') print(stage.lines.map(format).join('\n'));
    else if (failure && trace === 'short') print(shortTrace(stage));
    if (failure) {
      failed++;
      failures.set(failure.kind, [...(failures.get(failure.kind) ?? []), seed]);
      print(`Seed ${seed} fails with "${failure.kind}": ${readable(failure.problem)}`);
    }
    const done = seed - first + 1;
    if (done % PROGRESS_EVERY === 0) print(`${done} of ${last - first + 1} seeds have run, and ${failed} have failed`);
  }
  return { failures, counts };
}

/** @returns how often each step had each outcome */
export async function assertSeedsPass(first: number, last: number, play?: Play): Promise<Summary['counts']> {
  const printed: string[] = [];
  const { failures, counts } = await runRange({
    first,
    last,
    play,
    trace: 'short',
    print: (text) => printed.push(text),
  });
  assert.equal(failures.size, 0, printed.join('\n'));
  return counts;
}

/** Asserts that the first seeds pass, and that each outcome occurs. A change of the agent changes all runs, so that may take more seeds. */
export async function assertSeedsReach(seeds: number, play: Play, outcomes: readonly string[]): Promise<void> {
  let counts = await assertSeedsPass(1, seeds, play);
  let unseen = outcomes.filter((outcome) => !counts.has(outcome));
  for (let seed = seeds + 1; seed <= seeds + MAX_MORE_SEEDS && unseen.length > 0; seed++) {
    counts = await assertSeedsPass(seed, seed, play);
    unseen = unseen.filter((outcome) => !counts.has(outcome));
  }
  assert.deepEqual(unseen, []);
}

/** The faults, and whatever names the VMs or addresses of the failure. If that is long, details are shown only near the end. */
function shortTrace({ lines, failure }: Stage): string {
  const names = failure!.about.map((each) => `\\b${each.replaceAll('.', '\\.')}\\b`);
  const concerns = new RegExp(names.join('|'));
  const shown = lines.filter(({ kind, text }) => kind === 'fault' || concerns.test(readable(text)));
  const isKept = ({ kind }: Line, index: number) => kind !== 'detail' || index >= shown.length - SHORT / 2;
  return (shown.length > SHORT ? shown.filter(isKept) : shown).map(format).join('\n');
}

export function format({ at, text }: Line): string {
  return `${(at / 1000).toFixed(3).padStart(9)} ${readable(text)}`;
}

/** Names VMs and NICs instead of their UUIDs and MACs. */
function readable(text: string): string {
  return text.replaceAll(UUID_PREFIX, 'vm').replaceAll(/52:54:00:00:0(\d):0(\d)/g, 'vm$1/nic$2');
}
