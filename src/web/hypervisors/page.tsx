import { useState } from 'preact/hooks';
import { sortedNetworksOf } from '../../api/wording/host-networks.ts';
import { describeSettings } from '../../api/wording/host-settings.ts';
import type { Hypervisor } from '../../api/schemas/hypervisors.ts';
import type { Client, Host } from '../../client/client.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { Age } from '../age.tsx';
import { useLoaded } from '../live.ts';
import { NetworkLink } from '../networks/names.tsx';
import type { PageProps } from '../page.ts';
import { amount, CommandText, CopyButton, ErrorMessage, Pending, counted } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { TEXT_FILTER } from '../table/filter.ts';
import { LocalTable } from '../table/table.tsx';
import { MoveAllVms } from '../vm/move.tsx';
import { AddHypervisor } from './add.tsx';
import { DeclareDead, RemoveHost, Resume } from './forms.tsx';
import { HoldList, MissingVms } from './kept.tsx';
import { AgentStatusBadge } from './status.tsx';

/** The polling interval, in milliseconds. The page polls because an agent that falls silent causes no event. */
const POLL_MS = 10_000;

const FORMS = { Resume, 'Declare dead': DeclareDead, 'Move VMs': MoveAllVms, Remove: RemoveHost } as const;
type Action = keyof typeof FORMS;

type Row = Hypervisor & {
  /** What the hypervisor's agent has reported, if it has one. */
  readonly host: Host | undefined;
};

const hasAgent = ({ host }: Row) => host !== undefined;

const COLUMNS: readonly TableColumn<Row>[] = [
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
    name: 'vms',
    title: 'VMs',
    look: 'number vm-count',
    canSort: true,
    value: ({ vms }) => vms ?? undefined,
    cell: ({ vms }) => (vms === null ? '…' : amount(vms)),
  },
  {
    name: 'status',
    title: 'Agent',
    canSort: true,
    value: ({ status }) => (status === 'no_agent' ? 'none' : status),
    cell: ({ status }) => <AgentStatusBadge status={status} />,
  },
  {
    name: 'agent_version',
    title: 'Version',
    isNeededFor: hasAgent,
    look: 'wide',
    canSort: true,
    value: ({ host }) => host?.agent_version ?? '',
    cell: ({ host }) => host && (host.agent_version ?? 'Unknown'),
  },
  {
    name: 'last_seen',
    title: 'Last seen',
    isNeededFor: ({ last_seen }) => last_seen !== null,
    look: 'medium',
    canSort: true,
    value: ({ last_seen }) => last_seen ?? undefined,
    cell: ({ last_seen }) => last_seen !== null && <Age since={last_seen} suffix=" ago" />,
  },
  {
    name: 'in_step',
    title: 'DHCP and DNS',
    isNeededFor: hasAgent,
    look: 'text step',
    canSort: true,
    value: ({ host }) => host && String(host.in_step),
    cell: ({ host }) => host && <Step host={host} />,
  },
  { name: 'problems', value: ({ problems }) => problems.join('; ') },
  {
    name: 'networks',
    title: 'Networks',
    isNeededFor: hasAgent,
    look: 'wide',
    value: ({ host }) => host?.networks.map(({ cidr }) => cidr).join(' '),
    cell: ({ host }) =>
      host && (
        <>
          {host.networks.length > 0 && (
            <details open={host.networks.length <= 2}>
              <summary>{counted(host.networks.length, 'network')}</summary>
              {sortedNetworksOf(host).map(({ id, cidr, vrf, name }) => (
                <span key={id} class="served">
                  <NetworkLink id={id} cidr={cidr} name={name} />{' '}
                  {vrf !== 'default' && <small class="tag">VRF {vrf}</small>}
                </span>
              ))}
            </details>
          )}
          {describeSettings(host) && <small class="below">{describeSettings(host)}</small>}
        </>
      ),
  },
  {
    name: 'awaited',
    title: 'Wait',
    isNeededFor: ({ awaited }) => awaited,
    look: 'text',
    canSort: true,
    value: ({ awaited }) => String(awaited),
    cell: (row) => row.awaited && <Awaited {...row} />,
  },
];

