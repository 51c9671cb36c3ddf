import assert from 'node:assert/strict';
import { it } from 'node:test';
import { attributesOf } from '../../../../src/core/pool/allocation/allocation.ts';
import { ATTRIBUTE_NAMES } from './attribute-names.ts';

it('attributesOf keeps every known allocation attribute of an object, and drops unknown fields', () => {
  for (const name of ATTRIBUTE_NAMES) assert.deepEqual(attributesOf({ [name]: 1, other: 2 }), { [name]: 1 });
});
