import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fieldLabelOf } from '../../src/api/wording/field-labels.ts';

describe('labelOf', () => {
  it('a field name such as dns_servers is turned into a display label such as "DNS servers"', () => {
    assert.deepEqual(['dns_servers', 'cooldown_seconds', 'vm_id', 'other macs', 'constructor'].map(fieldLabelOf), [
      'DNS servers',
      'Cool-down seconds',
      'VM ID',
      'Other MACs',
      'Constructor',
    ]);
  });
});
