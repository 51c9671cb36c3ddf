import { useMemo } from 'preact/hooks';
import type { AuditEntry, Network, NetworkMap, NetworkStats } from '../../client/client.ts';
import { formatAddress } from '../../base/net/address.ts';
import { parseRange } from '../../base/net/range.ts';
import { subnetsOf } from '../../base/net/subnets.ts';
import { useLoaded } from '../live.ts';
import { AddressMap } from '../map/address-map.tsx';
import { byLastChange } from '../map/last-changes.ts';
import { withoutEmptyEnd, withWithheld } from '../map/part.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand } from '../parts.tsx';
import { linkTo, setQuery } from '../route.ts';
import { AboutAddresses } from './about.tsx';
import type { RangeForm } from './range-forms.tsx';

const SUBJECTS = [
  ['use', 'Use'],
  ['age', 'Age'],
  ['change', 'Last change'],
  ['role', 'Role'],
  ['purpose', 'Purpose'],
  ['environment', 'Environment'],
] as const;
/** The number of cells on a narrow screen. With 32 in a row, they are still large enough to tap. */
const FEW_CELLS = 1024;
const NARROW = 600;
/** The maximum number of withheld addresses that the map tells apart from reserved ones. */
const MAX_WITHHELD = 1000;

/** Converts the query of the page's URL to the API parameters for the map. */
export function viewIn(query: URLSearchParams) {
  const at = query.get('at') ?? '';
  const by = query.get('by') ?? 'use';
  return {
    ...(at !== '' && { prefix: at }),
    ...(innerWidth < NARROW && { cells: FEW_CELLS }),
    ...(by !== 'use' && by !== 'change' && { by }),
  };
}

interface SectionProps extends PageProps {
  readonly network: Network;
  readonly map: NetworkMap;
  readonly stats: NetworkStats;
  /** The latest audit entries for coloring by last change, newest first, or undefined until they have loaded. */
  readonly changes: readonly AuditEntry[] | undefined;
  readonly label_keys: readonly string[];
  readonly onRange: (addresses: string) => void;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** The map of a network. The URL holds the zoomed part and the coloring. */
export function MapSection(props: SectionProps) {
  const { client, route, can, network, changes, label_keys, onRange, onOpen } = props;
  const { id } = network;
  const at = route.query.get('at') ?? '';
  const subject = route.query.get('by') ?? 'use';
  const hasChanges = can('audit');
  // A shared link may ask for coloring by last change although this user may not read the audit log.
  const by = subject === 'change' && !hasChanges ? 'use' : subject;

  const { value: withheld } = useLoaded(
    undefined,
    async () =>
      props.stats.withheld_ips !== undefined
        ? (
            await client.networks.addresses(id, {
              q: props.map.prefix,
              withheld: true,
              devices: true,
              limit: MAX_WITHHELD,
            })
          ).rows
        : undefined,
    [id, props.map],
  );
  const map = useMemo(() => {
    const shown = withWithheld(at === '' ? withoutEmptyEnd(props.map) : props.map, withheld ?? []);
    return by === 'change' ? byLastChange(shown, changes ?? [], new Date()) : shown;
  }, [props.map, withheld, by === 'change' && changes]);

  const view = Object.entries(viewIn(route.query));
  const query = new URLSearchParams(view.map(([name, value]) => [name, String(value)])).toString();
  const most = subnetsOf(network.subnet_length, 0n)?.size ?? 65_536n;
  return (
    <section>
      <AddressMap
        map={map}
        choice={
          <Subject
            keys={label_keys}
            by={by}
            hasChanges={hasChanges}
            onSelect={(next) => setQuery({ tab: 'map', at, by: next })}
          />
        }
        onMove={(prefix) => setQuery({ tab: 'map', at: prefix, by })}
        onRange={onRange}
        describe={(addresses, isExact) => {
          const device = withheld?.find(({ ip }) => ip === addresses)?.device;
          return device ? (
            <a class="text" href={linkTo('networks', id, { text: addresses })}>
              withheld: used by {device.name} {device.mac}
            </a>
          ) : (
            <AboutAddresses client={client} network={network} map={map} addresses={addresses} isExact={isExact} />
          );
        }}
        actions={(addresses, count) =>
          can('operate') && (
            <>
              <button onClick={() => onOpen('reserve', addresses)}>Reserve this</button>
              <button onClick={() => onOpen('exclude', addresses)}>Exclude this</button>
              <button
                onClick={() => onOpen('allocate', toAllocate(network, addresses))}
                disabled={count > most || isUnusable(map, network, addresses)}
              >
                Allocate this
              </button>
            </>
          )
        }
      />
      <CurlCommand path={`/api/v1/networks/${id}/map${query === '' ? '' : `?${query}`}`} />
    </section>
  );
}

/** In a network with a subnet for each VM, converts the selection to the VM's address, by which the API allocates the subnet. */
function toAllocate({ subnet_length }: Network, addresses: string): string {
  const subnets = subnetsOf(subnet_length, 0n);
  const range = parseRange(addresses);
  return subnets && range ? formatAddress(4, subnets.vmAt(range.first)) : addresses;
}

/** Whether the selection is the gateway, or a network or broadcast address that the network does not give out. */
function isUnusable({ marks }: Pick<NetworkMap, 'marks'>, { cidr, gateway }: Network, addresses: string): boolean {
  if (cidr.startsWith(`${addresses}/`)) return marks.startsWith('x');
  return addresses === gateway || (parseRange(addresses)?.first === parseRange(cidr)?.last && marks.endsWith('x'));
}

interface SubjectProps {
  /** The label keys that the network's allocations use. */
  readonly keys: readonly string[];
  readonly by: string;
  readonly hasChanges: boolean;
  readonly onSelect: (by: string) => void;
}

/** The menu that selects what the map is colored by. It includes the labels of the network's allocations. */
function Subject({ keys, by, hasChanges, onSelect }: SubjectProps) {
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
