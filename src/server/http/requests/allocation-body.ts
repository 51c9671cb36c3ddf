import type { AllocationChange, AllocationRequest, BulkItem } from '../../../api/schemas/allocations.ts';
import { PoolError } from '../../../base/errors.ts';
import type { VmHostReport } from '../../../core/allocations/allocation-request.ts';
import type { RequestedAllocation } from '../../../core/allocations/allocations.ts';
import type { ImportedAllocation } from '../../../features/ipam/transfer/imports.ts';
import { changeMetadata, type MetadataChange } from '../../../features/ipam/networks/networks.ts';
import { macField, missing, timeField } from '../../../api/validation/fields.ts';
import { BULK_LIMIT } from '../../../api/values/limits.ts';
import type { AllocationRow } from '../../../api/schemas/imports.ts';
import { wholeSeconds } from '../../../base/duration.ts';
import { HOUR_SECONDS } from '../../../base/time-units.ts';
import { tagsAndLabels } from './own-names.ts';
import { blockOf, type RequestedBlock } from './requested-block.ts';

// Converts the bodies of allocation requests to requests of the service.

/** Requests any single address, as each entry of a list of addresses does. */
const ONE: RequestedBlock = { ip: undefined, count: undefined, prefixLength: undefined };

/** The networks that a body names: those in `networks`, or the first of `network_id`, `network`, and `cidr`. */
function networksOf({ network_id, network, cidr, networks }: AllocationRequest): string[] {
  // The schema refuses an empty `network`; go-ipam's clients send "" for an absent network_id or cidr.
  const named = [network_id, network, cidr].filter((text) => typeof text === 'string' && text !== '');
  if (networks && named.length > 0) {
    throw new PoolError(
      'invalid_request',
      'networks is invalid: it cannot be combined with network_id, network, or cidr',
      {
        field: 'networks',
      },
    );
  }
  if (networks) return networks;
  const [first] = named;
  if (first) return [first];
  throw missing('network', 'specify the id, name, or CIDR of a network');
}

/**
 * Converts a body to one request, one request per network, or one request per address of a list.
 *
 * @param key the Idempotency-Key, which identifies the request if the body names no VM
 */
export function allocationRequestsOf(body: AllocationRequest, key: string | undefined): RequestedAllocation[] {
  const networks = networksOf(body);
  checkEnd(body);

  const claim = body.claim ?? false;
  if (claim && (typeof body.ip !== 'string' || typeof body.vm_id !== 'string' || body.networks)) {
    throw new PoolError('invalid_request', 'claim requires ip, vm_id, and a single network', { field: 'claim' });
  }

  const block = blockOf(body);
  const outsideRanges = body.outside_ranges ?? false;
  const inReservation = body.in_reservation ?? false;
  if ((outsideRanges || inReservation) && block.ip === undefined) {
    const field = outsideRanges ? 'outside_ranges' : 'in_reservation';
    const text = `${field} requires ip: ippool never chooses an address that is set aside`;
    throw new PoolError('invalid_request', text, { field });
  }

  const isForced = body.force ?? undefined;
  if (isForced && block.ip === undefined) {
    throw new PoolError('invalid_request', 'force requires ip: name the address to take', { field: 'force' });
  }

  const { count = 1 } = block;
  const isList = body.contiguous === false && count > 1;
  if (!isList) {
    const id = body.id ?? undefined;
    return networks.map((network) =>
      Object.assign(requestOf(body, network, block, ownerOf(body, key, 0)), {
        claim,
        id,
        outsideRanges,
        inReservation,
        isForced,
      }),
    );
  }

  if (block.ip !== undefined || block.prefixLength !== undefined) {
    throw new PoolError('invalid_request', 'contiguous is invalid: it cannot be false with ip or prefix_length', {
      field: 'contiguous',
    });
  }
  if (count * networks.length > BULK_LIMIT) {
    const text = `count is invalid: a list can have at most ${BULK_LIMIT} addresses across all networks`;
    throw new PoolError('invalid_request', text, { field: 'count' });
  }

  return networks.flatMap((network) => {
    const first = requestOf(body, network, ONE, ownerOf(body, key, 0));
    return Array.from({ length: count }, (_, index) => ({ ...first, owner: ownerOf(body, key, index) }));
  });
}

