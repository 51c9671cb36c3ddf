import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { loadOptional } from '../../../../src/features/clouds/provider/optional-package.ts';

describe('an optional package', () => {
  it('the error for a missing optional package gives the command that installs it', () => {
    const message = /^@ippool\/none is not installed: run npm install one two /;
    assert.throws(() => loadOptional('@ippool/none', 'one two'), { failure: 'denied', message });
  });

  it('an optional package that fails to load is not reported as missing', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-package-'));
    t.after(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'index.js'), 'throw new Error();');
    assert.throws(() => loadOptional(folder, 'one'), { failure: 'denied', message: /cannot be loaded/ });
  });
});
