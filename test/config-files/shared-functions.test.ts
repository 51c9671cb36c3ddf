// Each script is installed alone, so they cannot share a file.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

const ALL = ['vm-hook.sh', 'vm-run.sh', 'cni/ippool'];
const COPIES = { encode: ALL, exists: ALL, save: ['vm-run.sh', 'cni/ippool'] };

for (const [name, scripts] of Object.entries(COPIES)) {
  it(`the function ${name} is the same in ${scripts.join(', ')}`, () => {
    const [first, ...others] = scripts.map((script) => {
      const text = readFileSync(new URL(`../../config/${script}`, import.meta.url), 'utf8');
      return new RegExp(`^${name}\\(\\) \\{$[^]*?^\\}$`, 'm').exec(text)?.[0];
    });
    assert.ok(first);
    for (const other of others) assert.equal(other, first);
  });
}
