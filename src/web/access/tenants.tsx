import { useState } from 'preact/hooks';
import type { Tenant } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Field } from '../parts.tsx';
import { NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import type { TableColumn } from '../table/column.ts';
import { pageOf } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { LimitFields, type Limits, listOf, quotasOf } from './limits.tsx';
import { tenantsMatching } from './reach.ts';

/** The list of tenants, with their VRFs, networks, and quotas. */
export function Tenants({ client, live, route }: PageProps) {
  /** The tenant in the edit dialog. Its name is empty if it is being added. */
  const [edited, setEdited] = useState<Tenant>();
  const [removed, setRemoved] = useState<Tenant>();

  const columns: readonly TableColumn<Tenant>[] = [
    { name: 'name', title: 'Name', value: ({ name }) => name, canSort: true, look: 'text' },
    { name: 'vrfs', title: 'VRFs', value: ({ vrfs }) => vrfs.join(', '), look: 'text' },
    { name: 'networks', title: 'Networks', value: ({ networks }) => networks.length, look: 'medium', canSort: true },
    { name: 'addresses', title: 'Addresses', value: ({ addresses }) => addresses ?? 'any', look: 'medium' },
    { name: 'prefixes', title: 'Prefixes', value: ({ prefixes }) => prefixes ?? 'any', look: 'wide' },
    { name: 'requests', title: 'Requests per minute', value: ({ requests }) => requests ?? 'any', look: 'wide' },
    {
      name: 'actions',
      title: '',
      look: 'actions',
      value: () => '',
      cell: (tenant) => (
        <>
          <button onClick={() => setEdited(tenant)}>Edit</button>
          <button class="danger" onClick={() => setRemoved(tenant)}>
            Delete
          </button>
        </>
      ),
    },
  ];

  return (
    <>
      <Table
        title="Tenants"
        route={route}
        live={live}
        columns={columns}
        filters={[TEXT_FILTER, ...NETWORK_FILTERS]}
        load={async (request) => {
          const { ofNetworks, filters } = splitFilters(request.filters);
          return pageOf(await tenantsMatching(client, ofNetworks), columns, { ...request, filters });
        }}
        keyOf={({ name }) => name}
        concerns={({ type }) => type.startsWith('tenant')}
        path="/api/v1/tenants"
        version={client}
        empty="There is no tenant yet. Each sees only its own VRFs and networks."
      >
        <button type="button" class="primary" onClick={() => setEdited(newTenant())}>
          Add a tenant
        </button>
      </Table>
      {edited && <EditTenant client={client} tenant={edited} onClose={() => setEdited(undefined)} />}
      {removed && (
        <Dialog
          title={`Delete ${removed.name}?`}
          action="Delete"
          isDangerous
          onClose={() => setRemoved(undefined)}
          onSubmit={() => client.tokens.removeTenant(removed.name)}
        >
          <p>Its networks stay, and belong to nobody. A tenant with tokens is not deleted.</p>
          <CurlCommand method="DELETE" path={`/api/v1/tenants/${encodeURIComponent(removed.name)}`} />
        </Dialog>
      )}
    </>
  );
}

function newTenant(): Tenant {
  return { name: '', vrfs: [], networks: [], addresses: null, prefixes: null, requests: null };
}

interface EditProps extends Pick<PageProps, 'client'> {
  readonly tenant: Tenant;
  readonly onClose: () => void;
}

function EditTenant({ client, tenant, onClose }: EditProps) {
  const limitText = (limit: number | null) => (limit === null ? '' : String(limit));
  const [name, setName] = useState(tenant.name);
  const [vrfs, setVrfs] = useState(tenant.vrfs.join(', '));
  const [networks, setNetworks] = useState(tenant.networks.join(', '));
  const [limits, setLimits] = useState<Limits>({
    addresses: limitText(tenant.addresses),
    prefixes: limitText(tenant.prefixes),
    requests: limitText(tenant.requests),
  });

  // An omitted limit would keep its value, so an empty field must be sent as null.
  const quotas = { addresses: null, prefixes: null, requests: null, ...quotasOf(limits) };
  const body = { name: name.trim(), vrfs: listOf(vrfs), networks: listOf(networks), ...quotas };
  const save = async () => {
    // The API would silently replace an existing tenant with the same name.
    if (tenant.name === '' && (await client.tokens.tenants()).some((each) => each.name === body.name)) {
      throw new Error(`The tenant ${body.name} already exists: edit it, or choose another name`);
    }
    await client.tokens.setTenant(body);
  };

  return (
    <Dialog
      title={tenant.name === '' ? 'Add a tenant' : `Edit ${tenant.name}`}
      action="Save"
      onClose={onClose}
      onSubmit={save}
    >
      {tenant.name === '' && <Field label="Name" value={name} onInput={setName} placeholder="acme" isRequired />}
      <Field label="VRFs" value={vrfs} onInput={setVrfs} placeholder="blue, green" />
      <Field label="Networks in shared VRFs" value={networks} onInput={setNetworks} placeholder="web, 10.1.0.0/24" />
      <LimitFields value={limits} onChange={setLimits} />
      <CurlCommand method="POST" path="/api/v1/tenants" body={body} />
    </Dialog>
  );
}
