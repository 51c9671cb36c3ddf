import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ATTRIBUTE_NAMES, attributesOf } from '../../../src/pool/allocation/allocation.ts';

it("extracting an allocation's attributes keeps each known attribute, even if it is the only one set, and drops unknown fields", () => {
  for (const name of ATTRIBUTE_NAMES) assert.deepEqual(attributesOf({ [name]: 1, other: 2 }), { [name]: 1 });
});
