import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseDomainList, parseSnapshots } from '../../../../../src/features/hypervisors/agent/libvirt/domains.ts';
import { parseEvent } from '../../../../../src/features/hypervisors/agent/libvirt/events.ts';
import { uuidOf } from './xml.ts';

describe('the output of virsh', () => {
  it('the parser for virsh list accepts domain names that are numbers or contain whitespace', () => {
    assert.deepEqual(
      [...parseDomainList(`${uuidOf(1)} 7 web 1\n${uuidOf(2)} -1 4711\n${uuidOf(3)} - \r\n`)],
      [
        [uuidOf(1), { name: 'web 1', isActive: true }],
        [uuidOf(2), { name: '4711', isActive: false }],
        [uuidOf(3), { name: '\r', isActive: false }],
      ],
    );
  });

  it('the virsh parser fails on an unexpected line instead of returning an empty list of VMs', () => {
    assert.equal(parseDomainList('\n').size, 0);
    assert.throws(() => parseDomainList(`${uuidOf(1)}\n`), /unexpected line/);
  });

  it('the parser for virsh snapshot-list handles time zone offsets, and treats an unrecognized line as a snapshot', () => {
    const output =
      ' before upgrade   2026-01-02 03:04:05 +0000   running\n b   2026-01-02 04:04:05 +0100   paused\n odd\n';
    const created = String(Date.UTC(2026, 0, 2, 3, 4, 5));
    assert.deepEqual(parseSnapshots(output), [
      { name: 'before upgrade', created },
      { name: 'b', created },
      { name: 'odd', created: '' },
    ]);
  });

  it('the virsh parser reads lifecycle and device events', () => {
    for (const [line, event] of [
      [
        "event 'lifecycle' for domain 'a': Defined': Undefined Removed",
        { name: "a': Defined", kind: 'Undefined', detail: 'Removed' },
      ],
      ["event 'lifecycle' for domain web: Defined Added", { name: 'web', kind: 'Defined', detail: 'Added' }],
      ["event 'lifecycle' for domain 'web': Stopped Migrated", { name: 'web', kind: 'Stopped', detail: 'Migrated' }],
      ["event 'device-added' for domain 'web': net1", { name: 'web', kind: 'device-added', detail: '' }],
      ["event 'rtc-change' for domain 'web': 0", undefined],
    ] as const) {
      assert.deepEqual(parseEvent(line), event);
    }
  });
});
