import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { refusalOf } from '../../../../../src/features/hypervisors/agent/hooks/refusal.ts';
import { ApiError } from '../../../../../src/client/errors.ts';

function textOf(details: Record<string, unknown>): string {
  const body = { error: 'No available IPs in pool', code: 'pool_exhausted', status: 503, request_id: 'r1' } as const;
  return (
    refusalOf(new ApiError({ ...body, details: { cidr: '10.9.0.0/29', ...details } }), {
      vm: 'vm1',
      remove: 'undefine',
    }) as Error
  ).message;
}

describe('what virsh shows of a full network', () => {
  it("when a VM cannot start because its network is full, the hook's error names the network and says what to do", () => {
    const text = textOf({ network: 'net-1', vrf: 'default' });
    assert.match(text, /^Network 10\.9\.0\.0\/29 is full .*undefine one.*ippool network update net-1 --range/);
  });

  it("when a VM cannot start because its network is full, the hook's error names the network's VRF", () => {
    assert.match(textOf({ network: 'net-1', vrf: 'host-hv1' }), /^Network 10\.9\.0\.0\/29 in the VRF host-hv1 is full/);
  });

  it("when a VM cannot start because its network is full, the hook's error says when a cool-down ends", () => {
    assert.match(textOf({ network: 'net-1', vrf: 'default', retry_after: 40 }), /cool-down in 40 seconds/);
  });
});

describe('any refusal', () => {
  const errors = [
    new Error('dnsmasq is not running'),
    ...(['mac_taken', 'host_mismatch', 'agents_pending', 'forbidden'] as const).map(
      (code) => new ApiError({ error: 'No', code, status: 409, request_id: 'r1', details: { host: 'hv2' } }),
    ),
  ];

  it('the error for every refused VM start ends with the risk of starting anyway, and the command that forces the start', () => {
    for (const error of errors) {
      assert.match(
        refusalOf(error, { vm: '100', remove: 'destroy' }).message,
        /\. If the VM starts anyway, [^.]+\. To accept that, run: ippool force 100$/,
      );
    }
  });

  it("the hook's error for a refused migration does not suggest ippool force", () => {
    for (const error of errors) {
      assert.doesNotMatch(refusalOf(error, { vm: undefined, remove: 'destroy' }).message, /force/);
    }
  });
});
