import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withMemory } from '../../../../src/features/hypervisors/agent/memory.ts';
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

  it("if a running guest's previous address may be on a NIC that the agent does not serve, DHCP renewals do not free that address", () => {
    const renewals = new Renewals();
    const record = recordOf(OLD, { vrf: 'default', ip: '10.0.0.3' });
    renewals.givenUp(record, leases('1', '1'), true);
    assert.deepEqual(renewals.givenUp(record, leases('2', '2'), true), [OLD]);
  });

  it("if the agent cannot tell which NIC had a guest's old address, it frees the address only after every NIC has renewed its DHCP lease", () => {
    const renewals = new Renewals();
    const record = recordOf({ ...OLD, mac: undefined });
    const counts = [leases('1', '1'), leases('2', '1'), leases('2', '2')].map(
      (each) => renewals.givenUp(record, each).length,
    );
    assert.deepEqual(counts, [0, 0, 1]);
  });

  it("if a NIC's address is replaced by two new addresses, a DHCP renewal of either new address frees the replaced address", () => {
    const renewals = new Renewals();
    const record = recordOf(OLD);
    const twice = { ...record, dhcp: record.dhcp.map((entry) => ({ ...entry, mac: 'a' })) };
    assert.deepEqual(renewals.givenUp(twice, leases('1')), []);
    assert.deepEqual(renewals.givenUp(twice, leases('2')), [OLD]);
  });

  it("a renewal frees a NIC's released first address, but not its second one, which the guest has configured itself", () => {
    const dhcp = ['10.0.1.0', '10.0.1.1'].map((ip) => ({ vrf: 'default', ip, mac: 'a', guarded: true }));
    const before = { ...recordOf(), dhcp };
    const freedIfKeeping = (kept: object) => {
      const renewals = new Renewals();
      const record = withMemory(before, { ...before, dhcp: [kept] }, true);
      renewals.givenUp(record, leases('1', '1'));
      return renewals.givenUp(record, leases('2', '2')).map(({ ip }) => ip);
    };
    assert.deepEqual(dhcp.map(freedIfKeeping), [[], ['10.0.1.0']]);
  });

  it('the agent reads lease expiry times from the lease files of both dnsmasq and libvirt', () => {
    const json = '[{"ip-address":"10.0.1.0","mac-address":"52:54:00:00:00:01","expiry-time":17}]';
    for (const text of [json, '17 52:54:00:00:00:01 10.0.1.0 * *\nduid 00:01\n18 52:54:00:00:00:02 10.0.1.1']) {
      assert.deepEqual([...parseExpiries(text)], [['10.0.1.0', '17']]);
    }
  });
});
