import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PROVIDER_TYPES } from '../../src/provider/types.ts';

describe('types of providers', () => {
  for (const [name, load] of Object.entries(PROVIDER_TYPES)) {
    it(`loading the provider type ${name} gives a provider type with that same name`, async () => {
      assert.equal((await load()).name, name);
    });
  }
});
