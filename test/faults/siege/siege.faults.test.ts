import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingTools } from '../../support/programs/tools.ts';
import { sized } from '../../support/size.ts';
import { besiege, FULL_SIEGE } from './siege.ts';
import { guessTokens } from './wrong-tokens.ts';

describe('hooks', { skip: missingTools({ slowhttptest: 'slowhttptest' }) }, () => {
  it('hook calls succeed while other clients hold connections and send headers slowly', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-siege-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const outcome = await besiege(sized({ idle: 1_000, slow: 100, seconds: 3 }, FULL_SIEGE), folder);
    t.diagnostic(JSON.stringify(outcome));
    assert.equal(outcome.failed, 0);
    assert.ok(outcome.hooks > 0);
    assert.match(outcome.slowhttptest[0] ?? '', /connected: \d+, .*service available: YES/);
  });

  it('hook calls succeed while other clients send wrong tokens', async () => {
    const { during, guesses } = await guessTokens(sized(4, 16));
    assert.equal(during.failed, 0);
    assert.ok(during.count > 0 && guesses > 0);
  });
});
