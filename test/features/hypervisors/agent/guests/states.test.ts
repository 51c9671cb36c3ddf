import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BOOT_MS, GuestStates } from '../../../../../src/features/hypervisors/agent/guests/states.ts';
import { addressKeyOf, newRecord } from '../../../../../src/features/hypervisors/agent/record.ts';

const entry = { vrf: 'default', ip: '10.9.0.2', mac: '52:54:00:00:00:01' };
const record = { ...newRecord('vm1'), state: 'running', dhcp: [entry] };

function watch() {
  const states = new GuestStates();
  const read = (expiry?: string, now = BOOT_MS) => {
    const [{ guest, lease }] = states.read([record], new Map(expiry ? [[addressKeyOf(entry), expiry]] : []), now);
    return lease ?? guest;
  };
  return { states, read };
}

describe('the state of a guest', () => {
  it('the agent reports that a guest has lost its DHCP lease only if the lease is missing in two consecutive checks', () => {
    const { states, read } = watch();
    states.started(record, false, 0);
    assert.deepEqual([read(undefined, 1), read()], ['booting', 'never']);
    assert.deepEqual([read('100'), read('200'), read(), read()], ['current', 'current', 'current', 'none']);
  });

  it("the agent does not count a DHCP lease from before a guest's start as that guest's current lease", () => {
    const { states, read } = watch();
    read('100');
    states.started(record, false, 0);
    assert.deepEqual([read('100'), read('200')], ['earlier', 'current']);
  });

  it("the agent stops waiting for a running guest's first DHCP lease when the time allowed for booting has passed", () => {
    const { states, read } = watch();
    const expects = (now: number, expiry?: string) => {
      read(expiry, now);
      return states.expectsLease;
    };
    assert.deepEqual([expects(0), expects(BOOT_MS - 1), expects(BOOT_MS)], [true, true, false]);
    states.read([{ ...record, state: 'stopped' }], new Map(), BOOT_MS);
    assert.deepEqual([expects(BOOT_MS), expects(BOOT_MS, '100')], [true, false]);
  });

  it("the agent reports a guest's lease from another DHCP server only if it is the guest's latest lease since it started", () => {
    const states = new GuestStates();
    states.started(record, false, 100);
    const router = { server: '10.9.0.1', ip: '10.9.0.6', isOwn: false, at: 200 };
    const own = { server: '10.9.0.5', ip: entry.ip, isOwn: true, at: 200 };
    const leaseAfter = (...latestFirst: object[]) =>
      states.read([record], new Map(), 300, () => latestFirst)[0].other_lease?.ip;
    assert.deepEqual([leaseAfter(router, own), leaseAfter(own, router)], [router.ip, undefined]);
    assert.equal(leaseAfter({ ...router, at: 99 }), undefined);
    // This host serves the same MAC on another bridge.
    assert.deepEqual(
      [leaseAfter({ ...own, ip: '10.8.0.2' }), leaseAfter({ ...own, ip: '10.8.0.2' }, router)],
      [undefined, router.ip],
    );
  });

  it('when a saved guest resumes, the agent treats the DHCP lease from before the save as still valid', () => {
    const { states, read } = watch();
    read('100');
    states.started(record, true, 0);
    states.started(record, false, 0);
    assert.equal(read('100'), 'current');
  });
});
