import { useState } from 'preact/hooks';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { parseAddress } from '../../net/address.ts';
import { parseRange } from '../../net/range.ts';
import { idsMatching } from '../networks/matching.ts';
import type { PageProps } from '../page.ts';
import { Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { Column } from '../table/column.ts';
import { type Filter, NETWORK_FILTERS } from '../table/filter.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { Allocate } from './allocate.tsx';
import { AddTag, Release, Renew } from './forms.tsx';
import { addressesOf } from './addresses.ts';
import { Timeline } from './timeline.tsx';

/** Most matches of a search. */
const MATCHES = 100;

const FILTERS: readonly Filter[] = [
  { name: 'text', title: 'Search', example: 'Address, VM, MAC, name, or tag' },
  ...NETWORK_FILTERS,
  { name: 'tag', title: 'Tag', example: 'rack-7' },
  { name: 'vrf', title: 'VRF', example: 'default' },
];

const COLUMNS: readonly Column<NetworkAllocation>[] = [
  {
    name: 'ip',
    title: 'Address',
    value: addressesOf,
    cell: (allocation) => (
      <>
        <a class="address" href={linkTo('allocations', allocation.id)}>
          {addressesOf(allocation)}
        </a>{' '}
        {allocation.vrf !== 'default' && (
          <small class="tag" title="VRF">
            {allocation.vrf}
          </small>
        )}
      </>
    ),
  },
  { name: 'vm_id', title: 'VM', value: ({ vm_id }) => vm_id, look: 'text' },
  { name: 'nic', value: ({ nic }) => nic },
  { name: 'hostname', title: 'Host name', value: ({ hostname }) => hostname, look: 'medium text' },
  { name: 'mac', title: 'MAC', value: ({ mac }) => mac, look: 'wide address' },
  {
    name: 'network',
    title: 'Network',
    value: ({ network }) => network,
    cell: ({ network, network_id }) => (
      <a class="address" href={linkTo('networks', network_id)}>
        {network}
      </a>
    ),
    look: 'medium',
  },
  { name: 'vrf', value: ({ vrf }) => vrf },
  { name: 'tags', title: 'Tags', value: ({ tags }) => tags.join(' '), look: 'wide text' },
  { name: 'description', value: ({ description }) => description },
  { name: 'allocated_at', value: ({ allocated_at }) => allocated_at },
  {
    name: 'expires_at',
    title: 'Lease ends',
    value: ({ expires_at }) => expires_at,
    cell: ({ expires_at }) => expires_at !== null && <Time at={expires_at} />,
    look: 'wide',
  },
  { name: 'id', value: ({ id }) => id },
];

/** What is allocated, and to which VM. */
export function AllocationsPage({ client, live, route, can }: PageProps) {
  const [form, setForm] = useState<{ name: 'release' | 'renew' | 'tag'; of: readonly NetworkAllocation[] }>();
  const [isAllocating, setAllocating] = useState(false);
  const text = route.query.get('text')?.trim() ?? '';
  const vrf = route.query.get('vrf');
  const canAllocate = can('POST /api/v1/allocations');
  const close = () => setForm(undefined);
  const props = { client, allocations: form?.of ?? [], onClose: close };
  return (
    <>
      <Table
        title="Allocations"
        route={route}
        live={live}
        columns={COLUMNS}
        filters={FILTERS}
        load={(request) => {
          const { text: _, ...filters } = request.filters;
          const { cursor, limit } = request;
          return text.length < 2
            ? client.allocations.page(filters, { cursor, limit })
            : search(client, text, { ...request, filters });
        }}
        keyOf={({ id }) => id}
        concerns={({ type }) => type.startsWith('ip_')}
        path={text.length < 2 ? '/api/v1/allocations' : `/api/v1/search?${new URLSearchParams({ q: text }).toString()}`}
        {...(parseAddress(text) && route.query.size === 1 && { noMatch: `Nobody has ${text} now.` })}
        empty={
          <>
            No VM has an address yet.{' '}
            {canAllocate && (
              <button type="button" onClick={() => setAllocating(true)}>
                Allocate the first one
              </button>
            )}
          </>
        }
        actions={
          canAllocate
            ? (of) => (
                <>
                  <button type="button" onClick={() => setForm({ name: 'release', of })}>
                    Release
                  </button>
                  {of.every(({ expires_at }) => expires_at !== null) && (
                    <button type="button" onClick={() => setForm({ name: 'renew', of })}>
                      Renew
                    </button>
                  )}
                  <button type="button" onClick={() => setForm({ name: 'tag', of })}>
                    Tag
                  </button>
                </>
              )
            : undefined
        }
      >
        {canAllocate && (
          <button type="button" class="primary" onClick={() => setAllocating(true)}>
            Allocate
          </button>
        )}
      </Table>
      {live && text.length >= 2 && (
        <Timeline
          client={client}
          live={live}
          of={parseAddress(text) ? { ip: text, ...(vrf !== null && { vrf }) } : { vm_id: text }}
        />
      )}
      {isAllocating && <Allocate client={client} onClose={() => setAllocating(false)} />}
      {form?.name === 'release' && <Release {...props} />}
      {form?.name === 'renew' && <Renew {...props} />}
      {form?.name === 'tag' && <AddTag {...props} />}
    </>
  );
}

/** The matches of a search that pass the filters. An address finds itself only, so that its timeline stays in view. */
async function search(client: Client, text: string, request: RowsRequest) {
  const { account, platform, tier, region, ...filters } = request.filters;
  let { allocations } = await client.search(text, { limit: MATCHES });
  const address = parseAddress(text);
  if (address)
    allocations = allocations.filter((allocation) => {
      const range = parseRange(addressesOf(allocation));
      return range !== undefined && range.first <= address.value && address.value <= range.last;
    });
  if ((account ?? platform ?? tier ?? region) !== undefined) {
    const ids = await idsMatching(client, { account, platform, tier, region });
    allocations = allocations.filter(({ network_id }) => ids.has(network_id));
  }
  return pageOf(allocations, COLUMNS, { ...request, filters, sort: 'ip' });
}
