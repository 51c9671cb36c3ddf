import type { Summary, SummaryForecast } from '../../client/client.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { formatDay } from '../dates.ts';
import { fillLook, RoomNote } from '../fill.tsx';
import type { Loaded } from '../live.ts';
import { NetworkLink } from '../networks/names.tsx';
import { addressAmount, amount, counted, ErrorMessage, fullness, isPlenty, UseBar } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { FacetSelection } from './facets.tsx';
import { Panel } from './panels.tsx';

const SHOWN = 5;

/** Returns the link to all networks of the selected VRF and account, the fullest first. */
export function fullestLinkOf({ vrf = '', account = '' }: FacetSelection): string {
  return linkTo('networks', undefined, { view: 'table', sort: '-full_percent', vrf, account });
}

/** Formats the day on which a network is expected to be full, such as `full in 8 days`. */
export function whenFull(day: string): string {
  const days = Math.ceil((Date.parse(day) - new Date().getTime()) / DAY_MS);
  return days > 0 ? `full in ${counted(days, 'day')}` : 'full now';
}

/** The number of networks and pools that are full or nearly full. */
export function countShortages({ shortages }: Summary): number {
  return Object.values(shortages).reduce((sum, { count }) => sum + count, 0);
}

interface CapacityProps {
  readonly summary: Summary;
  readonly selection: FacetSelection;
  readonly forecast: Loaded<SummaryForecast>;
}

/** Shows how full the site is: the addresses in use, the fullest networks, and the network that fills up first. */
export function Capacity({ summary, selection, forecast }: CapacityProps) {
  const { addresses, fullest } = summary;
  const uses = addresses.map(({ family, allocated, cooling, available }) =>
    isPlenty(available)
      ? counted(allocated, `IPv${family} address`, `IPv${family} addresses`)
      : `${amount(allocated)} of ${amount(allocated + cooling + available)} IPv${family} addresses`,
  );
  return (
    <Panel title="Fullest networks" note={<a href={fullestLinkOf(selection)}>All networks</a>} look="fullest">
      <p class="hint">{uses.length === 0 ? 'No network matches.' : `In use: ${uses.join(' and ')}`}</p>
      <FullestTable fullest={fullest.slice(0, SHOWN)} />
      <ErrorMessage error={forecast.error} />
      {forecast.value && <FirstToFill {...forecast.value} isShort={countShortages(summary) > 0} />}
    </Panel>
  );
}

/** Names the network that runs out of addresses first, which need not be the fullest. */
function FirstToFill({ networks: [first], isShort }: SummaryForecast & { readonly isShort: boolean }) {
  if (!first && isShort) return null;
  if (!first) return <p class="hint calm">No network is expected to fill up. A forecast needs two weeks of history.</p>;
  return (
    <p class="first-to-fill text" title={formatDay(first.full_on)}>
      Fills up first: <NetworkLink id={first.id} cidr={first.cidr} name={first.name} tab="usage" />,{' '}
      <b>{whenFull(first.full_on)}</b>
    </p>
  );
}

/** Lists networks with a bar that shows how each is used. */
export function FullestTable({ fullest }: Pick<Summary, 'fullest'>) {
  return (
    <table>
      <thead>
        <tr>
          <th class="named">Network</th>
          <th>Use</th>
          <th class="number free">Free</th>
          <th class="number full">Full</th>
        </tr>
      </thead>
      <tbody>
        {fullest.map(({ id, name, stats }) => (
          <tr key={id} class={fillLook(stats.shortage)}>
            <td class="named">
              <NetworkLink id={id} cidr={stats.cidr} name={name} />
              <RoomNote stats={stats} />
            </td>
            <td class="use">
              <UseBar stats={stats} />
            </td>
            <td class="number free">{addressAmount(stats.available_ips, stats.allocated_ips)}</td>
            <td class="number share">{fullness(stats)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
