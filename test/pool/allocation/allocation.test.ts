import assert from 'node:assert/strict';
import { it } from 'node:test';
import { attributesOf } from '../../../src/pool/allocation/allocation.ts';

it('keeps the target of a migration, even if it is the only attribute', () => {
  assert.deepEqual(attributesOf({ migrating_to: 'hv2' }), { migrating_to: 'hv2' });
});
