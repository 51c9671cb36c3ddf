import { type CreateSubnet, MARK_TAG, type ProviderAction, type TagSubnet } from '../../drift/action.ts';
import { actionCidrOf, formatUsers, recheck, requireThat } from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { newSubnetGatewayOf } from '../gateway.ts';
import { formatTagging, requireTags, retagged } from '../tags.ts';
import type { PlannedCall, ProviderCall, ProviderWriter, SubnetInspection } from '../writer.ts';
import { formatNetwork, parseDomain, withTags } from '../../../../base/linux/libvirt/definition.ts';
import { readTaggedNetworks, type TaggedNetwork } from './networks.ts';
import { translateLibvirtSubnets } from './resources.ts';
import { UUID, type Virsh } from '../../../../base/linux/libvirt/virsh.ts';

/** Names are restricted because libvirt builds file names from them, and writes those into the configuration of dnsmasq. */
const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

/**
 * Creates a separate libvirt network for each subnet. The network's UUID is the mark, so sending a definition twice creates only one
 * network, and libvirt refuses a definition whose name belongs to another network. Commands identify a network only by its UUID.
 *
 * @param forward the mode of `<forward>`, or `none`
 */
export function libvirtWriter(virsh: Virsh, forward: string): ProviderWriter {
  const define = (xml: string): ProviderCall => ({
    operation: 'net-define',
    send: (_, signal) => virsh.define(xml, signal).then(() => ({})),
  });
  const command = (operation: string, uuid: string): ProviderCall => ({
    operation,
    send: (_, signal) => virsh.change(operation, uuid, signal).then(() => ({})),
  });

  async function inspectCreation(
    action: CreateSubnet,
    networks: readonly TaggedNetwork[],
    signal: AbortSignal,
  ): Promise<SubnetInspection> {
    const { mark: uuid, name } = action;
    const own = networks.find((each) => each.uuid === uuid && each.tags?.[MARK_TAG] === uuid);
    if (own) {
      const [subnet] = translateLibvirtSubnets(own);
      const isIn = async (options: string) => (await virsh.uuids('net-list', signal, options)).includes(uuid);
      if (!(await isIn(''))) return { subnet, next: command('net-start', uuid) };
      return { subnet, next: (await isIn('--autostart')) ? undefined : command('net-autostart', uuid) };
    }

    const subnet = networks.flatMap(translateLibvirtSubnets).find(({ cidrs }) => cidrs.includes(action.cidr));
    const rival = networks.find((each) => each.uuid === uuid || (!subnet && each.name === name));
    if (rival) {
      throw new ProviderError(
        'denied',
        `libvirt already has a network ${rival.name} that ippool did not define for ${action.cidr}: use another name`,
      );
    }

    const tags = { ...action.tags, [MARK_TAG]: uuid };
    const xml = formatNetwork({
      uuid,
      name,
      forward,
      cidr: actionCidrOf(action),
      gateway: newSubnetGatewayOf(action),
      tags,
    });
    return { subnet, next: define(xml) };
  }

  async function inspectDeletion(network: TaggedNetwork, signal: AbortSignal): Promise<SubnetInspection> {
    const isActive = (await virsh.uuids('net-list', signal, '')).includes(network.uuid);
    // Deleting the network would delete its other prefixes, too.
    const usedBy =
      network.prefixes.length > 1 ? 'other prefixes of its network' : await readUsers(virsh, network, signal);
    return { usedBy, next: command(isActive ? 'net-destroy' : 'net-undefine', network.uuid) };
  }

  function inspectTagging(action: TagSubnet, { name, tags, stored }: TaggedNetwork): SubnetInspection {
    if (stored === undefined || action.mark === undefined || tags?.[MARK_TAG] !== action.mark) {
      throw new ProviderError(
        'denied',
        `ippool did not define the network ${name}, and will not redefine it to change a tag`,
      );
    }
    const wanted = retagged(tags, action);
    return { next: wanted && define(withTags(stored, wanted)) };
  }

  return {
    actions: ['create_subnet', 'delete_subnet', 'tag_subnet'],
    isParentless: true,
    callsOf: (action) => callsOf(action, forward),
    reservedIn: (action) => ({ gateway: newSubnetGatewayOf(action) }),
    async inspect(action, signal) {
      recheck(() => callsOf(action, forward));

      const { networks, isPartial } = await readTaggedNetworks(virsh, signal);
      if (isPartial) throw new ProviderError('transient', 'The libvirt networks changed while they were being read');
      if (action.kind === 'create_subnet') return inspectCreation(action, networks, signal);

      const subnet = networks.flatMap(translateLibvirtSubnets).find(({ id }) => id === action.subnet);
      const network = networks.find(({ uuid }) => uuid === subnet?.network);
      if (!network) return {};
      const rest =
        action.kind === 'tag_subnet' ? inspectTagging(action, network) : await inspectDeletion(network, signal);
      return { subnet, ...rest };
    },
  };
}

function callsOf(action: ProviderAction, forward: string): PlannedCall[] {
  requireThat(
    action.kind !== 'add_range' && action.kind !== 'remove_range',
    'kind',
    'a subnet action: libvirt has no additional ranges',
  );
  const uuid = action.kind === 'create_subnet' ? action.mark : action.subnet.replace(/\/.*/, '');
  requireThat(UUID.test(uuid), action.kind === 'create_subnet' ? 'mark' : 'subnet', 'based on a lowercase UUID');

  const commands = (...operations: string[]) => operations.map((operation) => ({ operation, detail: uuid }));
  if (action.kind === 'delete_subnet') return commands('net-destroy', 'net-undefine');

  requireTags(action, /^[^\p{Cc}\p{Cs}\p{NChar}]+$/u, 'text that XML can hold, without control characters');
  const tags = formatTagging(action);
  if (action.kind === 'tag_subnet') {
    requireThat(
      action.mark !== undefined,
      'subnet',
      'a subnet that ippool created: libvirt stores tags only in the network definition',
    );
    return [{ operation: 'net-define', detail: `uuid=${uuid} ${tags}` }];
  }

  requireThat(NAME.test(action.name), 'name', 'at most 64 letters, digits, and . _ -, with a letter or digit first');
  requireThat(action.parent === undefined, 'parent', 'omitted: in libvirt, each subnet gets its own network');

  const ip = `${newSubnetGatewayOf(action)}/${actionCidrOf(action).prefixLength}`;
  const detail = `name=${action.name} uuid=${uuid} forward=${forward} ip=${ip} ${tags}`.trimEnd();
  return [{ operation: 'net-define', detail }, ...commands('net-start', 'net-autostart')];
}

/** Describes how many domains have an interface in a network or on its bridge, in their running or persistent configuration. */
async function readUsers(
  virsh: Virsh,
  { name, bridge }: TaggedNetwork,
  signal: AbortSignal,
): Promise<string | undefined> {
  const uuids = await virsh.uuids('list', signal);
  const users = new Set<string>();
  for (const command of ['dumpxml', 'dumpxml --inactive']) {
    const { outputs, isPartial } = await virsh.each(command, uuids, signal);
    if (isPartial) throw new ProviderError('transient', 'The libvirt domains changed while they were being read');
    for (const { uuid, interfaces } of [...outputs.values()].map(parseDomain)) {
      if (interfaces.some((each) => each.network === name || (bridge && each.bridge === bridge))) users.add(uuid);
    }
  }
  return formatUsers([users.size, 'domain', 'domains']);
}
