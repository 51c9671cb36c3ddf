import assert from 'node:assert/strict';
import { forecast } from '../../../../src/features/ipam/plan/forecast.ts';
import { seededRandom } from '../../../support/site.ts';
import { recordedLevels } from './recorded-series.ts';

type Random = () => number;
/** Makes the level of a network on each day. */
type Kind = (random: Random) => (day: number) => number;

const noise = (random: Random, size: number) => (random() - 0.5) * size;
/** Ways in which networks are used, with figures of their own for each network. */
const KINDS: Readonly<Record<string, Kind>> = {
  'random walk, up': (random) => {
    const growth = random() * 5;
    let level = 100 + 200 * random();
    return () => (level += growth + noise(random, 6));
  },
  'fewer on weekends': (random) => {
    const begin = 200 + 200 * random();
    const growth = random() * 3;
    return (day) => begin + growth * day - (day % 7 > 4 ? 30 : 0) + noise(random, 8);
  },
  'the same all the time': (random) => {
    const level = 50 + 200 * random();
    return () => level + noise(random, 10);
  },
  'slower and slower': (random) => (day) => 600 * (1 - Math.exp(-day / 150)) + noise(random, 8),
  'faster and faster': (random) => {
    const rate = 0.002 + random() * 0.004;
    return (day) => 100 * Math.exp(rate * day) + noise(random, 6);
  },
  'one import': (random) => {
    const at = 40 + random() * 50;
    const growth = random() * 2;
    return (day) => 100 + growth * day + (day > at ? 150 : 0) + noise(random, 6);
  },
  'fewer and fewer': (random) => {
    const growth = random() * 2;
    return (day) => 500 - growth * day + noise(random, 8);
  },
};
const KNOWN_DAYS = 120;
const NETWORKS = 60;

/** DotMac: 10 % a month, whatever happened. */
const dotmac = (now: number, days: number) => now * 1.1 ** (days / 30);

/** The usual projection from snapshots. It stands in for CloudPAM, which has a table for snapshots but no formula. */
function leastSquares(known: readonly number[], days: number): number {
  const middle = (known.length - 1) / 2;
  const slope =
    mean(known.map((level, day) => (day - middle) * level)) / mean(known.map((_, day) => (day - middle) ** 2));
  return mean(known) + slope * (middle + days);
}

const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The levels of each day until now, and the level that followed some days later. */
interface Case {
  readonly known: readonly number[];
  readonly real: number;
}

/** Networks of each kind. */
export function generatedCases(days: number): Case[] {
  return Object.values(KINDS).flatMap((kind) =>
    Array.from({ length: NETWORKS }, (_, nth) => {
      const levelOn = kind(seededRandom((nth + 1) * 7919));
      const levels = Array.from({ length: KNOWN_DAYS + days }, (_, day) => levelOn(day));
      return { known: levels.slice(0, KNOWN_DAYS), real: levels.at(-1)! };
    }),
  );
}

/** Each week of the recorded series. */
export function recordedCases(days: number): Case[] {
  const levels = recordedLevels();
  return Array.from({ length: Math.floor((levels.length - KNOWN_DAYS - days) / 7) }, (_, week) => {
    const end = KNOWN_DAYS + 7 * week;
    return { known: levels.slice(Math.max(0, end - 182), end), real: levels[end - 1 + days]! };
  });
}

/** Mean errors in percent of the real level, and the percentage of real levels within the interval. */
export function backtest(cases: readonly Case[], days: number) {
  const expected = (known: Case['known']) => forecast(known)?.at(days) ?? assert.fail('no forecast');
  const errorOf = (predict: (known: Case['known']) => number) =>
    mean(cases.map(({ known, real }) => (100 * Math.abs(predict(known) - real)) / real));
  const inside = cases.filter(({ known, real }) => {
    const { low, high } = expected(known);
    return low <= real && real <= high;
  });
  return {
    ours: errorOf((known) => expected(known).allocated),
    dotmac: errorOf((known) => dotmac(known.at(-1)!, days)),
    line: errorOf((known) => leastSquares(known, days)),
    same: errorOf((known) => known.at(-1)!),
    within: (100 * inside.length) / cases.length,
  };
}
