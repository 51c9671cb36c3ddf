// https://docs.openstack.org/api-ref/network/v2/#subnets
import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../../drift/action.ts';
import type { Location } from '../../../observed/resource.ts';
import { actionCidrOf, formatUsers, recheck, requireThat } from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { newSubnetGatewayOf } from '../gateway.ts';
import { formatTagging, requireTags, retagged, type Tagging } from '../tags.ts';
import type { PlannedCall, ProviderCall, ProviderWriter, SubnetInspection } from '../writer.ts';
import type { NeutronChange } from './keystone.ts';
import type { Neutron } from './neutron.ts';
import { type Item, parseTag, translateNeutronSubnet } from './resources.ts';
import { ACCOUNT_PREFIX } from './steps.ts';

/** Whether ippool or Neutron picks the addresses of ports in a new subnet. If both did, they would eventually pick the same address. */
export type Allocator = 'ippool' | 'neutron';

/** Neutron, with a token that sees all of a project. */
interface Connection {
  readonly neutron: Neutron;
  readonly project: string;
}

const ID = /^[0-9a-f-]{32,36}$/;
/** The ports that Neutron removes itself when it deletes a subnet (AUTO_DELETE_PORT_OWNERS): its DHCP agent, and OVN's metadata port. */
const OWN_PORTS: readonly string[] = ['network:dhcp', 'network:distributed'];

/** Creates subnets in networks that exist. Neutron has no idempotency token, but refuses a second subnet with the same CIDR. */
export function neutronWriter(
  connect: (at: Location, signal: AbortSignal) => Promise<Connection>,
  allocator: Allocator,
): ProviderWriter {
  return {
    actions: ['create_subnet', 'delete_subnet', 'tag_subnet'],
    callsOf: (action) => callsOf(action, allocator),
    reservedIn: (action) => ({ gateway: newSubnetGatewayOf(action) }),
    async inspect(action, signal) {
      recheck(() => callsOf(action, allocator));
      const connection = await connect(action, signal);
      if (action.kind === 'create_subnet') return inspectCreation(connection, action, allocator);
      const { neutron } = connection;
      const [item] = await neutron.all('subnets', { id: [action.subnet] });
      if (!item) return {};
      await requireNetwork(connection, item.network_id);
      const [subnet] = translateNeutronSubnet(item);
      if (action.kind === 'tag_subnet') return { subnet, next: tagging(neutron, item, action) };
      const ports = await neutron.all('ports', { fixed_ips: [`subnet_id=${item.id}`] });
      const { length } = ports.filter(({ device_owner }) => !OWN_PORTS.includes(device_owner ?? ''));
      const next = call(neutron, 'delete_subnet', 'DELETE', `subnets/${item.id}`);
      return { subnet, usedBy: formatUsers([length, 'port', 'ports']), next };
    },
  };
}

/** The operations have the names of Neutron's policies. */
function callsOf(action: ProviderAction, allocator: Allocator): PlannedCall[] {
  requireThat(action.account.startsWith(ACCOUNT_PREFIX), 'account', `${ACCOUNT_PREFIX} followed by a project ID`);
  requireThat(
    action.kind !== 'add_range' && action.kind !== 'remove_range',
    'kind',
    'a subnet action: Neutron has no additional ranges',
  );
  if (action.kind !== 'create_subnet') requireThat(ID.test(action.subnet), 'subnet', 'the ID of a Neutron subnet');
  if (action.kind === 'delete_subnet') return [{ operation: 'delete_subnet', detail: `id=${action.subnet}` }];
  requireTags(action, /^\P{Cc}{1,255}$/u, 'at most 255 characters each as key=value, without control characters');
  const tags = formatTagging(action);
  if (action.kind === 'tag_subnet') return [{ operation: 'update_subnet_tags', detail: `id=${action.subnet} ${tags}` }];
  requireThat(ID.test(action.parent ?? ''), 'parent', 'the ID of the Neutron network in which to create the subnet');
  requireThat(action.name.length <= 255, 'name', 'at most 255 characters');
  const members = Object.entries(membersOf(action, allocator)).map(([name, value]) => `${name}=${value}`);
  return [
    { operation: 'create_subnet', detail: members.join(' ') },
    ...(allocator === 'ippool' ? [{ operation: 'update_subnet', detail: 'allocation_pools=[]' }] : []),
    ...(tags === '' ? [] : [{ operation: 'update_subnet_tags', detail: tags }]),
  ];
}

function membersOf(action: CreateSubnet, allocator: Allocator) {
  return {
    project_id: action.account.slice(ACCOUNT_PREFIX.length),
    network_id: action.parent ?? '',
    name: action.name,
    cidr: action.cidr,
    ip_version: actionCidrOf(action).family,
    gateway_ip: newSubnetGatewayOf(action),
    enable_dhcp: allocator === 'neutron',
    description: `${MARK_TAG}=${action.mark}`,
  };
}

async function inspectCreation(
  connection: Connection,
  action: CreateSubnet,
  allocator: Allocator,
): Promise<SubnetInspection> {
  const { neutron } = connection;
  const members = membersOf(action, allocator);
  await requireNetwork(connection, members.network_id);
  const items = await neutron.all('subnets', { network_id: [members.network_id] });
  const own = items.find((item) => translateNeutronSubnet(item)[0]?.tags?.[MARK_TAG] === action.mark);
  if (!own) {
    const subnet = items.flatMap(translateNeutronSubnet).find(({ cidrs }) => cidrs.includes(action.cidr));
    return { subnet, next: call(neutron, 'create_subnet', 'POST', 'subnets', { subnet: members }) };
  }
  const [subnet] = translateNeutronSubnet(own);
  if (allocator === 'neutron' || !own.allocation_pools?.length) return { subnet, next: tagging(neutron, own, action) };
  // The pools are cleared in a second call, because on creation Neutron takes an empty list to mean the whole subnet.
  return {
    subnet,
    next: call(neutron, 'update_subnet', 'PUT', `subnets/${own.id}`, { subnet: { allocation_pools: [] } }),
  };
}

/**
 * Checks that the project owns the network. A subnet is listed under its network's project, so an action that names another project would
 * change something that the approvers have not seen.
 */
async function requireNetwork({ neutron, project }: Connection, id: string): Promise<void> {
  if ((await neutron.all('networks', { id: [id], project_id: [project] })).length > 0) return;
  throw new ProviderError('denied', `The project ${project} has no network ${id}: name the project that owns it`);
}

/** Builds the call that replaces all tags at once. Tags that the action does not name keep their exact text. */
function tagging(
  neutron: Neutron,
  { id, tags: texts = [] }: Item<'subnets'>,
  action: Tagging,
): ProviderCall | undefined {
  if (!retagged(Object.fromEntries(texts.toSorted().map(parseTag)), action)) return undefined;
  const { tags: added = {}, untags = [] } = action;
  const named = new Set([...Object.keys(added), ...untags]);
  const tags = [
    ...texts.filter((text) => !named.has(parseTag(text)[0])),
    ...Object.entries(added).flatMap(([key, value]) =>
      untags.includes(key) ? [] : value === '' ? key : `${key}=${value}`,
    ),
  ];
  return call(neutron, 'update_subnet_tags', 'PUT', `subnets/${id}/tags`, { tags });
}

function call(
  neutron: Neutron,
  operation: string,
  method: NeutronChange['method'],
  path: string,
  body?: object,
): ProviderCall {
  return { operation, send: (_, signal) => neutron.send(path, { method, body, signal }) };
}
