import type { ComponentChildren } from 'preact';
import type { ClusterStatus, Summary, SummaryForecast } from '../../client/client.ts';
import { DAY_MS } from '../../time-units.ts';
import { formatDay, formatDayOfYear } from '../dates.ts';
import { fillLook } from '../fill.tsx';
import type { Loaded } from '../live.ts';
import { amount, counted, ErrorMessage, freeAmount, fullness, LocalTime, percent, UseBar } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { ColumnChart } from './charts.tsx';
import type { ChangeSummary } from './changes.ts';

interface PanelProps {
  readonly title: string;
  readonly note?: string | undefined;
  readonly look?: string;
  readonly children: ComponentChildren;
}

/** A framed part of a page, with a heading. */
export function Panel({ title, note, look = '', children }: PanelProps) {
  return (
    <section class={`panel ${look}`}>
      <h2>
        {title} {note !== undefined && <small>{note}</small>}
      </h2>
      {children}
    </section>
  );
}

/** The networks that run out of addresses first, which need not be the fullest. */
export function FillingFirst({ value, error, fullest: [fullest] }: Loaded<SummaryForecast> & Pick<Summary, 'fullest'>) {
  const soonest = value?.networks.slice(0, 3) ?? [];
  if (soonest.length === 0) return <ErrorMessage error={error} />;
  const isSlow = fullest && !soonest.some(({ id }) => id === fullest.id);
  const note = isSlow ? `${fullest.name || fullest.stats.cidr} is fuller, but grows too slowly` : 'forecast';
  const daysUntil = (day: string) => Math.ceil((Date.parse(day) - new Date().getTime()) / DAY_MS);
  return (
    <Panel title="Fills up first" note={note} look="filling">
      <ErrorMessage error={error} />
      <ul>
        {soonest.map(({ id, cidr, name, full_on, growth_per_day }) => (
          <li key={id} title={`${name} grows by ${growth_per_day} addresses a day`}>
            <span>
              <a class="address" href={linkTo('networks', id, { tab: 'usage' })}>
                {cidr}
              </a>{' '}
              <small>{name}</small>
            </span>
            <small class="wide day">{formatDay(full_on)}</small>
            <b>{daysUntil(full_on) > 0 ? `full in ${counted(daysUntil(full_on), 'day')}` : 'full now'}</b>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** The ten fullest networks. @param props.isCalm whether the forecast expects none to fill up */
export function Fullest({ fullest, isCalm }: Pick<Summary, 'fullest'> & { readonly isCalm: boolean }) {
  return (
    <Panel title="Fullest networks" note="now" look="fullest">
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
            <tr key={id} class={fillLook(stats.utilization_percent)}>
              <td class="named">
                <a class="address" href={linkTo('networks', id)}>
                  {stats.cidr}
                </a>{' '}
                <small>{name}</small>
              </td>
              <td class="use">
                <UseBar stats={stats} />
              </td>
              <td class="number free">{freeAmount(stats.available_ips)}</td>
              <td class="number share">{fullness(stats)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {isCalm && <p class="hint calm">No network is expected to fill up. A forecast needs two weeks of history.</p>}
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
    <Panel title="By container" note="in networks" look="containers">
      <ul>
        {containers.slice(0, 8).map(({ id, name, cidr, total, used, allocated }) => {
          const [given, taken] = [(used / total) * 100, (allocated / total) * 100];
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

/** The panel that lists the latest changes. */
export function ChangesPanel({ changes }: { readonly changes: readonly ChangeSummary[] }) {
  return (
    <Panel title="Latest changes" look="latest">
      <ol class="changes">
        {changes.map(({ id, at, text, user }) => (
          <li key={id}>
            <LocalTime at={at} />{' '}
            <span class="text" title={`${text}, by ${user}`}>
              {text}
            </span>
          </li>
        ))}
      </ol>
      {changes.length === 0 && <p class="empty">Nothing has changed yet.</p>}
    </Panel>
  );
}
