import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { optionalPackages } from '../../src/provider/optional-package.ts';

const load = (specifier: string) => optionalPackages('one two', import(specifier));

describe('optional packages', () => {
  it('that are missing give the line that installs them', async () => {
    await assert.rejects(load('@ippool/none'), {
      failure: 'denied',
      message: /not installed: run npm install one two /,
    });
  });

  it('that fail to load are not called missing', async () => {
    await assert.rejects(load('data:text/javascript,throw new Error()'), {
      failure: 'denied',
      message: /cannot be loaded/,
    });
  });
});
