import { useState } from 'preact/hooks';
import type { Network, NetworkStats, Reservation } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { amount, CurlCommand, ErrorMessage } from '../parts.tsx';
import { FreeCount } from '../fill.tsx';
import { NETWORK_FORM_SETTINGS } from '../settings/network-settings.ts';
import { textsOf } from '../settings/setting.ts';
import { RemoveReservation } from './range-forms.tsx';

/** The settings that the page's title already shows. */
const IN_TITLE: readonly string[] = ['cidr', 'name'];

/** Lists a network's settings, with the labels of the edit form. It omits those that are unset, off, irrelevant, or in the title. */
export function SettingList({ network }: { readonly network: Network }) {
  const texts = textsOf(NETWORK_FORM_SETTINGS, { ...network, labels: userLabelsOf(network) });
  const rows = NETWORK_FORM_SETTINGS.flatMap(({ name, label, kind, choices }) => {
    const text = texts[name] ?? '';
    const isOff = (kind === 'flag' && text === 'false') || (kind === 'duration' && text === '0');
    const isMoot =
      (name === 'cooldown_policy' && network.cooldown_seconds === 0) || (name === 'vrf' && text === 'default');
    if (text === '' || isOff || isMoot || IN_TITLE.includes(name)) return [];
    return { label, text: kind === 'flag' ? 'Yes' : (choices?.[text] ?? text.replaceAll('\n', ', ')) };
  });
  return (
    <section>
      <h2>Settings</h2>
      <dl class="settings">
        {rows.map(({ label, text }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd class="text">{text}</dd>
          </div>
        ))}
      </dl>
      <CurlCommand path={`/api/v1/networks/${network.id}`} />
    </section>
  );
}

/** The pools of a network, and how full each is. */
export function Pools({ network, stats }: { readonly network: Network; readonly stats: NetworkStats }) {
  const { pools = [] } = network;
  if (pools.length === 0) return null;
  return (
    <section>
      <h2>Pools</h2>
      <table>
        <thead>
          <tr>
            <th class="pool-name">Pool</th>
            <th>Addresses</th>
            <th class="number">Used</th>
            <th class="number">Free</th>
          </tr>
        </thead>
        <tbody>
          {pools.map(({ name, range, purpose }) => {
            const counts = stats.pools?.find((pool) => pool.name === name);
            return (
              <tr key={name}>
                <td class="text">
                  {name} {purpose !== undefined && purpose !== name && <small>{purpose}</small>}
                </td>
                <td class="address">{range}</td>
                <td class="number">{amount(counts?.allocated_ips ?? 0)}</td>
                <td class="number">{counts && <FreeCount stats={counts} />}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </section>
  );
}

interface ReservationsProps extends PageProps {
  readonly network: Network;
  /** The first reservations of the network. There are `reservation_count` in all. */
  readonly reservations: readonly Reservation[];
  readonly reservation_count: number;
}

/** The reservations of a network, each with a button that ends it. If there are very many, the rest is loaded on request. */
export function ReservationTable({
  client,
  live,
  can,
  network,
  reservations: first,
  reservation_count,
}: ReservationsProps) {
  const [hasAll, setAll] = useState(false);
  const [removed, setRemoved] = useState<Reservation>();
  const { value: reservations = first, error } = useLoaded(
    live,
    async () => (hasAll ? client.networks.reservations(network.id) : undefined),
    [hasAll, network.id],
    ({ type, network_id }) => hasAll && network_id === network.id && !type.startsWith('ip_'),
  );

  return (
    <section>
      <h2>Reservations</h2>
      <ErrorMessage error={error} />
      <ul class="reservations">
        {reservations.map(({ id, range, reason, owner, vm_id }, index) => (
          <li key={id}>
            <span>
              <span class="address">{range}</span>{' '}
              <span class="text">
                {reason}
                {owner !== undefined && `, ${owner}`}
                {vm_id !== null && ` (for ${vm_id})`}
              </span>
            </span>
            {can('operate') && (
              <button
                class="danger"
                aria-label={`Remove reservation ${range}`}
                onClick={() => setRemoved(reservations[index])}
              >
                Remove reservation
              </button>
            )}
          </li>
        ))}
      </ul>
      {!hasAll && reservation_count > first.length && (
        <button type="button" onClick={() => setAll(true)}>
          Show all {amount(reservation_count)}
        </button>
      )}
      {reservations.length === 0 && (
        <p class="empty">There is no reservation. Select addresses in the map to reserve them.</p>
      )}
      {removed && (
        <RemoveReservation
          client={client}
          network={network}
          reservation={removed}
          onClose={() => setRemoved(undefined)}
        />
      )}
    </section>
  );
}
