import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Clock } from '../../../../src/core/engine/time/clock.ts';

function start(wall = 1_000_000) {
  const time = { wall, elapsed: 50 };
  const clock = new Clock(
    () => time.wall,
    () => time.elapsed,
  );
  /** Advances both clocks. */
  const pass = (ms: number) => {
    time.wall += ms;
    time.elapsed += ms;
  };
  return { clock, time, pass };
}

describe('clock.now', () => {
  it('clock.now returns the wall clock, in whole milliseconds', () => {
    const { clock, pass } = start(1_000_000.9);
    assert.equal(clock.now(), 1_000_000);
    pass(1500.3);
    assert.equal(clock.now(), 1_001_501);
  });

  it("the service's clock does not run ahead if the process pauses between reading the wall clock and the monotonic clock", () => {
    let time = 0;
    const pauses = [0, 0, 50]; // of a busy machine, before a reading
    const read = () => (time += pauses.shift() ?? 0);
    const clock = new Clock(() => 2e12 + read(), read);
    for (let n = 0; n < 3; n++) assert.ok(clock.now() <= 2e12 + time, `${clock.now() - 2e12} after ${time} ms`);
  });

  it('clock.now follows a forward step of the wall clock at once', () => {
    const { clock, time } = start();
    clock.now();
    time.wall += 3_600_000;
    assert.equal(clock.now(), 4_600_000);
  });

  it('clock.now uses the monotonic clock after the wall clock steps back, and never decreases', () => {
    const { clock, time, pass } = start();
    pass(10_000);
    assert.equal(clock.now(), 1_010_000);
    time.wall -= 3_600_000;
    assert.equal(clock.now(), 1_010_000);
    pass(2_000);
    assert.equal(clock.now(), 1_012_000);
    pass(3_500_000);
    assert.equal(clock.now(), 4_512_000);
  });

  it("after the system clock is set back, the service's clock follows the system clock again once the system clock has caught up", () => {
    const { clock, time } = start();
    clock.now();
    time.wall -= 5_000;
    time.elapsed += 1_000;
    assert.equal(clock.now(), 1_001_000);
    time.wall = 1_009_000;
    time.elapsed += 3_000;
    assert.equal(clock.now(), 1_009_000);
  });

  it("after the system clock is set back, the service's clock advances without accumulating rounding errors over 10,000 reads", () => {
    const { clock, time } = start();
    clock.now();
    time.wall -= 60_000;
    for (let i = 0; i < 10_000; i++) {
      time.elapsed += 1.9;
      clock.now();
    }
    assert.ok(Math.abs(clock.now() - 1_019_000) <= 2, String(clock.now()));
  });

  it("the service's clock does not go back even if both the system clock and the monotonic clock do", () => {
    const { clock, time } = start();
    const before = clock.now();
    time.wall -= 1000;
    time.elapsed -= 1000;
    assert.equal(clock.now(), before);
  });
});

describe('clock.notBefore', () => {
  it("if the system clock is behind at startup, the service's clock counts on from a given lower bound (clock.notBefore)", () => {
    const { clock, pass } = start(1_000_000);
    clock.notBefore(9_000_000);
    assert.equal(clock.now(), 9_000_000);
    pass(700);
    assert.equal(clock.now(), 9_000_700);
  });

  it("setting a minimum time for the service's clock has no effect if the clock is already past that time", () => {
    const { clock, time, pass } = start();
    pass(5_000);
    clock.now();
    time.wall -= 60_000; // would reveal a wrong time
    clock.notBefore(1_000_000);
    assert.equal(clock.now(), 1_005_000);
  });
});

describe('clock.ahead', () => {
  it("the service's clock reports no lead over the system clock (clock.ahead) while the system clock only moves forward", () => {
    const { clock, time, pass } = start(1_000_000.9);
    assert.equal(clock.ahead(), 0);
    pass(1500.3);
    time.wall += 3_600_000;
    assert.equal(clock.ahead(), 0);
  });

  it("clock.ahead reports how far the service's clock is ahead of the system clock, and 0 once the system clock catches up", () => {
    const { clock, time, pass } = start(1_000_000);
    clock.notBefore(9_000_000);
    assert.equal(clock.ahead(), 8_000_000);
    pass(2000);
    assert.equal(clock.ahead(), 8_000_000, 'both go on');
    time.wall += 5_000_000;
    assert.equal(clock.ahead(), 3_000_000);
    time.wall += 5_000_000;
    assert.equal(clock.ahead(), 0);
  });
});

describe('clock.jump', () => {
  const YEAR = 365 * 24 * 3_600_000;
  const RIGHT = 56 * YEAR; // 2025

  it("when the system clock jumps from 1970 to the real date, the service's clock reports the jump, and adopts it only when follow() is called", () => {
    const { clock, time, pass } = start(1_000_000);
    clock.now();
    pass(5_000);
    assert.equal(clock.jump, undefined);
    time.wall = RIGHT;
    assert.equal(clock.now(), 1_005_000);
    assert.deepEqual(clock.jump, { from: 0, to: RIGHT });
    clock.follow();
    assert.deepEqual([clock.jump, clock.now()], [undefined, RIGHT]);
  });

  it("when the system clock is corrected from 1970, the service's clock reports a jump from the newest stored record's time, not from 1970", () => {
    const { clock, time } = start(1_000_000);
    clock.now();
    clock.notBefore(RIGHT);
    time.wall = RIGHT + YEAR;
    assert.deepEqual(clock.jump, { from: RIGHT, to: RIGHT + YEAR });
  });

  it("the service's clock reports no jump if the system clock is corrected to a time before the newest stored record", () => {
    const { clock, time } = start(1_000_000);
    clock.notBefore(RIGHT);
    clock.now();
    time.wall = RIGHT - 5_000;
    assert.equal(clock.jump, undefined);
    time.wall = RIGHT + YEAR; // a step, as any later one
    assert.equal(clock.now(), RIGHT + YEAR);
  });
});

describe('clock.restart', () => {
  const today = Date.UTC(2026, 6, 1);
  for (const [what, early] of [
    ['unset', 1000],
    ['a day ahead', today + 86_400_000],
  ] as const) {
    it(`the clock forgets that the wall clock was ${what} while the store was loading`, () => {
      const { clock, time } = start(early);
      clock.now();
      time.wall = today;
      clock.restart(today - 60_000);
      assert.deepEqual([clock.now(), clock.jump], [today, undefined]);
    });
  }
});
