import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withMemory } from '../../../../src/features/hypervisors/agent/memory.ts';
import { newRecord } from '../../../../src/features/hypervisors/agent/record.ts';

const entry = (ip: string, mac: string) => ({ vrf: 'default', ip, mac, guarded: true });

it("the agent remembers that a running guest may still use a NIC's previous address, even if that address moved to a NIC that was then unplugged", () => {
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
  it("if a VM's address is put on hold while the host recovers from a restore, the agent assumes that the running guest may be using it", () => {
    const running = { ...newRecord('vm'), state: 'running' as const };
    const awaited = { ...running, view: { ...running.view, awaited: 'this_host' as const } };
    const held = { ...awaited, view: { ...awaited.view, held: [{ id: 'res', vrf: 'default', ip: '10.0.0.3' }] } };
    assert.deepEqual(withMemory(running, held, true).retired, []);
    assert.deepEqual(withMemory(awaited, held, true).retired, [{ vrf: 'default', ip: '10.0.0.3' }]);
  });
});