/** Converts a body that has `select`, which chooses a network by its properties. @param key see {@link allocationRequestsOf} */
export function selectedRequestOf(body: AllocationRequest, key: string | undefined): RequestedAllocation {
  const { network_id, network, cidr, networks, ip, prefix, claim, contiguous } = body;
  if (network_id || network || cidr || networks || ip || prefix || claim || contiguous === false) {
    const text = 'select is invalid: it cannot be combined with a network, ip, prefix, claim, or contiguous';
    throw new PoolError('invalid_request', text, { field: 'select' });
  }
  checkEnd(body);
  return requestOf(body, '', blockOf(body), ownerOf(body, key, 0));
}

/** Converts an item of a bulk request. @param key unique to the item */
export function bulkRequestOf(item: BulkItem, key: string | undefined): RequestedAllocation {
  const [network = ''] = networksOf(item);
  checkEnd(item);
  return requestOf(item, network, blockOf(item), ownerOf(item, key, 0));
}

/** Converts a row of an import. The network may be omitted if the row has an address. */
export function importRowOf(item: AllocationRow): ImportedAllocation {
  // `network_id` has the lowest precedence, because that ID belongs to the installation that the row was exported from.
  const network = (item.network ?? item.cidr) || item.network_id || undefined;
  if (network === undefined && !item.ip && !item.ip_address) {
    throw missing('ip', 'specify an address, or a network to allocate from');
  }
  const row = { ...requestOf(item, '', blockOf(item), ownerOf(item, undefined, 0)), network };
  if (!item.primary) return row;
  return { ...row, attributes: { ...row.attributes, meta: { ...row.attributes.meta, primary: true } } };
}

/**
 * The owner of an address in a list. Each address has its own NIC (`eth0`, `eth0#1`, `eth0#2` …), so that a repeated request
 * finds the same addresses.
 */
function ownerOf(item: BulkItem, key: string | undefined, index: number): RequestedAllocation['owner'] {
  const { nic } = item;
  const vm_id = item.vm_id ?? item.assigned_to;
  if (vm_id !== undefined && vm_id !== null) {
    return { vm_id, nic: index === 0 ? (nic ?? '') : `${nic ?? ''}#${index}` };
  }
  if (nic) throw new PoolError('invalid_request', 'nic requires vm_id: set vm_id, or omit nic', { field: 'nic' });
  return key === undefined
    ? { vm_id: '', nic: '' }
    : { vm_id: '', nic: '', key: index === 0 ? key : `${key} #${index}` };
}

/** Refuses a request with both `ttl` and `expires_at`. Imports skip this check, because rows of earlier exports have both. */
function checkEnd(item: BulkItem): void {
  if (item.expires_at && ttlOf(item) !== undefined) {
    throw new PoolError('invalid_request', 'ttl cannot be combined with expires_at: set only one', { field: 'ttl' });
  }
}

function requestOf(
  item: BulkItem & Pick<AllocationRequest, 'label_changes' | 'tag_changes' | 'alias_changes'>,
  network: string,
  block: RequestedBlock,
  owner: RequestedAllocation['owner'],
): RequestedAllocation {
  const { vrf, pool, hostname, description, expires_at, floating } = item;
  const meta = changeMetadata(undefined, metadataOf(item));
  if (floating && (block.ip === undefined || owner.vm_id === '' || owner.nic === '')) {
    const text = 'floating requires ip, vm_id, and nic: the address moves between VMs that have the same nic';
    throw new PoolError('invalid_request', text, { field: 'floating' });
  }

  return {
    network,
    vrf: vrf ?? undefined,
    pool: pool ?? undefined,
    owner,
    tenantTag: tenantTagOf(item),
    attributes: {
      hostname: hostname === '' ? undefined : (hostname ?? undefined),
      mac: parseMacField(item.mac ?? item.mac_address),
      description: description === '' ? undefined : (description ?? undefined),
      tags: tagsOf(item),
      ...(item.tag_changes && { tagChanges: item.tag_changes }),
      meta: withItemChanges(meta, item),
      floating: floating ? true : undefined,
    },
    ttl: ttlOf(item),
    expires_at: expires_at ? timeField('expires_at', expires_at) : undefined,
    ip: block.ip,
    count: block.count,
    prefixLength: block.prefixLength,
    // A body with `migrating_to` is an earlier response, read during a live migration, that the client has sent back. Treating its `host`
    // as the hypervisor's report would end the migration.
    report: item.migrating_to ? undefined : hostReportOf(item),
  };
}

