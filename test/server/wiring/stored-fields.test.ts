import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatOfEvent } from '../../../src/server/wiring/stored-fields.ts';

const ROUTED = { meta: { gateway_on_link: true } };

describe('formatOfEvent', () => {
  for (const [format, event] of [
    [1, { type: 'ip_allocated', ip: '10.0.0.2', epoch: undefined, meta: { labels: { ptr: 'x' } } }],
    [1, { type: 'ip_updated', before: { meta: null } }],
    [1, { type: 'network_removed', kept: { events: [{ type: 'network_added', cidr: '10.0.0.0/24' }] } }],
    [1, { type: 'reservation_added', held_for: ['hv1'], held_macs: ['52:54:00:00:00:01'] }],
    [2, { type: 'container_removed' }],
    [3, { type: 'networks_reshaped', parts: [{ meta: { mtu: 1400 } }] }],
    [4, { type: 'drift_found' }],
    [5, { type: 'proposals_tightened', terms: { p1: { required: 2 } } }],
    [6, { type: 'host_reported', unserved: [{ vm_id: 'web' }] }],
    [7, { type: 'ip_updated', epoch: 1 }],
    [8, { type: 'ip_updated', linked_uuid: 'u' }],
    [9, { type: 'guests_reported' }],
    [11, { type: 'host_reported', connection: { from: '192.0.2.2', to: 'https://192.0.2.1:8080' } }],
    [11, { type: 'service_recovered', rank: 1 }],
    [9, { type: 'network_updated', ...ROUTED }],
    [9, { type: 'networks_reshaped', parts: [{}, ROUTED] }],
    [9, { type: 'plan_set', blocks: [{ added: ROUTED }] }],
    [9, { type: 'network_removed', kept: { events: [ROUTED] } }],
    [12, { type: 'host_reported', problem_details: [{ kind: 'vm' }] }],
    [12, { type: 'host_reported', inventory: [{ problem_kind: 'unserved' }] }],
    [12, { type: 'retention_set', days: 30 }],
    [10, { type: 'reservation_added', kind: 'user' }],
  ] as const) {
    it(`the oldest storage format that can hold the event ${JSON.stringify(event)} is format ${format}`, () =>
      assert.equal(formatOfEvent(event), format));
  }
});
