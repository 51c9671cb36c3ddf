import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { metadataIn } from '../../src/cli/metadata.ts';
import { Input } from '../../src/cli/parse/input.ts';

const [A, B] = ['00:50:56:00:00:0a', '00:50:56:00:00:0b'];
const parse = (text: string) => metadataIn(new Input({ 'fixed-macs': text }, []));

describe('--fixed-macs', () => {
  it('takes a list of IP=MAC', () => {
    assert.deepEqual(parse(`10.1.0.5=${A},10.1.0.6=${B}`), { fixed_macs: { '10.1.0.5': A, '10.1.0.6': B } });
  });

  it('refuses a repeated address or a missing MAC, and shows the syntax', () => {
    for (const text of [`10.1.0.5=${A},10.1.0.5=${B}`, '10.1.0.5'])
      assert.throws(() => parse(text), { code: 'usage', message: /--fixed-macs must be a list of IP=MAC/ });
  });
});