/** Extracts an allocation's metadata from a request. Returns undefined if the request sets none. */
export function metadataOf({
  role,
  purpose,
  environment,
  labels,
  tags,
  aliases,
  ptr,
}: AllocationChange): MetadataChange | undefined {
  const meta = { role, purpose, environment, aliases, ptr, labels: labels ?? tagsAndLabels(tags).pairs ?? labels };
  // A bulk request gets here for each item, and Object.values is several times slower than this loop.
  for (const name in meta) if (meta[name as keyof typeof meta] !== undefined) return meta;
  return undefined;
}

/** Adds a request's changes of single labels and aliases to its metadata. */
export function withItemChanges(
  meta: MetadataChange | undefined,
  {
    label_changes: labelChanges,
    alias_changes: aliasChanges,
  }: Pick<AllocationChange, 'label_changes' | 'alias_changes'>,
): MetadataChange | undefined {
  return (labelChanges ?? aliasChanges) ? { ...meta, labelChanges, aliasChanges } : meta;
}

function tenantTagOf({ tenant_id }: BulkItem): string | undefined {
  return tenant_id ? `tenant:${tenant_id}` : undefined;
}

function tagsOf(item: BulkItem): readonly string[] | undefined {
  const { tags } = tagsAndLabels(item.tags);
  const added: string[] = [];
  const tenantTag = tenantTagOf(item);
  if (tenantTag !== undefined) added.push(tenantTag);
  if (item.allocation_type) added.push(`type:${item.allocation_type}`);
  if (item.assigned_resource_id) added.push(`resource:${item.assigned_resource_id}`);
  if (item.assigned_resource_type) added.push(`resource-type:${item.assigned_resource_type}`);
  return added.length === 0 ? (tags ?? undefined) : [...new Set([...(tags ?? []), ...added])];
}

interface HostFields {
  readonly host?: string | null | undefined;
  readonly migrating?: boolean | null | undefined;
}

/** Reads which host a hypervisor reports for the VM, and whether the VM is migrating. @throws PoolError `invalid_request` */
export function hostReportOf({ host, migrating }: HostFields): VmHostReport | undefined {
  if (host) return { host, migrating: migrating ?? undefined };
  if (migrating === undefined || migrating === null) return undefined;
  throw new PoolError('invalid_request', 'migrating requires host: name the host that takes over the VM', {
    field: 'migrating',
  });
}

/** Returns `auto` or the canonical MAC address. */
export function parseMacField(mac: string | null | undefined): string | undefined {
  if (mac === undefined || mac === null || mac === '') return undefined;
  return mac === 'auto' ? mac : macField('mac', mac);
}

interface Durations {
  readonly ttl?: number | null;
  readonly ttl_hours?: number | null;
  readonly lease_time?: number | null;
}

/** The duration of a lease in seconds. go-ipam sends 0 for an absent value. */
function ttlOf({ ttl: ownTtl, ttl_hours, lease_time }: Durations): number | undefined {
  const ttl = ownTtl ?? lease_time;
  const fromHours = ttl_hours ? wholeSeconds(ttl_hours * HOUR_SECONDS) : undefined;
  const seconds = ttl === 0 ? undefined : (ttl ?? undefined);
  if (seconds !== undefined && fromHours !== undefined && seconds !== fromHours) {
    throw new PoolError('invalid_request', 'ttl and ttl_hours contradict each other: set only one', { field: 'ttl' });
  }
  return seconds ?? fromHours;
}
