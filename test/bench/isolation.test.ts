import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';
import { providerSamples } from './isolation/providers.ts';
import { readsOf } from './isolation/reads.ts';
import { PATH_VALUES } from './isolation/sample.ts';
import { writesOf } from './isolation/writes.ts';

describe('the isolation benchmark', () => {
  // The benchmark itself runs only at full size.
  it('the isolation benchmark has a sample for each operation that needs a body or a path parameter', () => {
    const samples = { ...writesOf(() => 1), ...readsOf(() => 1), ...providerSamples(() => 1) };
    const missing = Object.entries(OPERATIONS_BY_ID).flatMap(([id, { body }]) => {
      const hasOwnParameter = [...id.matchAll(/\{(\w+)\}/g)].some(([, name = '']) => !(name in PATH_VALUES));
      return (body !== undefined || hasOwnParameter) && !(id in samples) ? id : [];
    });
    assert.deepEqual(missing, [], `Add a sample to test/bench/isolation for: ${missing.join(', ')}`);
  });
});
