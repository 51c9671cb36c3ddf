import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { KnownVm } from '../../../../../src/features/hypervisors/agent/agent.ts';
import { MissingDomains } from '../../../../../src/features/hypervisors/agent/libvirt/missing.ts';

const vmOf = (id: string, ...images: object[]) => ({ id, images, needsCheck: false, vm: {} }) as unknown as KnownVm;

describe('a missing domain', () => {
  it('the agent releases a VM that has been missing from libvirt for ten minutes, unless it has saved state or most VMs are missing', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const missing = new MissingDomains('boot');
    const plain = vmOf('plain');
    const saved = vmOf('saved', { kind: 'file' });
    const flaky = vmOf('flaky');
    missing.judge([plain, saved, flaky], 6);
    t.mock.timers.tick(599_000);
    assert.deepEqual(missing.judge([plain, saved], 6).due, []);
    t.mock.timers.tick(1000);
    const { due, kept } = missing.judge([plain, saved, flaky], 6);
    assert.deepEqual(due, ['plain']);
    assert.match(kept.map(({ remedy }) => remedy).join('\n'), /ippool forget saved\n.*ippool forget flaky$/);
    assert.deepEqual(missing.judge([plain, saved, flaky], 5).due, []);
  });

  it('if the libvirt domain that is linked to a user-created VM disappears, the agent suggests running ippool forget', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const linked = { ...vmOf('uuid'), vm: { linked_uuid: 'uuid' } } as KnownVm;
    assert.match(new MissingDomains('boot').judge([linked], 6).kept[0]!.remedy, /ippool forget uuid$/);
  });

  it('the agent releases a VM that was deleted in ippool ten minutes after its libvirt domain vanishes, even if all domains have vanished', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const missing = new MissingDomains('boot');
    const all = [vmOf('plain'), vmOf('saved', { kind: 'saved' })].map((vm) => ({ ...vm, isReleased: true }));
    assert.deepEqual(missing.judge(all, 2).due, []);
    t.mock.timers.tick(600_000);
    assert.deepEqual(missing.judge(all, 2).due, ['plain']);
  });
});
