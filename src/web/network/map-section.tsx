import { useEffect, useState } from 'preact/hooks';
import type { Client, Network, NetworkMap } from '../../client/client.ts';
import { take } from '../lists.ts';
import { useLoaded } from '../live.ts';
import { AddressMap } from '../map/address-map.tsx';
import { byLastChange } from '../map/last-changes.ts';
import type { PageProps } from '../page.ts';
import { Command, Problem } from '../parts.tsx';
import { setQuery } from '../route.ts';
import { About } from './about.tsx';
import type { RangeForm } from './range-forms.tsx';

const SUBJECTS = [
  ['use', 'Use'],
  ['age', 'Age'],
  ['change', 'Last change'],
  ['role', 'Role'],
  ['purpose', 'Purpose'],
  ['environment', 'Environment'],
] as const;
/** Cells that a finger still hits on a narrow screen: 32 in a row. */
const FEW_CELLS = 1024;
const NARROW = 600;
/** Changes that a map by last change is from. */
const CHANGES = 1000;
/** Allocations in which labels are looked for, to offer them. */
const SAMPLE = 100;

interface SectionProps extends PageProps {
  readonly network: Network;
  readonly onRange: (addresses: string) => void;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** The map of a network. What it shows is in the URL. */
export function MapSection({ client, live, route, can, network, onRange, onOpen }: SectionProps) {
  const { id } = network;
  const [at, by] = [route.query.get('at') ?? '', route.query.get('by') ?? 'use'];
  const view = {
    ...(at !== '' && { prefix: at }),
    ...(innerWidth < NARROW && { cells: FEW_CELLS }),
    ...(by !== 'use' && by !== 'change' && { by }),
  };
  const load = async (): Promise<NetworkMap> => {
    if (by !== 'change') return client.networks.map(id, view);
    const [map, changes] = await Promise.all([
      client.networks.map(id, view),
      take(client.audit({ resource: id, limit: CHANGES })),
    ]);
    return byLastChange(map, changes, new Date());
  };
  const { value: map, error } = useLoaded(live, load, [client, id, at, by], ({ network_id }) => network_id === id);
  const query = new URLSearchParams(Object.entries(view).map(([name, value]) => [name, String(value)])).toString();
  return (
    <section>
      <Problem error={error} />
      {map && (
        <AddressMap
          map={map}
          choice={
            <Subject
              client={client}
              network={id}
              by={by}
              hasChanges={can('GET /api/v1/audit')}
              onSelect={(next) => setQuery({ at, by: next })}
            />
          }
          onMove={(prefix) => setQuery({ at: prefix, by })}
          onRange={onRange}
          describe={(addresses, isExact) => <About {...{ client, network, map, addresses, isExact }} />}
          actions={(addresses, count) =>
            can('POST /api/v1/networks/{network}/reservations') && (
              <>
                <button onClick={() => onOpen('reserve', addresses)}>Reserve</button>
                <button onClick={() => onOpen('exclude', addresses)}>Exclude</button>
                <button onClick={() => onOpen('allocate', addresses)} disabled={count > 65_536n}>
                  Allocate
                </button>
              </>
            )
          }
        />
      )}
      <Command path={`/api/v1/networks/${id}/map${query === '' ? '' : `?${query}`}`} />
    </section>
  );
}

interface SubjectProps {
  readonly client: Client;
  readonly network: string;
  readonly by: string;
  readonly hasChanges: boolean;
  readonly onSelect: (by: string) => void;
}

/** What the colors of the map stand for: also the labels that allocations of the network have. */
function Subject({ client, network, by, hasChanges, onSelect }: SubjectProps) {
  const [keys, setKeys] = useState<readonly string[]>([]);
  useEffect(() => {
    void take(client.allocations.list({ network }, { pageSize: SAMPLE }), SAMPLE).then(
      (all) => setKeys([...new Set(all.flatMap(({ labels = {} }) => Object.keys(labels)))].sort()),
      () => undefined,
    );
  }, [client, network]);
  const labels = [...new Set([...keys.map((key) => `label:${key}`), ...(by.startsWith('label:') ? [by] : [])])];
  return (
    <label class="choice">
      Color by{' '}
      <select value={by} onChange={({ currentTarget }) => onSelect(currentTarget.value)}>
        {SUBJECTS.filter(([value]) => hasChanges || value !== 'change').map(([value, name]) => (
          <option value={value}>{name}</option>
        ))}
        {labels.map((label) => (
          <option value={label}>{label.replace(':', ' ')}</option>
        ))}
      </select>
    </label>
  );
}
