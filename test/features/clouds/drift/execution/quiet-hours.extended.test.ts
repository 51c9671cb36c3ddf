import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkQuietHours, isQuiet } from '../../../../../src/features/clouds/drift/execution/quiet-hours.ts';

/** How many minutes are quiet in Berlin, in the 24 hours from a time. */
function quietMinutes(from: string, to: string, start: string): number {
  const times = Array.from({ length: 48 }, (_, step) => Date.parse(start) + step * 1_800_000);
  return 30 * times.filter((at) => isQuiet({ from, to, time_zone: 'Europe/Berlin' }, at)).length;
}

describe('quiet hours', () => {
  it('quiet hours, in which no cloud change starts, can span midnight, and include their start time but not their end time', () => {
    const hours = { from: '22:00', to: '06:00', time_zone: 'Asia/Kolkata' };
    const times = ['21:59:59', '22:00:00', '00:00:00', '05:59:59', '06:00:00'];
    assert.deepEqual(
      times.map((time) => isQuiet(hours, Date.parse(`2026-01-02T${time}+05:30`))),
      [false, true, true, true, false],
    );
  });

  it('quiet hours, in which no cloud change starts, follow local time across daylight saving changes', () => {
    const days = ['2026-03-21T12:00Z', '2026-03-28T12:00Z', '2026-10-24T12:00Z'];
    assert.deepEqual(
      days.map((day) => quietMinutes('22:00', '06:00', day)),
      [480, 420, 540],
    );
    assert.deepEqual(
      days.map((day) => quietMinutes('02:00', '03:00', day)),
      [60, 0, 120],
    );
  });

  it('quiet hours, in which no cloud change starts, can be neither empty nor the whole day', () => {
    assert.throws(() => checkQuietHours({ from: '08:00', to: '08:00', time_zone: 'UTC' }), {
      details: { field: 'quiet_hours.to' },
    });
  });
});
