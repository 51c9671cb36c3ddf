import assert from 'node:assert/strict';
import { it } from 'node:test';
import { rulesOf, zoneOf } from '../../../src/agent/filter/rules.ts';
import { newRecord } from '../../../src/agent/record.ts';

it("the port filter lets a force-started guest use another VM's MAC only while that VM is stopped", () => {
  const port = { name: 'vnet1', vmId: 'copy', mac: '52:54:00:00:00:01', zone: 'lan' };
  const segment = { vrf: 'default', binding: { filter: 'enforce' }, networks: [], includes: () => true };
  const passes = (state: string, isForced?: true) => {
    const { view, ...empty } = newRecord('original');
    const dhcp = [{ vrf: 'default', ip: '10.9.0.2', mac: port.mac }];
    const original = { ...empty, state, dhcp, view: { ...view, filter: { addresses: [] } } };
    const copy = { ...newRecord('copy'), state: 'running', isForced };
    return rulesOf(port, zoneOf('lan', segment, [original, copy]), copy) === undefined;
  };
  assert.deepEqual([passes('stopped', true), passes('running', true), passes('stopped')], [true, false, false]);
});
