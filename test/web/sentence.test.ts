import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { auditSentenceOf } from '../../src/web/audit/sentence.ts';

const sentence = (action: string, details = {}) => auditSentenceOf({ action, resource: '10.0.0.2', details });

describe("the console's sentence for a change", () => {
  it('the console describes a restored sticky address and a restored cool-down with different sentences in its list of changes', () => {
    const sticky = { vm_id: 'vm-2', sticky_until: '2026-01-31T12:00:00.000Z' };
    assert.equal(sentence('ip_remembered', sticky), 'Restored the sticky address 10.0.0.2 for vm-2');
    const cooling = { ...sticky, cooling_until: sticky.sticky_until };
    assert.equal(sentence('ip_remembered', cooling), 'Restored the cool-down of 10.0.0.2 for vm-2');
  });

  it('the console describes an update of an allocation or a network by naming each changed field, as in "host from hv1 to hv2"', () => {
    for (const [details, expected] of [
      [{ host: 'hv2', before: { host: 'hv1', epoch: 1 } }, ': host from hv1 to hv2'],
      [{ tags: ['a', 'b'], before: { tags: null, hostname: 'web' } }, ': tags set to a, b; host name removed'],
      [{ meta: { role: 'db', labels: { a: '1' } }, before: { meta: { role: 'db' } } }, ': labels set to a=1'],
      [{ migrating_to: 'hv2', before: { migrating_to: null } }, ': migration to hv2 began'],
      [{ description: '😀'.repeat(61), before: { description: null } }, `: description set to ${'😀'.repeat(60)}…`],
      [{ before: {} }, ''],
      [{ description: 'x'.repeat(61), before: { description: 'x'.repeat(62) } }, ': description changed'],
      [{ host: 'hv2' }, ''],
    ] as const) {
      assert.equal(sentence('ip_updated', details), `Updated 10.0.0.2${expected}`);
    }
    assert.equal(
      sentence('network_updated', { name: 'lan', gateway: null, meta: { mtu: 9000 }, changed: ['gateway', 'mtu'] }),
      'Updated network 10.0.0.2: gateway removed; MTU set to 9000',
    );
  });
});
