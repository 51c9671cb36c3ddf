import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { compiled } from '../../support/bundle.ts';
import type { Flaw } from './service.ts';
import { SUITES } from './suites.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
/** For a short run. Generous, for a busy machine: the longest takes about a minute. */
const TIMEOUT_MS = 600_000;
const NO_VIOLATIONS =
  /^duplicate: 0, lost: 0, two addresses: 0, undead: 0, not exhausted: 0, half: 0, early: 0, wrong time: 0$/m;

type Database = keyof typeof SUITES;

/** Tests a cluster under every fault. */
export function fullForm(database: Database): void {
  describe(`a cluster on ${database}`, { skip: SUITES[database].missing() }, () => {
    it('a cluster allocates no address twice and loses none under any fault', (t) => assertSurvives(t, database));
  });
}

/** Tests a cluster under the faults that are marked as `short`. */
export function shortForm(database: Database): void {
  describe(`a cluster on ${database}`, { skip: SUITES[database].missing() }, () => {
    it(
      'a cluster allocates no address twice and loses none in a short fault injection run',
      { timeout: TIMEOUT_MS },
      (t) => assertSurvives(t, database, '--short'),
    );
  });
}

/**
 * Tests that these checks find a faulty store.
 *
 * @param signs how each flaw shows: in the usual requests, or only under a fault
 */
export function flawedForms(
  database: Database,
  signs: Readonly<Record<Flaw, readonly [only: string, sign: RegExp]>>,
): void {
  describe(`a flawed cluster on ${database}`, { skip: SUITES[database].missing() }, () => {
    for (const [flaw, [only, sign]] of Object.entries(signs)) {
      it(
        `the fault tests fail, as they should, for a cluster whose store has the deliberate flaw ${flaw}`,
        { timeout: TIMEOUT_MS },
        async (t) => {
          const { code, output } = await suite(t, database, '--short', '--flaw', flaw, '--only', only);
          assert.equal(code, 1, output);
          assert.match(output, sign);
        },
      );
    }
  });
}

async function assertSurvives(t: TestContext, ...args: readonly string[]): Promise<void> {
  const { code, output } = await suite(t, ...args);
  assert.equal(code, 0, output);
  assert.match(output, NO_VIOLATIONS);
}

/** The output begins with the problems, because the list of failures shows only the first lines of a message. */
async function suite(t: TestContext, ...args: readonly string[]): Promise<{ code: number | null; output: string }> {
  const program = await compiled(MAIN);
  const child = spawn(process.execPath, [...program, ...args], { signal: t.signal });
  const [problems, progress] = await Promise.all([text(child.stderr), text(child.stdout), once(child, 'close')]);
  const output = problems + progress;
  t.diagnostic(output);
  return { code: child.exitCode, output };
}
