import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Flaw } from './service.ts';
import type { SUITES } from './suites.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
/** Generous, for a busy machine: the longest takes about a minute. */
const TIMEOUT_MS = 300_000;
/** Debian packages of the commands. */
export const TOOLS = { ip: 'iproute2', iptables: 'iptables', mount: 'mount', unshare: 'util-linux' };

export interface ShortForm {
  readonly database: keyof typeof SUITES;
  readonly skip: string | false;
}

/** The short form of `npm run test:faults`. */
export function shortForm({ database, skip }: ShortForm): void {
  describe(`a cluster on ${database}`, { skip }, () => {
    it('allocates no address twice and loses none under any fault', { timeout: TIMEOUT_MS }, async (t) => {
      const { code, output } = await suite(t, database);
      assert.equal(code, 0, output);
      assert.match(
        output,
        /^duplicate: 0, lost: 0, two addresses: 0, undead: 0, not exhausted: 0, half: 0, early: 0$/m,
      );
    });
  });
}

/**
 * Tests that these checks find a faulty store.
 *
 * @param signs how each flaw shows: in the usual requests, or only under a fault
 */
export function flawedForms(
  { database, skip }: ShortForm,
  signs: Readonly<Record<Flaw, readonly [only: string, sign: RegExp]>>,
): void {
  describe(`a flawed cluster on ${database}`, { skip }, () => {
    for (const [flaw, [only, sign]] of Object.entries(signs)) {
      it(`fails the checks when its store has the flaw ${flaw}`, { timeout: TIMEOUT_MS }, async (t) => {
        const { code, output } = await suite(t, database, '--flaw', flaw, '--only', only);
        assert.equal(code, 1, output);
        assert.match(output, sign);
      });
    }
  });
}

function suite(t: TestContext, ...args: readonly string[]): Promise<{ code: number | null; output: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, ['--import', 'tsx', MAIN, '--short', ...args], { signal: t.signal });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.on('error', reject);
    child.on('close', (code) => {
      t.diagnostic(output);
      resolve({ code, output });
    });
  });
}
