import type { ClusterStatus, Summary, SummaryForecast } from '../../client/client.ts';
import { formatDay, formatDayOfYear } from '../dates.ts';
import type { Loaded } from '../live.ts';
import { NetworkLink } from '../networks/names.tsx';
import { whenFull } from '../overview/fullest.tsx';
import { Panel } from '../overview/panels.tsx';
import { amount, ErrorMessage, percent } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { ColumnChart } from './charts.tsx';

const CONTAINERS = 8;

/** The networks that run out of addresses first, which need not be the fullest. */
export function FillingFirst({ value, error, fullest: [fullest] }: Loaded<SummaryForecast> & Pick<Summary, 'fullest'>) {
  const soonest = value?.networks.slice(0, 3) ?? [];
  if (soonest.length === 0) return <ErrorMessage error={error} />;
  const isSlow = fullest && !soonest.some(({ id }) => id === fullest.id);
  const note = isSlow ? `${fullest.name || fullest.stats.cidr} is fuller, but grows too slowly` : 'forecast';
  return (
    <Panel title="Fills up first" note={note} look="filling">
      <ErrorMessage error={error} />
      <ul>
        {soonest.map(({ id, cidr, name, full_on, growth_per_day }) => (
          <li key={id} title={`${name} grows by ${growth_per_day} addresses a day`}>
            <span>
              <NetworkLink id={id} cidr={cidr} name={name} tab="usage" />
            </span>
            <small class="wide day">{formatDay(full_on)}</small>
            <b>{whenFull(full_on)}</b>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** How many addresses were allocated on each day. */
export function Created({ days }: Pick<SummaryForecast, 'days'>) {
  const points = days.map(({ day, added }) => ({ title: formatDayOfYear(day), value: added }));
  const total = points.reduce((sum, { value }) => sum + value, 0);
  if (total === 0) return null;
  const ticks = [0, Math.floor(points.length / 2), -1].map((index) => points.at(index)?.title ?? '');
  return (
    <Panel title="Allocations per day" note={`${amount(total)} in ${points.length} days`} look="created">
      <ColumnChart
        points={points}
        ticks={ticks}
        label={`${amount(total)} allocations from ${ticks[0] ?? ''} to ${ticks[2] ?? ''}`}
      />
    </Panel>
  );
}

/** The panel that shows, for up to eight containers, the share that its networks occupy and the share that is allocated. */
export function ContainersPanel({ containers }: Pick<Summary, 'containers'>) {
  if (containers.length === 0) return null;
  return (
    <Panel
      title="By container"
      note={containers.length > CONTAINERS ? `in networks; the ${CONTAINERS} with the most allocations` : 'in networks'}
      look="containers"
    >
      <ul>
        {containers.slice(0, CONTAINERS).map(({ id, name, cidr, total, used, allocated }) => {
          const given = (used / total) * 100;
          const taken = (allocated / total) * 100;
          const text = `${percent(given)} in networks, ${percent(taken)} allocated`;
          return (
            <li key={id}>
              <a href={linkTo('networks', id)}>{name === '' ? cidr : name}</a>
              <small class="address">{name === '' ? '' : cidr}</small>
              <b>{percent(given)}</b>
              <span class="bar" role="img" aria-label={text} title={text}>
                <span class="used" style={{ width: `${taken}%` }} />
                <span class="given" style={{ width: `${given - taken}%` }} />
              </span>
            </li>
          );
        })}
      </ul>
    </Panel>
  );
}

/** The members of a cluster, and how far each is behind. */
export function Nodes({ cluster: { members, clients } }: { readonly cluster: ClusterStatus }) {
  return (
    <Panel title="Nodes" note={`${clients.length} serve the API`} look="nodes">
      <ul>
        {members.map(({ node_id, healthy, responds, role, lag }) => (
          <li key={node_id} class={healthy ? '' : 'bad'}>
            <span>{node_id}</span> <small>{responds ? role : 'does not respond'}</small>
            <b>{lag === null ? '' : lag === 0 ? 'up to date' : `${amount(lag)} behind`}</b>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
