// Builds the requests that change Proxmox SDN, and checks their values against the rules of Proxmox.
import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../../drift/action.ts';
import { requireThat } from '../cloud-rules.ts';
import { newSubnetGatewayOf } from '../gateway.ts';
import { formatTagging, requireTags } from '../tags.ts';
import type { PlannedCall } from '../writer.ts';
import { formatAlias, MAX_ALIAS } from './alias.ts';
import { type ProxmoxChange, subnetsPath } from './cluster.ts';

/** The id of a zone. */
const ZONE = /^[a-z][a-z0-9]{1,7}$/i;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export const APPLY = { operation: 'ApplySdn', method: 'PUT', path: '/cluster/sdn' } as const;

/** Derives the ID of a vnet from a mark. The ID has 8 characters, of which 7 encode the mark modulo 36^7, about 78 billion values. */
export function vnetOf(mark: string): string {
  return `p${(BigInt(`0x${mark.replaceAll('-', '')}`) % 36n ** 7n).toString(36).padStart(7, '0')}`;
}

/** The id that Proxmox gives a subnet. */
export function subnetIdOf({ zone, cidr }: CreateSubnet): string {
  return `${zone}-${cidr.replace('/', '-')}`;
}

/** Builds the request that creates a vnet. In a VLAN, QinQ, VXLAN, or EVPN zone, a vnet needs a number, which comes from the tag `vlan`. */
export function createVnet(action: CreateSubnet): ProxmoxChange {
  const { zone = '', mark, tags: { vlan } = {} } = action;
  const form = { vnet: vnetOf(mark), zone, alias: aliasOf(action), ...(vlan && { tag: vlan }) };
  return { operation: 'CreateVnet', method: 'POST', path: '/cluster/sdn/vnets', form };
}

/**
 * Builds the request that creates a subnet, without a DHCP range. In some zones, Proxmox would allocate addresses even without a range;
 * `refuseAllocatingZone` in sdn.ts rejects those zones.
 */
export function createSubnet(action: CreateSubnet): ProxmoxChange {
  const form = { type: 'subnet', subnet: action.cidr, gateway: newSubnetGatewayOf(action) };
  return { operation: 'CreateSubnet', method: 'POST', path: subnetsPath(vnetOf(action.mark)), form };
}

export function updateVnet(vnet: string, alias: string): ProxmoxChange {
  return { operation: 'UpdateVnet', method: 'PUT', path: `/cluster/sdn/vnets/${vnet}`, form: { alias } };
}

export function deleteSubnet(vnet: string, subnet: string): ProxmoxChange {
  return { operation: 'DeleteSubnet', method: 'DELETE', path: `${subnetsPath(vnet)}/${encodeURIComponent(subnet)}` };
}

export function deleteVnet(vnet: string): ProxmoxChange {
  return { operation: 'DeleteVnet', method: 'DELETE', path: `/cluster/sdn/vnets/${vnet}` };
}

/** @throws PoolError `invalid_request` */
export function proxmoxCallsOf(action: ProviderAction): PlannedCall[] {
  return changesOf(action).map(({ operation, method, path, form = {} }) => {
    const words = Object.entries(form).map(([name, value]) => `${name}=${value}`);
    return { operation, detail: [method, decodeURIComponent(path), ...words].join(' ') };
  });
}

function changesOf(action: ProviderAction): ProxmoxChange[] {
  const { mark } = action;
  requireThat(
    action.kind !== 'add_range' && action.kind !== 'remove_range',
    'kind',
    'a subnet action: Proxmox VE has no additional ranges',
  );
  requireThat(mark === undefined || UUID.test(mark), 'mark', 'a UUID in lower case');

  if (action.kind === 'delete_subnet') {
    requireThat(
      /^\w+-[0-9a-f.:]+-\d+$/i.test(action.subnet),
      'subnet',
      'the id of a subnet, such as zone1-10.0.1.0-24',
    );
    if (mark === undefined) return [deleteSubnet('VNET', action.subnet), APPLY];
    return [deleteSubnet(vnetOf(mark), action.subnet), deleteVnet(vnetOf(mark)), APPLY];
  }

  requireTags(action, /^[\w.:/=@-]+$/, 'letters, digits, and . _ : / = @ - in Proxmox VE');
  if (action.kind === 'tag_subnet') {
    requireThat(
      mark !== undefined,
      'subnet',
      "a subnet that ippool created: Proxmox VE stores tags only in the vnet's alias",
    );
    const namesVlan = action.tags?.vlan !== undefined || action.untags?.includes('vlan');
    requireThat(!namesVlan, 'tags.vlan', 'left unchanged: a different VLAN would disconnect the guests');
    return [updateVnet(vnetOf(mark), `(${formatTagging(action)})`), APPLY];
  }

  requireThat(ZONE.test(action.zone ?? ''), 'zone', 'the ID of the SDN zone in which to create the vnet');
  requireThat(action.parent === undefined, 'parent', 'omitted: in Proxmox VE, each subnet gets its own vnet');
  requireThat(/^\w[\w.-]*$/.test(action.name), 'name', 'letters, digits, and . _ - in Proxmox VE');
  const { vlan = '1' } = action.tags ?? {};
  requireThat(/^[1-9]\d*$/.test(vlan) && Number(vlan) < 2 ** 24, 'tags.vlan', 'a number from 1 to 16777215');
  requireThat(
    aliasOf(action).length <= MAX_ALIAS,
    'tags',
    `shorter: the tags, the name, and ippool's ownership mark must fit in an alias of ${MAX_ALIAS} characters`,
  );

  return [createVnet(action), createSubnet(action), APPLY];
}

function aliasOf({ name, cidr, mark, tags }: CreateSubnet): string {
  return formatAlias({ name, cidr, tags: { ...tags, [MARK_TAG]: mark } });
}
