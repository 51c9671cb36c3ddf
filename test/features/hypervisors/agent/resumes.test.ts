import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { newRecord, type VmRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import { refuseUnknownMemory } from '../../../../src/features/hypervisors/agent/resumes.ts';

describe('a guest that was saved to a file before the agent had inspected it', () => {
  const mac = '52:54:00:00:00:01';
  const place = { vrf: 'default', ip: '10.9.0.2' };
  const hold = { id: 'res-1', ...place };

  function resume({ hasKeptAll = true, held = [hold] } = {}): Promise<void> {
    const empty = newRecord('vm1');
    const view = { ...empty.view, held };
    const record: VmRecord = { ...empty, state: 'stopped', view, unchecked: [{ ...place, mac }] };
    const hasKeptAllAddresses = () => Promise.resolve(hasKeptAll);
    return refuseUnknownMemory(record, { macs: [mac], isFromFile: true, hasKeptAllAddresses });
  }

  it("a guest that was saved to a file without the agent's knowledge may resume if none of the VM's addresses was ever released", async () => {
    await assert.doesNotReject(resume());
  });

  it("a guest that was saved to a file without the agent's knowledge cannot resume if one of the VM's addresses has been released", async () => {
    await assert.rejects(resume({ hasKeptAll: false }), { code: 'address_mismatch' });
  });

  it("a guest that was saved to a file without the agent's knowledge cannot resume if a former address of the VM is about to be freed", async () => {
    const held = [hold, { ...hold, id: 'res-2', ip: '10.9.0.3' }];
    await assert.rejects(resume({ held }), { code: 'address_mismatch' });
  });
});
