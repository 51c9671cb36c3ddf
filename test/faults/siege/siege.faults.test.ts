import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingTools } from '../../support/programs/tools.ts';
import { besiege } from './siege.ts';

describe('hooks', { skip: missingTools({ slowhttptest: 'slowhttptest' }) }, () => {
  // `npm run test:siege` is the long form, and compares the times.
  it('succeed while others hold connections and send headers slowly', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-siege-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const outcome = await besiege({ idle: 5_000, slow: 500, seconds: 3 }, folder);
    t.diagnostic(JSON.stringify(outcome));
    assert.equal(outcome.failed, 0);
    assert.ok(outcome.hooks > 10);
    assert.match(outcome.slowhttptest[0] ?? '', /connected: \d+, .*service available: YES/);
  });
});
