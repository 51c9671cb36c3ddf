import { useEffect, useState } from 'preact/hooks';
import type { Host } from '../../client/client.ts';
import { Age } from '../age.tsx';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CommandText, CopyButton, Pending, Problem } from '../parts.tsx';
import { urlOf } from '../root.ts';
import { linkTo } from '../route.ts';
import type { Column } from '../table/column.ts';
import { TEXT_FILTER } from '../table/filter.ts';
import { LocalTable } from '../table/table.tsx';
import { DeclareDead, RemoveHost } from './forms.tsx';
import { Holds, MissingVms } from './kept.tsx';

/** An agent that falls silent causes no event, so the page asks again after this time; milliseconds. */
const POLL_MS = 10_000;

/** The title and the look of each status. */
const STATUSES = {
  online: ['Online', 'good'],
  offline: ['Offline', 'alarm'],
  dead: ['Declared dead', ''],
} as const;

const COLUMNS: readonly Column<Host>[] = [
  {
    name: 'name',
    title: 'Hypervisor',
    look: 'text',
    canSort: true,
    value: ({ name }) => name,
    cell: ({ name }) => (
      <a class="lead" href={linkTo('vms', undefined, { host: name })} title="Show its VMs">
        {name}
      </a>
    ),
  },
  {
    name: 'status',
    title: 'Agent',
    canSort: true,
    value: ({ status }) => status,
    cell: ({ status }) => <small class={`pill ${STATUSES[status][1]}`}>{STATUSES[status][0]}</small>,
  },
  {
    name: 'agent_version',
    title: 'Version',
    look: 'wide',
    canSort: true,
    value: ({ agent_version }) => agent_version ?? '',
    cell: ({ agent_version }) => agent_version ?? 'Unknown',
  },
  {
    name: 'last_seen',
    title: 'Last seen',
    look: 'medium',
    canSort: true,
    value: ({ last_seen }) => last_seen,
    cell: ({ last_seen }) => <Age since={last_seen} suffix=" ago" />,
  },
  {
    name: 'in_step',
    title: 'DHCP and DNS',
    look: 'text step',
    canSort: true,
    value: ({ in_step }) => String(in_step),
    cell: (host) => <Step host={host} />,
  },
  { name: 'problems', value: ({ problems }) => problems.join('; ') },
  {
    name: 'networks',
    title: 'Networks',
    look: 'wide',
    value: ({ networks }) => networks.map(({ cidr }) => cidr).join(' '),
    cell: ({ networks }) =>
      networks.map(({ id, cidr, vrf }) => (
        <div key={id}>
          <a class="address" href={linkTo('networks', id)}>
            {cidr}
          </a>{' '}
          {vrf !== 'default' && <small class="tag">VRF {vrf}</small>}
        </div>
      )),
  },
];

/** Whether the DHCP and DNS of a hypervisor match the allocations, and if not, why. */
function Step({ host }: { readonly host: Host }) {
  const { status, in_step, problems, restored_at, holds = [], missing_vms = [] } = host;
  const notes = [
    ...problems,
    ...(restored_at === null ? [] : ['A backup was restored, and the agent has not registered its VMs again yet.']),
  ];
  return (
    <>
      {status === 'online' ? (
        <small class={`pill ${in_step ? 'good' : 'alarm'}`}>{in_step ? 'In step' : 'Out of step'}</small>
      ) : (
        <small class="pill">Unknown</small>
      )}
      {notes.map((note) => (
        <small class="below">{note}</small>
      ))}
      {holds.length > 0 && <Holds holds={holds} />}
      {missing_vms.length > 0 && <MissingVms vms={missing_vms} />}
    </>
  );
}

function HowToConnect() {
  const setup = `ippool setup libvirt --server ${urlOf('')}`;
  return (
    <>
      No agent has reported yet. To connect a libvirt host, run this on it as root:
      <CommandText look="block" text={setup} />
      <CopyButton text={setup} />
      <p>
        It creates a NAT network; add <code>--bridge br0</code> to use a bridge that you have. Hypervisors that use only
        a hook are not listed here.
      </p>
    </>
  );
}

/** The hypervisors that run an agent. */
export function HypervisorsPage({ client, live, route, can }: PageProps) {
  const [round, setRound] = useState(0);
  const { value, error } = useLoaded(
    live,
    () => client.hosts.list(),
    [round],
    ({ type }) => /^(?:host|reservation)_/.test(type),
  );
  useEffect(() => {
    const timer = setTimeout(() => setRound(round + 1), POLL_MS);
    return () => clearTimeout(timer);
  }, [round]);
  const [chosen, choose] = useState<Host>();
  if (!value) return <Pending error={error} />;
  const actions: Column<Host> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (host) =>
      host.status !== 'online' && (
        <button type="button" onClick={() => choose(host)}>
          {host.status === 'dead' ? 'Remove' : 'Declare dead'}
        </button>
      ),
  };
  const Form = chosen?.status === 'dead' ? RemoveHost : DeclareDead;
  return (
    <div class="inventory">
      <LocalTable
        title="Hypervisors"
        route={route}
        rows={value}
        columns={can('operate') ? [...COLUMNS, actions] : COLUMNS}
        filters={[TEXT_FILTER]}
        keyOf={({ name }) => name}
        note={<Problem error={error} />}
        path="/api/v1/hosts"
        empty={<HowToConnect />}
      />
      {chosen && <Form client={client} name={chosen.name} onClose={() => choose(undefined)} />}
    </div>
  );
}