/** Marks a hypervisor that new VMs wait for. The problems of an agent are shown in another column. */
function Awaited({ host, problems }: Row) {
  return (
    <>
      <small class="pill alarm">Awaited</small>
      {!host && problems.map((problem) => <small class="below">{problem}</small>)}
    </>
  );
}

/** Shows whether the DHCP and DNS of a hypervisor match the allocations, and if not, why. */
function Step({ host }: { readonly host: Host }) {
  const { status, in_step, problems, holds = [], missing_vms } = host;
  return (
    <>
      {status === 'online' ? (
        <small class={`pill ${in_step ? 'good' : 'alarm'}`}>{in_step ? 'In step' : 'Out of step'}</small>
      ) : (
        <small class="pill">Unknown</small>
      )}
      {problems.map((problem) => (
        <small class="below">{problem}</small>
      ))}
      {holds.length > 0 && <HoldList holds={holds} />}
      {missing_vms.length > 0 && <MissingVms vms={missing_vms} />}
    </>
  );
}

function HowToConnect() {
  const setup = `ippool setup libvirt --server ${shellWord(consoleUrlOf(''))}`;
  return (
    <>
      No hypervisor has reported yet. To connect another machine, an admin chooses Add hypervisor. If libvirt runs on
      the service's own machine, run this there as root:
      <CommandText look="block" text={setup} />
      <CopyButton text={setup} />
      <p>
        It creates a NAT network; add <code>--bridge br0</code> to use a bridge that you have. A hypervisor that uses
        only a hook appears here when it starts its first VM.
      </p>
    </>
  );
}

function actionsFor({ status, vms, awaited }: Row, can: PageProps['can']): Action[] {
  const isDead = status === 'dead' || status === 'retired';
  // Offer to move a dead hypervisor's VMs before it can be removed. Removing it would end the warning about its VMs, and each of them could
  // then be moved only with `force`.
  if (isDead && vms !== 0) return ['Move VMs'];
  if (!can('operate')) return [];
  if (isDead) return ['Remove'];

  const actions: Action[] = awaited ? ['Resume'] : [];
  return status === 'online' ? actions : [...actions, 'Declare dead'];
}

async function loadRows(client: Client): Promise<Row[]> {
  const all = await client.hosts.listAll();
  return all.map((each) => ({ ...each, host: 'in_step' in each ? each : undefined }));
}

/** All hypervisors, with or without an agent. */
export function HypervisorsPage({ client, live, route, can }: PageProps) {
  const { value, error } = useLoaded(
    live,
    () => loadRows(client),
    [],
    ({ type }) => /^(?:host|ip|reservation|loss|wait)_/.test(type),
    () => POLL_MS,
  );
  const [chosen, choose] = useState<{ readonly action: Action; readonly name: string }>();
  const [isAdding, setAdding] = useState(false);
  if (!value) return <Pending error={error} />;

  const actions: TableColumn<Row> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (row) =>
      actionsFor(row, can).map((action) => (
        <button
          type="button"
          key={action}
          class={row.host && (action === 'Declare dead' || action === 'Remove') ? 'danger' : ''}
          onClick={() => choose({ action, name: row.name })}
        >
          {action}
        </button>
      )),
  };

  const Form = chosen && FORMS[chosen.action];
  return (
    <div class="inventory">
      <LocalTable
        title="Hypervisors"
        route={route}
        rows={value}
        columns={can('allocate') ? [...COLUMNS, actions] : COLUMNS}
        filters={[TEXT_FILTER]}
        keyOf={({ name }) => name}
        note={<ErrorMessage error={error} />}
        path="/api/v1/hypervisors"
        empty={<HowToConnect />}
      >
        {can('admin') && (
          <button type="button" class="primary" onClick={() => setAdding(true)}>
            Add hypervisor
          </button>
        )}
      </LocalTable>
      {isAdding && <AddHypervisor client={client} onClose={() => setAdding(false)} />}
      {Form && <Form client={client} name={chosen.name} onClose={() => choose(undefined)} />}
    </div>
  );
}
