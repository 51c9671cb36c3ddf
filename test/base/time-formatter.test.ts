import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TimeFormatter } from '../../src/base/time-formatter.ts';

describe('TimeFormatter', () => {
  it("the API's caching timestamp formatter gives the same text as Date.toISOString for consecutive timestamps in any order", () => {
    const formatter = new TimeFormatter();
    // They include the time before 1970 and the years with more than four digits.
    for (const second of [0, 1_767_225_600_000, 253_402_300_800_000]) {
      for (const offset of [0, 7, 7, 42, 999, 1000, 999.9, 0.5, -0.5, -1, -1000, -1001]) {
        assert.equal(formatter.format(second + offset), new Date(second + offset).toISOString());
      }
    }
  });

  it("the API's timestamp formatter throws for an invalid time, and formats the next valid time correctly", () => {
    const formatter = new TimeFormatter();
    for (const at of [Number.NaN, 9e15, 9e15]) assert.throws(() => formatter.format(at), RangeError);
    assert.equal(formatter.format(1), '1970-01-01T00:00:00.001Z');
  });
});
