import type { ComponentChildren } from 'preact';
import { differentRoomOf, roomStatsOf } from '../../api/wording/room.ts';
import type { Summary } from '../../client/client.ts';
import type { FacetSelection } from '../overview/facets.tsx';
import { countShortages, fullestLinkOf } from '../overview/fullest.tsx';
import { amount, counted, isPlenty, percent } from '../parts.tsx';
import { linkTo } from '../route.ts';

interface TilesProps {
  readonly summary: Summary;
  readonly selection: FacetSelection;
}

/** The counts of the site. Most tiles lead to the list of what they count. */
export function SummaryTiles({ summary, selection }: TilesProps) {
  const { addresses, expiring, missing, vms, hosts, critical_drift } = summary;
  const nearly = countShortages(summary);
  const { vrf = '', account = '' } = selection;
  const listOf = (filter: FacetSelection) => linkTo('allocations', undefined, { ...filter, vrf, account });

  return (
    <dl class="tiles">
      <Tile
        name="VMs"
        value={vms ? amount(vms.total) : '…'}
        note={vms ? 'with an address' : 'being counted'}
        href={linkTo('vms', undefined, { vrf })}
      />
      {hosts.total > 0 && (
        <Tile
          name="Hypervisors"
          value={amount(hosts.total)}
          note={hosts.out_of_step === 0 ? 'all in step' : <em>{amount(hosts.out_of_step)} offline or out of step</em>}
          href={linkTo('hypervisors')}
        />
      )}
      {addresses.map((family) => (
        <Space key={family.family} {...family} />
      ))}
      {nearly > 0 && (
        <Tile
          name="Nearly full"
          value={amount(nearly)}
          note={nearly === 1 ? 'network or pool' : 'networks or pools'}
          href={fullestLinkOf(selection)}
        />
      )}
      {expiring > 0 && (
        <Tile
          name="Expire today"
          value={`${amount(expiring)}${expiring === 1000 ? '+' : ''}`}
          note="leases"
          href={listOf({ expires_within: '86400' })}
        />
      )}
      {missing > 0 && (
        <Tile
          name="Possibly leaked"
          value={amount(missing)}
          note={missing === 1 ? 'address' : 'addresses'}
          isBad
          href={listOf({ missing: 'true' })}
        />
      )}
      {critical_drift > 0 && (
        <Tile
          name="Drift"
          value={amount(critical_drift)}
          note="critical"
          isBad
          href={linkTo('drift', undefined, { severity: 'critical', vrf, account })}
        />
      )}
    </dl>
  );
}

function Space(sum: Summary['addresses'][number]) {
  const { family, networks, total, allocated, cooling, reserved, available } = sum;
  if (isPlenty(available)) {
    return (
      <Tile name={`IPv${family} addresses`} value={amount(allocated)} note={`in ${counted(networks, 'network')}`} />
    );
  }

  const room = differentRoomOf(roomStatsOf(sum), amount);
  const capacity = allocated + cooling + available;
  const parts = [
    ['used', allocated],
    ['cooling', cooling],
    ['reserved', reserved],
    ['free', available],
  ] as const;
  return (
    <div class="space">
      <dt>IPv{family} addresses</dt>
      <dd>
        {amount(allocated)}{' '}
        <small>
          used of {amount(capacity)} usable, {percent(capacity === 0 ? 0 : (allocated / capacity) * 100)}
        </small>
        <span class="bar" aria-hidden="true">
          {parts.slice(0, 3).map(([name, value]) => (
            <span key={name} class={name} style={{ width: `${(value / total) * 100}%` }} />
          ))}
        </span>
        <small class="states">
          {parts
            .slice(1)
            .filter(([, value]) => value > 0)
            .map(([name, value]) => (
              <span key={name}>
                <i class={name} /> {amount(value)} {name}
              </span>
            ))}
          {room && <span>room for {room.vms}</span>}
        </small>
      </dd>
    </div>
  );
}

interface TileProps {
  readonly name: string;
  readonly value: string;
  readonly note: ComponentChildren;
  /** The link to the list of the items that the tile counts. */
  readonly href?: string;
  readonly isBad?: boolean;
}

function Tile({ name, value, note, href, isBad = false }: TileProps) {
  return (
    <div class={isBad ? 'bad' : ''}>
      <dt>{href === undefined ? name : <a href={href}>{name}</a>}</dt>
      <dd>
        {value} <small>{note}</small>
      </dd>
    </div>
  );
}
