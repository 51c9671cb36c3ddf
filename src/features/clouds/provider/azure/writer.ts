import { type CreateSubnet, type DeleteSubnet, type ProviderAction } from '../../drift/action.ts';
import {
  actionCidrOf,
  cloudRouterOf,
  fiveReservedIn,
  formatUsers,
  recheck,
  requireRouter,
  requireThat,
} from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { PlannedCall, ProviderWriter, SubnetInspection } from '../writer.ts';
import type { AzureApi } from './api.ts';
import { azureCallOf } from './operations.ts';
import {
  azureIdOf,
  azurePathOf,
  type AzureSubnet,
  markedName,
  parentOf,
  translateAzureSubnet,
  VirtualNetwork,
} from './resources.ts';
import type { AzureSettings } from './settings.ts';

// https://learn.microsoft.com/azure/azure-resource-manager/management/resource-name-rules
/** A subnet name may have 80 characters, of which the mark takes 44. */
const NAME = /^[A-Za-z0-9][\w.-]{0,35}$/;
/** Azure's services find their subnets by exactly these names, which leave no room for the mark. */
const FIXED_NAME = /^(?:Gateway|AzureFirewall|AzureFirewallManagement|AzureBastion|RouteServer)Subnet$/i;
/** The form of a network or subnet ID. The ID becomes part of a URL path, so no segment may end with a dot, which rules out `..`. */
const ID = /^[\p{L}\p{N}_().-]+(?<!\.)(?:\/[\w.-]+(?<!\.))+$/u;
const CREATE = 'Subnets_CreateOrUpdate';
const DELETE = 'Subnets_Delete';

/** Creates and deletes subnets of Azure. */
export function azureWriter(api: AzureApi, settings: AzureSettings): ProviderWriter {
  return {
    actions: ['create_subnet', 'delete_subnet'],
    callsOf: (action) => callsOf(action, settings),
    reservedIn: (action) => ({
      gateway: cloudRouterOf(actionCidrOf(action)),
      reserved: fiveReservedIn(actionCidrOf(action)).sort(),
    }),
    async inspect(action, signal) {
      recheck(() => callsOf(action, settings));
      if (action.kind === 'create_subnet') {
        return inspectCreation(api, action, settings, await readSubnets(api, action, action.parent ?? '', signal));
      }
      const subnets = await readSubnets(api, action, parentOf(action.subnet), signal).catch((error: unknown) => {
        if (error instanceof ProviderError && error.failure === 'gone') return [];
        throw error;
      });
      return inspectDeletion(api, action as DeleteSubnet, subnets);
    },
  };
}

function callsOf(action: ProviderAction, { subscriptions, regions, hasOutboundAccess }: AzureSettings): PlannedCall[] {
  const { kind, account, region } = action;

  // Refuse an action in an account or region that the provider does not read.
  const accounts = subscriptions.map((id) => `azure:${id}`);
  requireThat(
    accounts.includes(account),
    'account',
    `an account that the provider reads, such as ${accounts[0] ?? ''}`,
  );
  requireThat(regions.includes(region), 'region', `a region that the provider reads, such as ${regions[0] ?? ''}`);

  if (kind === 'delete_subnet') {
    requireThat(isId(action.subnet, 3), 'subnet', 'GROUP/NETWORK/NAME in lowercase, such as shop/main/web');
    return [{ operation: DELETE, detail: `subnet=${action.subnet}` }];
  }

  requireThat(kind === 'create_subnet', 'kind', 'create_subnet or delete_subnet in Azure');
  requireThat(isId(action.parent ?? '', 2), 'parent', 'GROUP/NETWORK in lowercase, such as shop/main');
  requireThat(
    NAME.test(action.name),
    'name',
    'up to 36 letters, digits, and . _ - that begin with a letter or a digit',
  );
  requireThat(
    !FIXED_NAME.test(action.name),
    'name',
    `other than ${action.name}: Azure needs exactly that name, and ippool would append its mark; create this subnet in Azure, and import it`,
  );

  const { family, prefixLength: length } = actionCidrOf(action);
  requireThat(family === 4, 'cidr', 'IPv4: every Azure subnet needs an IPv4 prefix');
  requireThat(length >= 2 && length <= 29, 'cidr', `a /2 to a /29 in Azure, not a /${length}`);
  requireRouter(action, 'Azure');
  requireThat(action.zone === undefined, 'zone', 'omitted: an Azure subnet spans all zones of its region');

  return [
    {
      operation: CREATE,
      detail: `subnet=${newIdOf(action)} addressPrefix=${action.cidr} defaultOutboundAccess=${hasOutboundAccess}`,
    },
  ];
}

