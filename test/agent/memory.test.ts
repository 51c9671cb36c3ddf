import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withMemory } from '../../src/agent/memory.ts';
import { newRecord } from '../../src/agent/record.ts';

const entry = (ip: string, mac: string) => ({ vrf: 'default', ip, mac, guarded: true });

it('if an address moves from NIC B to NIC A and A is then unplugged, the agent remembers that the guest may still use the address on B', () => {
  const booted = { ...newRecord('vm1'), state: 'running', dhcp: [entry('10.9.0.2', 'a'), entry('10.9.0.3', 'b')] };
  const moved = withMemory(booted, { ...booted, dhcp: [entry('10.9.0.3', 'a'), entry('10.9.0.4', 'b')] }, true);
  const unplugged = withMemory(moved, { ...moved, dhcp: [entry('10.9.0.4', 'b')], news: { removedMacs: ['a'] } }, true);
  assert.deepEqual(unplugged.retired, [{ vrf: 'default', ip: '10.9.0.3', mac: 'b' }]);
});

it("the agent remembers that a guest may still use a NIC's old address if the NIC is unplugged and plugged in again at once", () => {
  const booted = { ...newRecord('vm1'), state: 'running', dhcp: [entry('10.9.0.2', 'a')] };
  const unplugged = withMemory(booted, { ...booted, dhcp: [], news: { removedMacs: ['a'] } }, true);
  const returned = withMemory(unplugged, { ...unplugged, dhcp: [entry('10.9.0.3', 'a')], news: {} }, true);
  assert.deepEqual(returned.retired, [{ vrf: 'default', ip: '10.9.0.2', mac: 'a' }]);
});

describe('an unknown hold after a restore', () => {
  it('an agent assumes that a running guest may use a held address missing from its cache only while its host recovers from a restore', () => {
    const running = { ...newRecord('vm'), state: 'running' as const };
    const awaited = { ...running, view: { ...running.view, awaited: 'this_host' as const } };
    const held = { ...awaited, view: { ...awaited.view, held: [{ id: 'res', vrf: 'default', ip: '10.0.0.3' }] } };
    assert.deepEqual(withMemory(running, held, true).retired, []);
    assert.deepEqual(withMemory(awaited, held, true).retired, [{ vrf: 'default', ip: '10.0.0.3' }]);
  });
});
