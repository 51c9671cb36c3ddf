import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PROVIDER_TYPES } from '../../../../src/features/clouds/provider/types.ts';

describe('types of providers', () => {
  for (const [name, load] of Object.entries(PROVIDER_TYPES)) {
    it(`the provider module that is registered as ${name} loads, and reports the same name`, async () => {
      assert.equal((await load()).name, name);
    });
  }
});
