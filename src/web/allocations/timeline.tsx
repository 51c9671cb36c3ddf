import { useState } from 'preact/hooks';
import { ApiError, type Client, type HistoryQuery, type Tenure } from '../../client/client.ts';
import { type Live, useLoaded } from '../live.ts';
import { ErrorMessage, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { isKnownUser } from '../session.ts';
import { readableId, VmLink } from '../vms/vm-link.tsx';

/** The maximum number of entries that a timeline shows. */
const MAX_ENTRIES = 50;
/** How many of the latest entries are searched when the user picks a day. */
const SEARCHED = 1000;
const REASONS: Readonly<Record<string, string>> = {
  expired: 'the lease ended',
  reconciled: 'the VM no longer existed',
  outdated: 'a host had saved a later allocation, which was lost',
  network_removed: 'the network was deleted',
  adopted: 'another VM got it',
  renumbered: 'the VM moved to another network',
};

interface TimelineProps {
  readonly client: Client;
  readonly live: Live;
  /** The address or the VM whose history is shown. */
  readonly of: Pick<HistoryQuery, 'ip' | 'vm_id' | 'vrf'>;
  /** The heading. By default, it names the address or the VM. */
  readonly title?: string;
}

/** Lists the owners of an address, or the addresses of a VM, newest first. Renders nothing if there is no history. */
export function Timeline({ client, live, of, title }: TimelineProps) {
  const [day, setDay] = useState('');
  const limit = day === '' ? MAX_ENTRIES : SEARCHED;
  const { value = [], error } = useLoaded(live, () => client.history({ ...of, limit }), [
    client,
    JSON.stringify(of),
    limit,
  ]);
  const shown = (day === '' ? value : value.filter((tenure) => isOn(tenure, day))).slice(0, MAX_ENTRIES);

  const { ip, vm_id, vrf = 'default' } = of;
  if (error instanceof ApiError && error.code === 'ambiguous_vrf' && of.vrf === undefined) {
    const candidates = error.details.candidates as readonly { readonly vrf: string }[];
    return (
      <>
        {candidates.map((each) => (
          <Timeline key={each.vrf} client={client} live={live} of={{ ...of, vrf: each.vrf }} />
        ))}
      </>
    );
  }
  if (error === undefined && value.length === 0) return null;

  return (
    <section class="timeline">
      <div class="tools">
        <h2 class="text">
          {title ??
            (ip === undefined ? `What ${readableId(vm_id ?? '', value[0]?.hostname ?? '')} had` : `Who had ${ip}`)}
          {vrf !== 'default' && ` in VRF ${vrf}`}
        </h2>
        <label class="hint">
          On this day <input type="date" value={day} onInput={({ currentTarget }) => setDay(currentTarget.value)} />
        </label>
        <Weekdays day={day} onChoose={setDay} />
      </div>
      <ErrorMessage error={error} />
      <ol>
        {shown.map((tenure) => (
          <li key={`${tenure.ip} ${tenure.from}`} class={tenure.until === null ? 'now' : ''}>
            <Subject tenure={tenure} isVm={ip !== undefined} />
            <small>
              <LocalTime at={tenure.from} hasDay /> to{' '}
              {tenure.until === null ? 'now' : <LocalTime at={tenure.until} hasDay />}
              {tenure.reason !== null && tenure.reason !== 'released' && `, ${REASONS[tenure.reason] ?? tenure.reason}`}
              {byWhom('allocated', tenure.allocated_by)}
              {byWhom('released', tenure.released_by)}
            </small>
          </li>
        ))}
      </ol>
      {day !== '' && shown.length === 0 && <p class="empty">Nothing is recorded for this day.</p>}
      {shown.length === MAX_ENTRIES && <p class="hint">Only the last {MAX_ENTRIES} are shown.</p>}
      {value.length === SEARCHED && <p class="hint">Only the last {SEARCHED} were searched.</p>}
    </section>
  );
}

function byWhom(verb: string, user: string | null): string {
  return isKnownUser(user) ? `, ${verb} by ${user}` : '';
}

/** Buttons for the seven days before today, labelled by weekday, because people remember "last Tuesday" rather than its date. */
function Weekdays({ day, onChoose }: { readonly day: string; readonly onChoose: (day: string) => void }) {
  const dates = [7, 6, 5, 4, 3, 2, 1].map((ago) => {
    const date = new Date();
    date.setDate(date.getDate() - ago);
    return date;
  });
  return (
    <span class="weekdays">
      or last
      {dates.map((date) => {
        const text = date.toLocaleDateString('sv'); // the Swedish locale formats dates as YYYY-MM-DD
        return (
          <button
            type="button"
            key={text}
            title={text}
            aria-pressed={text === day}
            onClick={() => onChoose(text === day ? '' : text)}
          >
            {date.toLocaleDateString('en', { weekday: 'long' })} {date.getDate()}
          </button>
        );
      })}
    </span>
  );
}

/** Whether a tenure overlaps a day, which is given in the user's time zone, such as `2026-01-31`. */
function isOn({ from, until }: Tenure, day: string): boolean {
  return (
    Date.parse(from) <= Date.parse(`${day}T23:59:59.999`) &&
    (until === null || Date.parse(until) > Date.parse(`${day}T00:00`))
  );
}

/** Links to a tenure's VM in the timeline of an address, or to its address in the timeline of a VM. */
function Subject({ tenure, isVm }: { readonly tenure: Tenure; readonly isVm: boolean }) {
  const { ip, end_ip, vm_id, nic, hostname } = tenure;
  if (isVm && vm_id === null) return <span class="text">{hostname || 'no name'}</span>;
  const isNamed = isVm && readableId(vm_id ?? '', hostname) === hostname;
  return (
    <span class="text">
      {isVm ? (
        <VmLink id={vm_id ?? ''} hostname={hostname} />
      ) : (
        <a class="address" href={linkTo('allocations', undefined, { text: ip })}>
          {end_ip === undefined ? ip : `${ip}-${end_ip}`}
        </a>
      )}{' '}
      {nic !== '' && `${nic} `}
      {!isNamed && hostname}
    </span>
  );
}
