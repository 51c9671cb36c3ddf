import type { Network, NetworkSummary } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { linkTo } from '../route.ts';
import { AddressTable } from './addresses/list.tsx';
import { NetworkChanges } from './changes.tsx';
import { MapSection } from './map-section.tsx';
import type { RangeForm } from './range-forms.tsx';
import { Pools, ReservationTable, SettingList } from './settings.tsx';
import { useChanges } from './use-changes.ts';
import { UseOverTime } from './use-over-time.tsx';

interface TabProps extends PageProps, NonNullable<NetworkSummary['addresses']> {
  readonly network: Network;
  /** Called with the addresses that are selected in the map. */
  readonly onRange: (addresses: string) => void;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** Each tab's name in the URL, title, component, and required permission. */
const TABS = [
  ['', 'Addresses', AddressTable, 'read'],
  ['map', 'Map', MapTab, 'read'],
  ['usage', 'Usage', UsageTab, 'read'],
  ['settings', 'Settings', SettingList, 'read'],
  ['changes', 'Changes', ChangesTab, 'audit'],
] as const;

/** The tabs of a network's page. The URL selects the current tab. */
export function NetworkTabs(props: TabProps) {
  const { route, can } = props;
  const { query } = route;
  const wanted = query.get('tab') ?? (query.has('at') || query.has('by') ? 'map' : '');
  const tabs = TABS.filter(([, , , permission]) => can(permission));
  const [current, , Content] = tabs.find(([tab]) => tab === wanted) ?? TABS[0];
  return (
    <>
      <nav class="parts" aria-label="Network">
        {tabs.map(([tab, title]) => (
          <a key={tab} href={linkTo('networks', route.id, { tab })} aria-current={tab === current ? 'page' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <div class={`network-tab of-${current}`}>
        <Content {...props} />
      </div>
    </>
  );
}

function MapTab(props: TabProps) {
  const { route, can, network, stats } = props;
  const changes = useChanges(props, route.query.get('by') === 'change' && can('audit') ? network.id : undefined);
  return (
    <div class="network">
      <MapSection {...props} changes={changes.value} />
      <div>
        <ReservationTable {...props} />
        <Pools network={network} stats={stats} />
      </div>
    </div>
  );
}

function UsageTab({ client, network, stats }: TabProps) {
  return <UseOverTime client={client} network={network} reserved={stats.reserved_ips} />;
}

function ChangesTab(props: TabProps) {
  return <NetworkChanges {...props} changes={useChanges(props, props.network.id)} />;
}
