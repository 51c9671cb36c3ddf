import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PortFilter } from '../../../../../src/features/hypervisors/agent/filter/filter.ts';
import { isWrong, rulesOf, zoneOf } from '../../../../../src/features/hypervisors/agent/filter/rules.ts';
import { newRecord } from '../../../../../src/features/hypervisors/agent/record.ts';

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

it('the port filter does not cut off the guest of a deleted VM that the agent believes to be stopped', async () => {
  const mac = '52:54:00:00:00:01';
  const binding = { dnsmasq: '/dnsmasq/lan', filter: 'enforce' };
  const segment = { vrf: 'default', binding, networks: [], includes: () => true };
  const filter = new PortFilter({ readPorts: async () => [], write: async () => undefined }, [segment], console);
  const deleted = { ...newRecord('web'), state: 'stopped', unchecked: [{ vrf: 'default', ip: '10.9.0.2', mac }] };
  await filter.open([{ ...deleted, dhcp: deleted.unchecked, view: { ...deleted.view, filter: { addresses: [] } } }]);
  await filter.setPorts(new Map([['web', [{ name: 'vnet1', mac, binding }]]]));
  await filter.setRecord(deleted);
  assert.equal(isWrong(filter.rules, { port: 'vnet1', kind: 'mac', mac }), false);
});
