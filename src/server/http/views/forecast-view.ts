import type { NetworkForecast } from '../../../api/schemas/forecast.ts';
import { roundedCounts } from '../../../base/net/count.ts';
import { MIN_DAYS, type UsageForecast } from '../../../features/ipam/reports/usage.ts';
import { DAY_MS } from '../../../base/time-units.ts';

const PERCENTS = [80, 95, 100] as const;
/** How many days ahead the forecast reports the expected usage. */
const HORIZONS = [30, 90, 180, 365] as const;
/** The highest planned utilization. The remaining capacity is headroom for growth that the forecast cannot predict. */
const MAX_USED = 0.8;

/** The response that describes a forecast. */
export function viewForecast({ network, capacity, levels, now, forecast }: UsageForecast): NetworkForecast {
  const days = levels.length;
  const dateIn = (later: number) => new Date(now + later * DAY_MS).toISOString().slice(0, 10);
  const dayIn = (later: number) => (Number.isFinite(later) ? dateIn(later) : null);

  const known = {
    network_id: network.id,
    cidr: network.cidrText,
    ...roundedCounts({ capacity }),
    allocated: levels.at(-1) ?? 0,
    days,
  };
  if (!forecast) {
    const reason = `not enough history: ${days} of ${MIN_DAYS} days`;
    return { ...known, reason, growth_per_day: null, reached: [], expected: [] };
  }

  const reached = PERCENTS.map((percent) => {
    const { earliest, expected, latest } = forecast.reaches((Number(capacity) * percent) / 100);
    return { percent, earliest: dayIn(earliest), expected: dayIn(expected), latest: dayIn(latest) };
  });
  const expected = HORIZONS.map((later) => {
    const { allocated, low, high } = forecast.at(later);
    const rounded = { allocated: Math.round(allocated), low: Math.round(low), high: Math.round(high) };
    return { date: dateIn(later), ...rounded, capacity_needed: Math.ceil(high / MAX_USED) };
  });
  return { ...known, reason: null, growth_per_day: Math.round(forecast.growth * 100) / 100, reached, expected };
}
