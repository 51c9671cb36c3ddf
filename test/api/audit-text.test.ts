import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { auditText } from '../../src/api/audit-text.ts';
import { PoolReducer } from '../../src/pool/reducer.ts';

/** Only snapshots have them, so no audit log lists them. */
const SNAPSHOT_ONLY = ['cursor_moved', 'time_told'];

describe('the sentence of an entry of the audit log', () => {
  const entry = { id: '1', timestamp: '', resource: '10.0.0.2', user: 'a', request_id: 'r' };
  const sentence = (action: string, details = {}) => auditText({ ...entry, action, details });

  it('says who got an address', () => {
    assert.equal(sentence('ip_adopted', { vm_id: 'vm-2' }), 'Gave 10.0.0.2 to vm-2');
    assert.equal(sentence('ip_remembered', { vm_id: 'vm-2' }), 'Restored the cool-down of 10.0.0.2 for vm-2');
  });

  it('says what an update has changed', () => {
    for (const [details, expected] of [
      [{ host: 'hv2', before: { host: 'hv1', epoch: 1 } }, ': host from hv1 to hv2'],
      [{ tags: ['a', 'b'], before: { tags: null, hostname: 'web' } }, ': tags set to a, b; host name removed'],
      [{ meta: { role: 'db', labels: { a: '1' } }, before: { meta: { role: 'db' } } }, ': labels set to a=1'],
      [{ migrating_to: 'hv2', before: { migrating_to: null } }, ': migration to hv2 began'],
      [{ description: '😀'.repeat(61), before: { description: null } }, `: description set to ${'😀'.repeat(60)}…`],
      [{ before: {} }, ': no setting changed'],
      [{ host: 'hv2' }, ''],
    ] as const)
      assert.equal(sentence('ip_updated', details), `Updated 10.0.0.2${expected}`);
    assert.equal(
      sentence('network_updated', { name: 'lan', gateway: null, meta: { mtu: 9000 }, changed: ['gateway', 'mtu'] }),
      'Updated network 10.0.0.2: gateway removed; MTU set to 9000',
    );
  });

  it('exists for every change of the pool', () => {
    for (const type of new PoolReducer().types) {
      if (!SNAPSHOT_ONLY.includes(type)) assert.match(sentence(type), /^[A-Z][a-z]+ .*10\.0\.0\.2$/, type);
    }
  });
});
