import { useState } from 'preact/hooks';
import type { Network, NetworkForecast, NetworkUse } from '../../client/client.ts';
import { DAY_MS, DAY_SECONDS, HOUR_SECONDS } from '../../base/time-units.ts';
import type { Series } from '../chart/draw.ts';
import { Plot } from '../chart/plot.tsx';
import { colorsOf } from '../colors.ts';
import { formatDay } from '../dates.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { amount, CurlCommand, ErrorMessage, isPlenty } from '../parts.tsx';

/** Each period's days of history, maximum days of forecast, and label. */
const PERIODS = [
  [7, 0, '7 days'],
  [30, 30, '30 days'],
  [182, 180, '6 months'],
] as const;

interface UseProps extends Pick<PageProps, 'client'> {
  readonly network: Network;
  /** The number of reserved addresses. The chart is reloaded when it changes. */
  readonly reserved: number | string;
}

/** Charts a network's past usage and its forecast. These change slowly, so events cause a reload only if they change `reserved`. */
export function UseOverTime({ client, network, reserved }: UseProps) {
  const [days, setDays] = useState<number>(30);
  const load = () => {
    const from = new Date(new Date().getTime() - days * DAY_MS).toISOString();
    return client.networks.usage(network.id, { from, include: 'forecast' });
  };
  const { value, error } = useLoaded(undefined, load, [client, network.id, days, reserved]);

  const ahead = PERIODS.find(([back]) => back === days)?.[1] ?? 0;
  return (
    <section>
      <div class="map-title">
        <h2>Use over time</h2>
        <label class="choice">
          Last{' '}
          <select value={days} onChange={({ currentTarget }) => setDays(Number(currentTarget.value))}>
            {PERIODS.map(([back, , name]) => (
              <option value={back}>{name}</option>
            ))}
          </select>
        </label>
      </div>
      <ErrorMessage error={error} />
      {value?.forecast && <Chart series={seriesOf(value, value.forecast, ahead)} forecast={value.forecast} />}
      <CurlCommand path={`/api/v1/networks/${network.id}/forecast`} />
    </section>
  );
}

const STEP_SECONDS = { hour: HOUR_SECONDS, day: DAY_SECONDS, week: 7 * DAY_SECONDS } as const;

/** @param ahead how many days of the forecast to include */
function seriesOf({ steps, step, capacity }: NetworkUse, forecast: NetworkForecast, ahead: number): Series {
  const now = new Date().getTime() / 1000;
  const secondsOf = (text: string) => Date.parse(text) / 1000;
  const [first] = steps;
  // Each step reports the usage at its end. The usage before the first step is derived by undoing that step's changes.
  const past = [
    ...(first ? [[secondsOf(first.time), first.allocated - first.added + first.released] as const] : []),
    ...steps.map(({ time, allocated }) => [Math.min(secondsOf(time) + STEP_SECONDS[step], now), allocated] as const),
  ];
  const { allocated } = forecast;
  const points = forecast.expected
    .map(({ date, ...point }) => ({ time: secondsOf(date), ...point }))
    .filter(({ time }) => time > now && time <= now + (ahead + 1) * DAY_SECONDS);
  const future = points.length === 0 ? [] : [{ time: now, allocated, low: allocated, high: allocated }, ...points];
  const none = past.map(() => null);
  return {
    times: [...past.map(([time]) => time), ...future.map(({ time }) => time)],
    used: [...past.map(([, used]) => used), ...future.map(() => null)],
    expected: [...none, ...future.map((point) => point.allocated)],
    low: [...none, ...future.map(({ low }) => low)],
    high: [...none, ...future.map(({ high }) => high)],
    capacity,
  };
}

function Chart({ series, forecast }: { readonly series: Series; readonly forecast: NetworkForecast }) {
  const [point, setPoint] = useState<number>();
  const summary = summaryOf(forecast);
  return (
    <>
      <Plot
        label={summary}
        data={forecast}
        draw={({ drawChart }, parent) =>
          drawChart(parent, series, colorsOf(parent, ['accent', 'band', 'quiet', 'line', 'bad']), setPoint)
        }
      />
      {series.expected.some((value) => value !== null) && (
        <ul class="keys">
          <li>
            <i class="past" /> in use
          </li>
          <li>
            <i class="expected" /> forecast
          </li>
          <li>
            <i class="band" /> likely range
          </li>
          <li>
            <i class="capacity" /> capacity
          </li>
        </ul>
      )}
      <p class="chart-about">{point === undefined ? summary : pointText(series, point)}</p>
      <Levels reached={forecast.reached} />
    </>
  );
}

/** Shows when the network is expected to be 80, 95, and 100 % full. */
function Levels({ reached }: Pick<NetworkForecast, 'reached'>) {
  if (reached.every(({ expected }) => expected === null)) return null;

  const today = new Date().toISOString().slice(0, 10);
  const describeDay = (day: string | null) =>
    day === null ? 'after two years' : day <= today ? 'now' : formatDay(day);

  return (
    <table>
      <thead>
        <tr>
          <th>Reaches</th>
          <th>Earliest</th>
          <th>Expected</th>
          <th class="wide">Latest</th>
        </tr>
      </thead>
      <tbody>
        {reached.map(({ percent, earliest, expected, latest }) => (
          <tr key={percent}>
            <td>{percent} %</td>
            <td>{describeDay(earliest)}</td>
            <td>{describeDay(expected)}</td>
            <td class="wide">{describeDay(latest)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function summaryOf({ allocated, capacity, reached, reason }: NetworkForecast): string {
  const now = `${amount(allocated)}${isPlenty(capacity) ? '' : ` of ${amount(capacity)}`} addresses are in use.`;
  if (reason !== null) return `${now} There is no forecast yet: ${reason}.`;
  const full = reached.at(-1);
  if (!full?.expected) return `${now} They will not run out within two years.`;
  return `${now} The network is expected to be full on ${formatDay(full.expected)}.`;
}

function pointText({ times, used, expected, low, high }: Series, index: number): string {
  const day = new Date((times[index] ?? 0) * 1000).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
  const before = used[index];
  if (typeof before === 'number') return `${day}: ${amount(before)} in use`;
  return `${day}: ${amount(expected[index] ?? 0)} expected, from ${amount(low[index] ?? 0)} to ${amount(high[index] ?? 0)}`;
}
