import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { standsForHost } from '../../../../src/core/pool/decide/host.ts';

describe('standsForHost', () => {
  it("a floating address may be a hypervisor's own only if it has neither a MAC nor a host", () => {
    assert.equal(standsForHost('hv1', 'vip', { floating: true }), true);
    assert.equal(standsForHost('hv1', 'vip', { floating: true, mac: '52:54:00:00:00:01' }), false);
    assert.equal(standsForHost('hv1', 'vip', { floating: true, host: 'hv2' }), false);
    assert.equal(standsForHost('hv1', 'vip', {}), false);
  });
});
