import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { auditText } from '../../src/api/wording/audit-text.ts';
import { PoolReducer } from '../../src/core/pool/reducer.ts';

/** Only snapshots have them, so no audit log lists them. */
const SNAPSHOT_ONLY = ['cursor_moved', 'time_told'];

describe('the sentence of an entry of the audit log', () => {
  const entry = { id: '1', timestamp: '', resource: '10.0.0.2', user: 'a', request_id: 'r' };
  const sentence = (action: string, details = {}) => auditText({ ...entry, action, details });

  it("an audit entry's text says who got an address", () => {
    assert.equal(sentence('ip_adopted', { vm_id: 'vm-2' }), 'Gave 10.0.0.2 to vm-2');
    assert.equal(sentence('ip_remembered', { vm_id: 'vm-2' }), 'Restored the cool-down of 10.0.0.2 for vm-2');
  });

  it("the audit log's summaries of updates and of removed reservations keep their exact wording, for backward compatibility", () => {
    assert.equal(sentence('ip_updated', { vm_id: 'a', host: 'hv2', before: { host: 'hv1' } }), 'Updated 10.0.0.2 of a');
    assert.equal(sentence('network_updated', { name: 'lan', changed: ['name'] }), 'Updated network 10.0.0.2');
    assert.equal(
      sentence('reservation_removed', { reason: 'removed' }),
      'Removed the reservation of 10.0.0.2: removed',
    );
  });

  it('the audit log has a human-readable summary for every type of change', () => {
    for (const type of new PoolReducer().types) {
      if (!SNAPSHOT_ONLY.includes(type)) assert.match(sentence(type), /^[A-Z][a-z]+ .*10\.0\.0\.2$/, type);
    }
  });
});
