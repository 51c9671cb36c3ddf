import type { Client, HistoryQuery, Tenure } from '../../client/client.ts';
import { type Live, useLoaded } from '../live.ts';
import { Command, Problem, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';

/** Entries of a timeline at most. */
const MOST = 50;
const REASONS: Readonly<Record<string, string>> = {
  expired: 'the lease ended',
  reconciled: 'the VM no longer existed',
  network_removed: 'the network was deleted',
  adopted: 'another VM got it',
};

interface TimelineProps {
  readonly client: Client;
  readonly live: Live;
  /** An address, or a VM. */
  readonly of: Pick<HistoryQuery, 'ip' | 'vm_id' | 'vrf'>;
}

/** Who had an address, or what a VM had; newest first. Nothing, if nobody ever had it. */
export function Timeline({ client, live, of }: TimelineProps) {
  const { value = [], error } = useLoaded(live, () => client.history({ ...of, limit: MOST }), [
    client,
    JSON.stringify(of),
  ]);
  const { ip, vm_id } = of;
  if (error === undefined && value.length === 0) return null;
  const query = new URLSearchParams(of as Record<string, string>).toString();
  return (
    <section class="timeline">
      <h2 class="text">{ip === undefined ? `What ${vm_id ?? ''} had` : `Who had ${ip}`}</h2>
      <Problem error={error} />
      <ol>
        {value.map((tenure) => (
          <li key={`${tenure.ip} ${tenure.from}`} class={tenure.until === null ? 'now' : ''}>
            <Subject tenure={tenure} isVm={ip !== undefined} />
            <small>
              <Time at={tenure.from} /> to {tenure.until === null ? 'now' : <Time at={tenure.until} />}
              {tenure.reason !== null && tenure.reason !== 'released' && `, ${REASONS[tenure.reason] ?? tenure.reason}`}
              {tenure.allocated_by !== null && `, allocated by ${tenure.allocated_by}`}
              {tenure.released_by !== null && `, released by ${tenure.released_by}`}
            </small>
          </li>
        ))}
      </ol>
      {value.length === MOST && <p class="hint">The last {MOST}.</p>}
      <Command path={`/api/v1/history?${query}`} />
    </section>
  );
}

/** The other half of a tenure: the VM of an address, or the address of a VM. A click shows its own timeline. */
function Subject({ tenure, isVm }: { readonly tenure: Tenure; readonly isVm: boolean }) {
  const { ip, end_ip, vm_id, nic, hostname } = tenure;
  if (isVm && vm_id === null) return <span>no VM {hostname}</span>;
  const text = (isVm ? vm_id : ip) ?? '';
  return (
    <span class="text">
      <a class={isVm ? '' : 'address'} href={linkTo('allocations', undefined, { text })}>
        {text}
        {!isVm && end_ip !== undefined && `-${end_ip}`}
      </a>{' '}
      {nic !== '' && `${nic} `}
      {hostname}
    </span>
  );
}
