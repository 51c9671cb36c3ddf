/** The predicted number of allocated addresses, with a prediction interval of about 90 %. */
export interface Expected {
  readonly allocated: number;
  readonly low: number;
  readonly high: number;
}

/** The number of days until usage reaches a level. A value is Infinity if that takes more than {@link HORIZON_DAYS}. */
export interface Reached {
  readonly earliest: number;
  readonly expected: number;
  readonly latest: number;
}

/** The predicted usage of a network. */
export interface Forecast {
  /** The trend, in addresses per day. */
  readonly growth: number;
  /** Predicts the usage on a future day. @param days the number of days from now, at least 0 */
  at(days: number): Expected;
  /** Predicts when the usage will reach a level. @param level a number of allocated addresses */
  reaches(level: number): Reached;
}

/** At least two weeks of data are needed to tell a trend from the variation within a week. */
export const MIN_DAYS = 14;
/** A forecast that looks further ahead than this is useless. */
export const HORIZON_DAYS = 730;

const WEEK = 7;
/** The candidate lengths, in weeks, of the period from which the trend is computed. {@link bestWindow} chooses among them. */
const WINDOWS = [4, 8, 16, 26] as const;
/** Each window is tested against past data: it predicts `AHEAD` weeks ahead, from up to `TRIALS` starting points. */
const AHEAD = 4;
const TRIALS = 6;
/** 90 % of a normal distribution lie within this many standard deviations. */
const WIDTH = 1.645;

/** One day's change is a jump if it is this many times as large as that of any other day, and at least this many addresses. */
const JUMP = { ratio: 5, addresses: 10 } as const;

/**
 * Predicts usage by extending the trend of recent weeks from today's level. The trend is the median of the slopes between all pairs of
 * weeks (Theil and Sen), so a few unusual weeks hardly affect it: https://doi.org/10.1080/01621459.1968.10480934
 *
 * The interval is that of a random walk with drift, whose errors add up with time (Hyndman and Athanasopoulos, Forecasting,
 * https://otexts.com/fpp3/prediction-intervals.html), and is widened by how much the trend itself has changed.
 *
 * @param levels the number of allocated addresses on each day, oldest first
 * @returns undefined if there are fewer than {@link MIN_DAYS} days of data
 */
export function forecast(levels: readonly number[]): Forecast | undefined {
  if (levels.length < MIN_DAYS) return undefined;

  const steady = withoutJump(levels);
  const weeks = weeksOf(steady);
  const window = bestWindow(weeks);
  const slope = slopeOf(weeks, window);
  const growth = slope / WEEK;
  const today = levels.at(-1) ?? 0;

  const drift = driftOf(weeks, slope);
  const daily = dailyDeviation(steady, weeks);
  // A jump is not a trend, but another jump may come, so it widens the interval.
  const walk = walkOf(weeksOf(levels), slope, daily);

  const allocatedAt = (days: number) => Math.max(0, today + growth * days);
  const at = (days: number): Expected => {
    const allocated = allocatedAt(days);
    const ahead = days / WEEK;
    // The daily noise counts twice: once for today's level, and once for the predicted day.
    const error = WIDTH * Math.hypot(daily, daily, walk * Math.sqrt(ahead), drift * ahead);
    return { allocated, low: Math.max(0, allocated - error), high: allocated + error };
  };

  const firstDay = (isReached: (day: number) => boolean): number => {
    for (let day = 0; day <= HORIZON_DAYS; day++) if (isReached(day)) return day;
    return Infinity;
  };
  const reaches = (level: number): Reached => {
    if (today >= level) return { earliest: 0, expected: 0, latest: 0 };
    // The bounds are lazy, because they take much longer to compute and the ranking of all networks does not need them.
    return {
      get earliest() {
        return firstDay((day) => at(day).high >= level);
      },
      expected: firstDay((day) => allocatedAt(day) >= level),
      get latest() {
        return firstDay((day) => at(day).low >= level);
      },
    };
  };

  return { growth, at, reaches };
}

/** Levels out a single jump, such as an import or a cleanup. In a history of a few weeks, even a median would take it for a trend. */
function withoutJump(levels: readonly number[]): readonly number[] {
  const changes = levels.slice(1).map((level, day) => level - (levels[day] ?? 0));
  const sizes = changes.map(Math.abs);
  const largest = Math.max(...sizes);
  if (largest < JUMP.addresses || sizes.filter((size) => size * JUMP.ratio > largest).length > 1) return levels;
  const dayBefore = sizes.indexOf(largest);
  const jump = (changes[dayBefore] ?? 0) - median(changes);
  return levels.map((level, day) => (day <= dayBefore ? level + jump : level));
}

/** The median of each whole week, counted back from the last day. */
function weeksOf(levels: readonly number[]): number[] {
  const weeks: number[] = [];
  for (let end = levels.length; end >= WEEK; end -= WEEK) weeks.unshift(median(levels.slice(end - WEEK, end)));
  return weeks;
}

/** Returns the window that would have predicted the recent weeks with the smallest mean error. */
function bestWindow(weeks: readonly number[]): number {
  let best = { window: weeks.length, error: Infinity };
  for (const window of WINDOWS) {
    let error = 0;
    let trials = 0;
    for (let back = AHEAD; back < AHEAD + TRIALS && weeks.length - back >= window; back++) {
      const known = weeks.slice(0, -back);
      const expected = (known.at(-1) ?? 0) + AHEAD * slopeOf(known, window);
      error += Math.abs((weeks[known.length - 1 + AHEAD] ?? 0) - expected);
      trials++;
    }
    if (trials > 0 && error / trials < best.error) best = { window, error: error / trials };
  }
  return best.window;
}

/** Returns the trend of the last `window` weeks, in addresses per week. */
function slopeOf(weeks: readonly number[], window: number): number {
  const recent = weeks.slice(-window);
  const slopes: number[] = [];
  recent.forEach((level, i) => recent.slice(i + 1).forEach((later, j) => slopes.push((later - level) / (j + 1))));
  return median(slopes);
}

/**
 * Estimates the uncertainty of the trend: the largest difference between `slope` and the trend of any window. If the data is too short for
 * two windows, the estimate is half of the slope.
 */
function driftOf(weeks: readonly number[], slope: number): number {
  const slopes = WINDOWS.filter((window) => window <= weeks.length).map((window) => slopeOf(weeks, window));
  return slopes.length < 2 ? Math.abs(slope) / 2 : Math.max(...slopes.map((other) => Math.abs(other - slope)));
}

/**
 * Estimates the standard deviation of the random walk: the lasting change from one week to the next, apart from the trend. Daily noise does
 * not accumulate, so its share is subtracted. It adds a variance of π/2 · daily² / 7 to each of the two weekly medians in a change.
 */
function walkOf(weeks: readonly number[], slope: number, daily: number): number {
  const errors = weeks.slice(1).map((level, index) => level - (weeks[index] ?? 0) - slope);
  return Math.sqrt(Math.max(0, rootMeanSquare(errors) ** 2 - (Math.PI * daily ** 2) / WEEK));
}

/** Returns the root mean square deviation of the daily levels from the median of their week. */
function dailyDeviation(levels: readonly number[], weeks: readonly number[]): number {
  const days = levels.slice(-weeks.length * WEEK);
  return rootMeanSquare(days.map((level, day) => level - (weeks[Math.floor(day / WEEK)] ?? 0)));
}

function rootMeanSquare(values: readonly number[]): number {
  return Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / values.length);
}

function median(values: readonly number[]): number {
  const sorted = Float64Array.from(values).sort();
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? 0) + (sorted[Math.ceil(middle)] ?? 0)) / 2;
}
