import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { it } from 'node:test';
import { COPIES, withProtocol } from '../../scripts/share-protocol.ts';

for (const script of COPIES) {
  it(`${basename(script.pathname)} has the folder's protocol of vm-hook.sh`, () => {
    const text = readFileSync(script, 'utf8');
    assert.match(text, /^obey\(\) \{$/m);
    assert.ok(text === withProtocol(script), 'edit that part in config/vm-hook.sh, and run: npm run share');
  });
}
