import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { refusalOf } from '../../../src/agent/hooks/refusal.ts';
import { ApiError } from '../../../src/client/errors.ts';

function textOf(details: Record<string, unknown>): string {
  const body = { error: 'No available IPs in pool', code: 'pool_exhausted', status: 503, request_id: 'r1' } as const;
  return (
    refusalOf(new ApiError({ ...body, details: { cidr: '10.9.0.0/29', ...details } }), {
      force: 'hook force vm1',
      remove: 'undefine',
    }) as Error
  ).message;
}

describe('what virsh shows of a full network', () => {
  it('names the network and the remedy', () => {
    const text = textOf({ network: 'net-1', vrf: 'default' });
    assert.match(text, /^Network 10\.9\.0\.0\/29 is full .*undefine one.*ippool network update net-1 --range/);
  });

  it('names the VRF, because many hosts may have the same subnet', () => {
    assert.match(textOf({ network: 'net-1', vrf: 'host-hv1' }), /^Network 10\.9\.0\.0\/29 in the VRF host-hv1 is full/);
  });

  it('says when a cool-down ends', () => {
    assert.match(textOf({ network: 'net-1', vrf: 'default', retry_after: 40 }), /cool-down in 40 seconds/);
  });
});

describe('what virsh shows of a refused link', () => {
  it('names the force command only if that would help', () => {
    const namesForce = (details: Record<string, unknown>) => {
      const error = new ApiError({ error: 'In use', code: 'mac_taken', status: 409, request_id: 'r1', details });
      return String(refusalOf(error, { force: 'hook force vm1', remove: 'undefine' })).includes('hook force vm1');
    };
    assert.deepEqual([namesForce({ seen_on: 'hv2' }), namesForce({ host: 'hv2' })], [true, false]);
  });
});
