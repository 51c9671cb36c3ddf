import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { forecast, MIN_DAYS } from '../../../../src/features/ipam/plan/forecast.ts';
import { backtest, generatedCases, recordedCases } from './backtest.ts';

describe('forecast', () => {
  for (const [name, casesOf, most] of [
    ['generated', generatedCases, 0.5],
    ['recorded', recordedCases, 0.8],
  ] as const) {
    it(`on ${name} usage data, the forecast beats assuming zero or 10 % monthly growth, and its 90 % interval holds about 90 % of the outcomes`, (t) => {
      for (const days of [30, 90]) {
        const result = backtest(casesOf(days), days);
        t.diagnostic(`${days} days: ${textOf(result)}`);
        assert.ok(result.ours < most * Math.min(result.dotmac, result.same), textOf(result));
        assert.ok(result.within > 85 && result.within < 98, textOf(result));
      }
    });
  }

  it('the usage forecast gives the earliest, expected, and latest day on which a network will reach a given number of allocations', () => {
    const line = forecast(Array.from({ length: 60 }, (_, day) => 100 + 2 * day));
    assert.equal(line?.growth, 2);
    assert.deepEqual(line.at(0), { allocated: 218, low: line.at(0).low, high: line.at(0).high });
    assert.equal(line.reaches(300).expected, 41);
    assert.ok(line.reaches(300).earliest <= 41 && line.reaches(300).latest >= 41);
    assert.equal(line.reaches(218).expected, 0);
    const flat = forecast(Array.from({ length: 60 }, () => 10));
    assert.deepEqual(flat?.reaches(11), { earliest: Infinity, expected: Infinity, latest: Infinity });
  });

  it("if a network's usage has just jumped to 250 allocations, the forecast says that 250 is reached in 0 days", () => {
    const jumped = forecast([...Array.from({ length: 60 }, () => 10), 250, 250]);
    assert.deepEqual(jumped?.reaches(250), { earliest: 0, expected: 0, latest: 0 });
  });

  for (const [name, jump] of Object.entries({ 'an import': 200, 'a cleanup': -200 })) {
    it(`the usage forecast does not mistake ${name} for a trend, on whichever day it happened`, () => {
      for (const days of [MIN_DAYS, 21, 30, 60]) {
        for (let jumpDay = 1; jumpDay < days; jumpDay++) {
          const levels = Array.from({ length: days }, (_, day) => 300 + day + (day >= jumpDay ? jump : 0));
          const today = 300 + days - 1 + jump;
          const found = forecast(levels);
          const actual = [found?.at(0).allocated, found?.at(30).allocated, found?.reaches(today + 10).expected];
          assert.deepEqual(actual, [today, today + 30, 10], `day ${jumpDay} of ${days}`);
        }
      }
    });
  }

  it('the usage forecast treats a weekly batch of new allocations as steady growth', () => {
    const levels = Array.from({ length: 60 }, (_, day) => 70 * Math.floor(day / 7));
    assert.equal(forecast(levels)?.growth, 10);
  });

  it('no usage forecast is made for a network with less than two weeks of history', () => {
    const levels = Array.from({ length: MIN_DAYS }, (_, day) => day);
    assert.equal(forecast(levels.slice(1)), undefined);
    assert.ok(forecast(levels));
  });
});

function textOf({ ours, dotmac: other, line, same, within }: ReturnType<typeof backtest>): string {
  const percent = (value: number) => `${value.toFixed(1)} %`;
  return `mean error ${percent(ours)}, DotMac ${percent(other)}, least squares ${percent(line)}, no change ${percent(same)}; in the interval ${percent(within)}`;
}
