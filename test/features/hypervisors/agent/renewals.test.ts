import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  withImages,
  withMemory,
  withResumedImage,
  withRun,
  withSavedImage,
} from '../../../../src/features/hypervisors/agent/memory.ts';
import { newRecord, type VmRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import { Renewals } from '../../../../src/features/hypervisors/agent/renewals.ts';
import { parseExpiries } from '../../../../src/features/hypervisors/dnsmasq/leases.ts';

const OLD = { vrf: 'default', ip: '10.0.0.2', mac: 'a' };
const recordOf = (...retired: object[]) =>
  ({
    ...newRecord('vm'),
    state: 'running',
    retired,
    dhcp: ['a', 'b'].map((mac, index) => ({ vrf: 'default', ip: `10.0.1.${index}`, mac })),
  }) as VmRecord;
const leases = (...expiries: string[]) => new Map(expiries.map((expiry, index) => [`default 10.0.1.${index}`, expiry]));

describe('a retired address', () => {
  it("after a running VM's address changes, the old address is freed only when the agent sees the NIC renew its DHCP lease", () => {
    const renewals = new Renewals();
    const record = recordOf(OLD);
    for (const each of [leases(), leases('1', '1'), leases(), leases('1', '2')]) {
      assert.deepEqual(renewals.givenUp(record, each), []);
    }
    assert.deepEqual(renewals.givenUp(recordOf(OLD), leases('2')), [], 'after a revert');
    assert.deepEqual(renewals.givenUp(record, leases('2')), [OLD]);
  });

  it('a renewal counts only once, so an address that stays retired needs another', () => {
    const renewals = new Renewals();
    const record = recordOf(OLD);
    renewals.givenUp(record, leases('1'));
    assert.deepEqual(renewals.givenUp(record, leases('2')), [OLD]);
    assert.deepEqual(renewals.givenUp(record, leases('2')), []);
    assert.deepEqual(renewals.givenUp(record, leases('3')), [OLD]);
  });

  it('no renewal frees an address that this host has never served, because the guest may have configured it itself', () => {
    const renewals = new Renewals();
    const record = recordOf(OLD, { vrf: 'default', ip: '10.0.0.3' });
    renewals.givenUp(record, leases('1', '1'));
    assert.deepEqual(renewals.givenUp(record, leases('2', '2')), [OLD]);
  });

  it("if a NIC's address is replaced by two new addresses, a DHCP renewal of either new address frees the replaced address", () => {
    const renewals = new Renewals();
    const record = recordOf(OLD);
    const twice = { ...record, dhcp: record.dhcp.map((entry) => ({ ...entry, mac: 'a' })) };
    assert.deepEqual(renewals.givenUp(twice, leases('1')), []);
    assert.deepEqual(renewals.givenUp(twice, leases('2')), [OLD]);
  });

  it('the agent reads lease expiry times from the lease files of both dnsmasq and libvirt', () => {
    const json = '[{"ip-address":"10.0.1.0","mac-address":"52:54:00:00:00:01","expiry-time":17}]';
    for (const text of [json, '17 52:54:00:00:00:01 10.0.1.0 * *\nduid 00:01\n18 52:54:00:00:00:02 10.0.1.1']) {
      assert.deepEqual([...parseExpiries(text)], [['10.0.1.0', '17']]);
    }
  });
});

describe('a NIC with addresses in two networks', () => {
  const [first, second, third] = [0, 1, 2].map((index) => ({
    vrf: 'default',
    ip: `10.0.1.${index}`,
    network: `10.0.1.${index}/32`,
    mac: 'a',
    guarded: true,
  }));
  type Step = (record: VmRecord) => VmRecord;
  const serve =
    (...dhcp: object[]) =>
    (record: VmRecord) =>
      ({ ...record, dhcp }) as VmRecord;
  const stop: Step = (record) => ({ ...record, state: 'stopped' });
  const start: Step = (record) => ({ ...record, state: 'running' });
  const list =
    (...names: VmRecord['images']) =>
    (record: VmRecord) =>
      withImages(record, names, record.unchecked);
  const snapshot = list({ kind: 'snapshot', name: 's1', addresses: [] });

  const CASES: Record<string, Step[]> = {
    'while the guest runs': [serve(first)],
    'while the guest is saved': [stop, withSavedImage, serve(first), start],
    'while the guest is in a file that the agent does not know': [stop, list(), serve(first), withResumedImage, start],
    'before the guest is saved': [serve(first), stop, withSavedImage, start],
    'before a revert to a snapshot': [snapshot, stop, snapshot, serve(first), start],
    'after DHCP has served it': [serve(second), serve(third)],
    'although it is the older one, and the guest leases the newer one': [serve(second, first), serve(first)],
  };

  for (const [when, steps] of Object.entries(CASES)) {
    it(`no renewal frees a second address that is released ${when}`, () => {
      const record = [withRun, ...steps].reduce(
        (before, step) => withMemory(before, step(before), true),
        serve(first, second)(recordOf()),
      );
      const renewals = new Renewals();
      renewals.givenUp(record, leases('1', '1', '1'));

      const isSecond = ({ ip }: { ip: string }) => ip === second.ip;
      assert.ok(record.retired.some(isSecond));
      assert.deepEqual(renewals.givenUp(record, leases('2', '2', '2')).filter(isSecond), []);
    });
  }
});