/** Reads the subnets of a virtual network. The network's path does not include its region, so the region is checked here. */
async function readSubnets(
  api: AzureApi,
  action: ProviderAction,
  network: string,
  signal: AbortSignal,
): Promise<AzureSubnet[]> {
  const { location, properties } = await api.get(
    'VirtualNetworks_Get',
    pathIn(action, network),
    VirtualNetwork,
    signal,
  );
  if (location === action.region) return properties.subnets ?? [];
  throw new ProviderError('denied', `The network ${network} is in ${location}, not in ${action.region}`);
}

function inspectCreation(
  api: AzureApi,
  action: CreateSubnet,
  settings: AzureSettings,
  subnets: readonly AzureSubnet[],
): SubnetInspection {
  const ours = subnets.find(({ name }) => name.endsWith(markedName('', action.mark)));
  if (!ours) {
    // Without `defaultOutboundAccess`, this version of the API gives VMs implicit internet access.
    const body = { properties: { addressPrefix: action.cidr, defaultOutboundAccess: settings.hasOutboundAccess } };
    return {
      subnet: subnets.map(translateAzureSubnet).find((each) => each?.cidrs.includes(action.cidr)),
      next: azureCallOf(api, CREATE, pathIn(action, newIdOf(action)), { method: 'PUT', body }),
    };
  }
  if (ours.properties.provisioningState === 'Failed') {
    throw new ProviderError(
      'denied',
      `Azure created ${azureIdOf(ours.id)}, but its state is Failed: delete it in Azure`,
    );
  }
  return { subnet: translateAzureSubnet(ours), ...(isChanging(ours) && { isPending: true }) };
}

function inspectDeletion(api: AzureApi, action: DeleteSubnet, subnets: readonly AzureSubnet[]): SubnetInspection {
  const found = subnets.find(({ id }) => azureIdOf(id) === action.subnet);
  if (!found) return {};
  const subnet = translateAzureSubnet(found);
  if (isChanging(found)) return { subnet, isPending: true };
  const { ipConfigurations = [], applicationGatewayIPConfigurations = [], ...others } = found.properties;
  const { ipConfigurationProfiles = [], resourceNavigationLinks = [], serviceAssociationLinks = [] } = others;
  const usedBy = formatUsers(
    [ipConfigurations.length + applicationGatewayIPConfigurations.length, 'IP configuration', 'IP configurations'],
    [
      ipConfigurationProfiles.length + resourceNavigationLinks.length + serviceAssociationLinks.length,
      'service',
      'services',
    ],
  );
  return { subnet, usedBy, next: azureCallOf(api, DELETE, pathIn(action, action.subnet), { method: 'DELETE' }) };
}

function isChanging({ properties: { provisioningState = 'Succeeded' } }: AzureSubnet): boolean {
  return !['Succeeded', 'Failed', 'Canceled'].includes(provisioningState);
}

const isId = (id: string, segments: number) =>
  ID.test(id) && id === id.toLowerCase() && id.split('/').length === segments;
const newIdOf = ({ parent = '', name, mark }: CreateSubnet) => `${parent}/${markedName(name, mark)}`;
const pathIn = ({ account }: ProviderAction, id: string) => azurePathOf(account.slice('azure:'.length), id);
