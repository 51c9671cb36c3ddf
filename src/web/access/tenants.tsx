import { useState } from 'preact/hooks';
import type { Client, Tenant } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Field } from '../parts.tsx';
import { listOf } from '../settings/setting.ts';
import { NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import type { TableColumn } from '../table/column.ts';
import { pageOf } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { LimitFields, type Limits, quotasOf } from './limits.tsx';
import { existingNetworks, tenantsMatching } from './reach.ts';

/** A tenant without its deleted networks. */
interface ShownTenant extends Tenant {
  /** The name of each network, or else its CIDR, in the order of `networks`. */
  readonly network_names: readonly string[];
}

async function loadTenants(client: Client, filters: Readonly<Record<string, string>>): Promise<ShownTenant[]> {
  const tenants = await tenantsMatching(client, filters);
  const ids = tenants.flatMap(({ networks }) => networks);
  const byId = new Map((await existingNetworks(client, ids)).map((network) => [network.id, network]));

  return tenants.map((tenant) => {
    const networks = tenant.networks.flatMap((id) => byId.get(id) ?? []);
    const names = networks.map(({ name, cidr }) => name || cidr);
    // Networks in different VRFs can have the same name, and then only their IDs tell them apart.
    const network_names = networks.map(({ id, name, cidr }) => {
      const shown = name || cidr;
      return names.indexOf(shown) === names.lastIndexOf(shown) ? shown : id;
    });
    return { ...tenant, networks: networks.map(({ id }) => id), network_names };
  });
}

/** The list of tenants, with their VRFs, networks, and quotas. */
export function Tenants({ client, live, route }: PageProps) {
  /** The tenant in the edit dialog. Its name is empty if it is being added. */
  const [edited, setEdited] = useState<ShownTenant>();
  const [removed, setRemoved] = useState<Tenant>();

  const columns: readonly TableColumn<ShownTenant>[] = [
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
          return pageOf(await loadTenants(client, ofNetworks), columns, { ...request, filters });
        }}
        keyOf={({ name }) => name}
        concerns={({ type }) => /^(?:tenant|network)/.test(type)}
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

function newTenant(): ShownTenant {
  return { name: '', vrfs: [], networks: [], network_names: [], addresses: null, prefixes: null, requests: null };
}

interface EditProps extends Pick<PageProps, 'client'> {
  readonly tenant: ShownTenant;
  readonly onClose: () => void;
}

function EditTenant({ client, tenant, onClose }: EditProps) {
  const limitText = (limit: number | null) => (limit === null ? '' : String(limit));
  const [name, setName] = useState(tenant.name);
  const [vrfs, setVrfs] = useState(tenant.vrfs.join(', '));
  const shownNetworks = tenant.network_names.join(', ');
  const [networks, setNetworks] = useState(shownNetworks);
  const [limits, setLimits] = useState<Limits>({
    addresses: limitText(tenant.addresses),
    prefixes: limitText(tenant.prefixes),
    requests: limitText(tenant.requests),
  });

  // An omitted limit would keep its value, so an empty field must be sent as null.
  const quotas = { addresses: null, prefixes: null, requests: null, ...quotasOf(limits) };
  const idOf = (shown: string) => tenant.networks[tenant.network_names.indexOf(shown)] ?? shown;
  const body = {
    name: name.trim(),
    vrfs: listOf(vrfs),
    ...(networks !== shownNetworks && { networks: listOf(networks).map(idOf) }),
    ...quotas,
  };
  const refuseTaken = async () => {
    // The API would silently change an existing tenant with the same name.
    if (tenant.name === '' && (await client.tokens.tenants()).some((each) => each.name === body.name)) {
      throw new Error(`The tenant ${body.name} already exists: edit it, or choose another name`);
    }
  };

  return (
    <Dialog
      title={tenant.name === '' ? 'Add a tenant' : `Edit ${tenant.name}`}
      action="Save"
      input={JSON.stringify(body)}
      dryRun={refuseTaken}
      onClose={onClose}
      onSubmit={() => client.tokens.setTenant(body)}
    >
      {tenant.name === '' && <Field label="Name" value={name} onInput={setName} placeholder="acme" isRequired />}
      <Field label="VRFs" value={vrfs} onInput={setVrfs} placeholder="blue, green" />
      <Field label="Networks in shared VRFs" value={networks} onInput={setNetworks} placeholder="web, 10.1.0.0/24" />
      <LimitFields value={limits} onChange={setLimits} />
      <CurlCommand method="POST" path="/api/v1/tenants" body={body} />
    </Dialog>
  );
}
