import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { formatCidr, overlaps, parseCidr } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { PoolError } from '../../../base/errors.ts';
import { refuseContainers } from '../../../core/pool/decide/container.ts';
import { decideAddNetwork, decideRemoveNetwork } from '../../../core/pool/decide/network.ts';
import { type NetworkToRestore, restoreNetwork } from '../../../core/pool/decide/restore.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import { findSameId } from '../../../core/pool/allocation/allocation-id.ts';
import type { ContainerEvent, IpAllocated, NetworkAdded, Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { violation } from '../../../core/pool/rules/invariants.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { AddressSpace } from '../../../core/pool/address-space.ts';
import { networkSettingsOf } from '../../../core/pool/network/network-settings.ts';
import { importContainer } from './import-container.ts';
import { importDeleted } from './import-deleted.ts';
import { newId } from '../../../core/engine/id.ts';
import type { RowOutcome } from './import-report.ts';
import { deletionOf, type Approvals, purgeOf } from '../../../core/engine/ports/approvals.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

export interface RestoreNetworksOptions extends Core {
  readonly scope: Scope;
  readonly origin: Origin;
  /** The IDs of the networks that have subnets at a provider, and so are in use. */
  readonly realized: Pick<ReadonlySet<string>, 'has'>;
  readonly destructions: Pick<Approvals, 'needsApproval'>;
  /** Maps each network ID in the export to the ID on this server. It is filled by {@link RestoreNetworks.add}. */
  readonly ids: Map<string, string>;
  /** Is filled in the same way. It is a map because a cluster decides each row more than once. */
  readonly replacements: Map<string, ReplacedNetwork>;
}

/** An unused network that an import removes, and an imported network that has some of its addresses. */
export interface ReplacedNetwork {
  readonly former: Network;
  readonly successor: Network;
  /** Whether a token or a tenant is limited to the former network. */
  readonly wasGranted: boolean;
}

/** The outcome of restoring one network of an export, with its events. */
export interface RestoredNetwork {
  readonly outcome: RowOutcome;
  /** The events that remove the unused networks which this network replaces. */
  readonly removed: readonly PoolEvent[];
  readonly added: NetworkAdded | ContainerEvent | Deletion | undefined;
}

const UNCHANGED: RestoredNetwork = { outcome: 'unchanged', removed: [], added: undefined };

/**
 * Tracks the existing and the new networks during an import. New networks are kept in a separate pool, so that later rows can use them
 * before anything is committed. The table shows how an exported network is matched with the networks of this server.
 *
 *     in the export     on this server                     result
 *     default, 10/8     nothing                            it is added with its id
 *     default, 10/8     default, 172.16/16, never used     it replaces the network that a new server creates at startup
 *     default, 10/8     net-7, 10/8, in use                its allocations are added to net-7, whose settings stay
 *     default, 10/8     default, 172.16/16, in use         refused
 */
export class RestoreNetworks {
  readonly #options: RestoreNetworksOptions;
  readonly #added = new AddressSpace();
  /** Maps IDs in the export to the IDs that a tenant's networks get instead. */
  readonly #renamed = new Map<string, string>();
  /** The existing networks that earlier rows use, and that therefore stay. */
  readonly #kept = new Set<Network>();
  /** The existing networks that earlier rows replace. */
  readonly #removed = new Set<Network>();

  constructor(options: RestoreNetworksOptions) {
    this.#options = options;
  }

  /** Returns the network that an ID in the export refers to, and whether this import adds it. @throws PoolError `network_not_found` */
  find(idInExport: string): { readonly network: Network; readonly isNew: boolean } {
    const { ids, pool } = this.#options;
    const id = ids.get(idInExport) ?? '';
    const added = this.#added.find(id);
    const network = added ?? pool.find(id);
    if (network && !this.#removed.has(network)) return { network, isNew: added !== undefined };
    const error = `network ${idInExport} is not in the list of networks of this import: add it there`;
    throw new PoolError('network_not_found', error, { field: 'network', network: idInExport });
  }

  /** @throws PoolError `address_taken` if the new allocation's ID is already used by another allocation */
  refuseSameId(event: IpAllocated): void {
    const { pool, scope, visibility } = this.#options;
    const existing = findSameId(pool, event);
    const other = existing ?? findSameId(this.#added, event);
    if (!other) return;
    const isHidden = existing !== undefined && !visibility.canSee(scope, existing.network);
    const ip = isHidden ? undefined : other.network.ipAt(other.allocation.offset);
    const text = `id ${event.id ?? ''} is already used by ${ip ?? 'another allocation'}`;
    throw new PoolError('address_taken', text, { field: 'id', ip });
  }

  /** Applies an event to a new network. */
  apply(event: PoolEvent): void {
    this.#added.apply(event);
  }

  /** @throws PoolError `invalid_request`, `forbidden`, `network_exists`, `network_overlap` */
  add(row: NetworkToRestore): RestoredNetwork {
    const { scope, origin, pool, visibility, ids } = this.#options;
    const given = withValidEnd(canonical(row), origin.at);
    if (given.kept_until !== undefined) {
      return this.#addDeleted({ ...given, kept_until: given.kept_until, id: this.#idOf(row.id) });
    }
    if (given.kind === 'container') return this.#addContainer({ ...given, id: this.#idOf(row.id) });

    const [twin] = visibility.named(scope, given.cidr, given.vrf).filter((each) => !this.#removed.has(each));
    const spec = { ...given, id: this.#idOf(row.id, twin) };
    if (twin && (!this.#isUnused(twin) || isEqual(twin, spec))) {
      ids.set(row.id, twin.id);
      this.#kept.add(twin);
      if (hasSameSettings(twin, spec)) return UNCHANGED;
      return { ...UNCHANGED, outcome: { leftOut: `network ${twin.id} is in use, so its settings stay as they are` } };
    }

    visibility.requireVrf(scope, spec.vrf); // checked first, because the refusals below could reveal the networks of others
    const found = pool.find(spec.id);
    const namesake = found && this.#removed.has(found) ? undefined : found;
    if (namesake && !(this.#isUnused(namesake) && !this.#kept.has(namesake) && visibility.canSee(scope, namesake))) {
      const text = `Network ${spec.id} already exists, with ${namesake.cidrText} in VRF ${namesake.vrf}: import into another ippool instance`;
      throw new PoolError('network_exists', text, { field: 'id', network: spec.id });
    }

    const replaced = [...new Set([twin, namesake])].flatMap((each) => (each && !this.#kept.has(each) ? [each] : []));
    this.#refuseMisfit(spec, [...replaced, ...this.#removed]);
    this.#refusePurge(spec.id, replaced);

    // Apply the rules for new networks, against the other networks of this import. Exclusions are not checked, because a running service
    // may have exclusions that lie outside their network.
    const cidr = parseCidr(spec.cidr);
    const gateway = spec.gateway === undefined ? undefined : parseAddress(spec.gateway);
    const { id, vrf, name, subnet_length, meta } = spec;
    const ranges = meta?.point_to_point ? spec.ranges?.flatMap((text) => parseRange(text) ?? []) : undefined;
    if (cidr) {
      decideAddNetwork(
        this.#added,
        id,
        { cidr, gateway, vrf, name, subnet_length, meta, ranges, special: true },
        origin,
      );
    }

    const added = restoreNetwork(spec, spec.vrf === DEFAULT_VRF ? {} : { vrf: spec.vrf }, origin);
    const problem = violation(this.#added, added);
    if (problem !== undefined) throw new PoolError('invalid_request', problem, { field: 'networks' });

    const removed = replaced.flatMap((each) => decideRemoveNetwork(each, false, origin));
    for (const each of replaced) this.#removed.add(each);
    this.#added.apply(added);
    ids.set(row.id, spec.id);
    this.#noteReplacements(this.find(row.id).network);
    return { outcome: removed.length > 0 ? 'changed' : 'new', removed, added };
  }

  #noteReplacements(successor: Network): void {
    const { tokens, replacements } = this.#options;
    for (const former of this.#removed) {
      if (former.vrf !== successor.vrf || !overlaps(former.cidr, successor.cidr)) continue;
      const wasGranted = tokens.namedNetworks().includes(former.id);
      replacements.set(`${former.id} ${successor.cidrText}`, { former, successor, wasGranted });
    }
  }

  #isUnused({ id, count, reservations, cooldown }: Network): boolean {
    // Two kinds of reservations do not count as use. A host's own address (`host`) is reserved again in the network that replaces this one.
    // A former network or broadcast address (`former_end`) protects guests with an old netmask, and a network without allocations has no
    // guests.
    const isReserved = [...reservations.values()].some(({ kind }) => kind !== 'host' && kind !== 'former_end');
    return count === 0 && !isReserved && cooldown.isEmpty && !this.#options.realized.has(id);
  }

  /**
   * Returns the ID that an imported network gets. A tenant's networks get new IDs, because refusing an ID would reveal that another tenant
   * has a network with that ID or name.
   */
  #idOf(idInExport: string, twin?: Network): string {
    const { scope, random } = this.#options;
    if (scope.tenant === undefined) return idInExport;
    return this.#renamed.getOrInsertComputed(idInExport, () => twin?.id ?? newId('net', random));
  }

  #addDeleted(spec: NetworkToRestore & { readonly kept_until: number }): RestoredNetwork {
    if (spec.kept_until <= this.#options.origin.at) {
      return { ...UNCHANGED, outcome: { leftOut: 'it was deleted too long ago to be restored' } };
    }
    const added = importDeleted(this.#options, spec);
    return added ? { outcome: 'new', removed: [], added } : UNCHANGED;
  }

  #addContainer({ id, created_at, updated_at, ...spec }: NetworkToRestore): RestoredNetwork {
    const cidr = parseCidr(spec.cidr);
    const [event] = cidr ? importContainer(this.#options, this.#added, id, { ...spec, cidr }) : [];
    if (event?.type !== 'container_added') return UNCHANGED;
    this.#refusePurge(id, []);
    const added = { ...event, created_at, ...(updated_at === created_at ? {} : { updated_at }) };
    return { outcome: 'new', removed: [], added };
  }

  /**
   * Refuses an import that would purge a network without the required approval. Replacing a network purges it, and so does taking the ID of
   * a deleted network.
   */
  #refusePurge(id: string, replaced: readonly Network[]): void {
    const { pool, origin, destructions } = this.#options;
    const deleted = pool.deleted.find(id, origin.at);
    const purges = replaced.map((each) => deletionOf('purge_network', each)).concat(deleted ? purgeOf(deleted) : []);
    const network = purges.find((each) => destructions.needsApproval(each))?.subject;
    if (network === undefined) return;
    const text = `This would purge network ${network}, which requires approval: purge it first (ippool network delete ${network} --purge)`;
    throw new PoolError('forbidden', text, { field: 'id', network });
  }

  #refuseMisfit({ id, cidr: text, vrf, name }: NetworkToRestore, replaced: readonly Network[]): void {
    const cidr = parseCidr(text);
    const { pool } = this.#options;
    if (cidr) refuseContainers(pool, { id, vrf, name, cidr });

    // oxlint-disable-next-line ippool/no-unfiltered-lookup -- a name must not conflict with that of any tenant's network
    const named = (space: AddressSpace, label: string) => space.labelled(label);
    for (const other of [...named(pool, id), ...named(this.#added, id)]) {
      if (replaced.includes(other) || other.settings.name !== id) continue;
      const error = `id ${id} is already the name of network ${other.id}: rename that network first`;
      throw new PoolError('network_exists', error, { field: 'id', network: other.id });
    }

    const namesakes = name === undefined ? [] : [pool.find(name) ?? [], named(pool, name)].flat();
    for (const other of [...(cidr ? pool.allOverlapping(cidr, vrf) : []), ...namesakes]) {
      if (replaced.includes(other)) continue;
      const details = { network: other.id, cidr: other.cidrText };
      if (cidr && other.vrf === vrf && overlaps(other.cidr, cidr)) {
        const error = `cidr ${text} overlaps ${other.cidrText} of network ${other.id}: delete that network first`;
        throw new PoolError('network_overlap', error, { field: 'cidr', ...details });
      }
      if (name !== undefined && (other.id === name || (other.vrf === vrf && other.settings.name === name))) {
        const error = `The name ${name} is already used by network ${other.id}: rename that network first`;
        throw new PoolError('network_exists', error, { field: 'name', ...details });
      }
    }
  }
}

/** Returns the row with its CIDR and gateway in canonical form. @throws PoolError `invalid_request` */
function canonical(row: NetworkToRestore): NetworkToRestore {
  const cidr = parseCidr(row.cidr);
  const gateway = row.gateway === undefined ? undefined : parseAddress(row.gateway);
  if (!cidr) throw invalid('cidr', row.cidr, 'a network such as 10.1.0.0/16');
  if (row.gateway !== undefined && !gateway) throw invalid('gateway', row.gateway, 'an address such as 10.1.0.1');
  return {
    ...row,
    cidr: formatCidr(cidr),
    gateway: gateway && formatAddress(gateway.family, gateway.value),
  };
}

/**
 * Drops `expires_at` unless the network is reserved. An expiry in the past is dropped too, unless the network is already deleted: otherwise
 * the sweep could delete the network before a later commit of the import adds its allocations.
 */
function withValidEnd(row: NetworkToRestore, now: number): NetworkToRestore {
  const { expires_at = Infinity, ...rest } = row;
  return row.status === 'reserved' && (expires_at > now || row.kept_until !== undefined) ? row : rest;
}

function isEqual(network: Network, spec: NetworkToRestore): boolean {
  const { id, created_at, updated_at } = network;
  const isSame = id === spec.id && created_at === spec.created_at && updated_at === spec.updated_at;
  return isSame && hasSameSettings(network, spec);
}

function hasSameSettings({ gatewayText, settings }: Network, spec: NetworkToRestore): boolean {
  const { flags: _, ...own } = networkSettingsOf(settings);
  return gatewayText === spec.gateway && JSON.stringify(own) === JSON.stringify(networkSettingsOf(spec));
}

function invalid(field: string, text: string, rule: string): PoolError {
  return new PoolError('invalid_request', `${field} ${text.slice(0, 64)} is invalid: it must be ${rule}`, { field });
}
