import { type CreateSubnet, MARK_TAG } from '../../drift/action.ts';
import type { DesiredBlock } from '../../../observed/desired.ts';
import type { StoredRealization, SubnetId } from '../../drift/realizations/events.ts';
import { hasLeftovers, isAwaited, subnetOf } from '../../drift/realizations/realization.ts';
import { invalid, PoolError } from '../../../../base/errors.ts';
import { userLabelsOf } from '../../../../core/own-labels.ts';
import { type Address, parseAddress } from '../../../../base/net/address.ts';
import { firstHost, lastAddress, lastHost } from '../../../../base/net/cidr.ts';
import { refuseRenumbering } from '../../../ipam/plan/decide-renumbering.ts';
import type { NetworkSpec } from '../../../../core/pool/decide/network.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../../core/pool/network/network-status.ts';
import { exclusionsOf, findLinkable, toRange } from '../drift/decide-link.ts';
import { newUuid } from '../../../../core/engine/id.ts';
import type { ProposalBatch } from './batch.ts';
import { missingChoice, type SubnetPlacement } from './destinations.ts';
import { type RealizationOptions, SELF } from './options.ts';

/** How to realize a network. Unset fields are taken from the previous attempt, or inferred from the plan. */
export interface RealizationSpec extends SubnetPlacement {
  /** The ID, name, or CIDR of another network in the same VRF. This network is then added to that network's subnet as a range. */
  readonly rangeOf?: string | undefined;
  /** How many addresses the provider must leave for the VMs of a planned network. */
  readonly hosts?: number | undefined;
}

/** The maximum length of a metadata value. */
const META_LENGTH = 64;

/**
 * Adds the creation of a subnet or a range to a batch.
 *
 * @param network the network with the request's other changes applied
 *
 * @returns the settings for a network that waits for its subnet: a status that prevents allocations for now, and the provider's reserved addresses
 *
 * @throws PoolError `invalid_request`, which names the field to set; `network_in_use` if a reserved address is allocated;
 * `renumbering_conflict`
 */
export function decideCreation(
  options: RealizationOptions,
  batch: ProposalBatch,
  network: Network,
  request: RealizationSpec,
): NetworkSpec {
  const { id, settings } = network;
  if (id === DEFAULT_NETWORK_ID) {
    throw invalid('realize', "the default network is managed by the server's flags; add another network");
  }
  refuseRenumbering(options.renumberings, [id]);
  const known = options.table.realizations.all.get(id);
  // A half-done creation must be continued at the same location.
  const wanted = known && hasLeftovers(known) ? requestOf(known) : withDefaults(request, known);
  const spec =
    wanted.rangeOf === undefined
      ? decideSubnet(options, batch, network, wanted, known)
      : decideRange(options, batch, network, wanted.rangeOf, known);
  return { ...spec, status: networkStatusOf(settings) === 'blocked' ? 'blocked' : 'reserved' };
}

/** Returns the subnet that a network is realized as or linked to, or undefined if there is none yet. */
export function findSubnet(options: RealizationOptions, block: string): SubnetId | undefined {
  const realization = options.table.realizations.all.get(block);
  if (realization) return realization.phase === 'realized' ? subnetOf(realization) : undefined;
  const link = options.records.links
    .get(block)
    ?.find((each) => findLinkable(options, each.observation) ?? (each.is_new && isAwaited(options.observed, each)));
  return link && { provider: link.provider, account: link.account, region: link.region, subnet: link.resource_id };
}

/** Returns the user's labels of a network as tags for its subnet. A label that is named like {@link MARK_TAG} is left out. */
export function providerTagsOf({ settings }: DesiredBlock): [name: string, value: string][] {
  return Object.entries(userLabelsOf(settings.meta)).filter(([name]) => name.toLowerCase() !== MARK_TAG);
}

function requestOf({ provider, parent, zone, range_of }: StoredRealization): RealizationSpec {
  return { provider, parent, zone, rangeOf: range_of };
}

function withDefaults(request: RealizationSpec, known: StoredRealization | undefined): RealizationSpec {
  if (!known || (request.provider ?? known.provider) !== known.provider) return request;
  const { parent = known.parent, zone = known.zone, rangeOf = request.parent ? undefined : known.range_of } = request;
  return { provider: known.provider, parent, zone, rangeOf };
}

function decideSubnet(
  { pool, random }: RealizationOptions,
  batch: ProposalBatch,
  network: Network,
  request: RealizationSpec,
  known: StoredRealization | undefined,
): NetworkSpec {
  if (request.provider === undefined) throw missingChoice('provider', 'see ippool provider list');
  const { id: block, cidrText, gatewayText, settings } = network;
  if (network.subnets) {
    throw invalid(
      'realize',
      "a provider's subnet has one gateway for all VMs, but this network has subnet_length: omit one of them",
    );
  }

  const { writer, destinations } = batch.provider(request.provider);
  const destination = destinations.resolve(network, request, !writer.isParentless);
  const tags = writer.actions.includes('tag_subnet') ? providerTagsOf(network) : [];
  const left = known && hasLeftovers(known) ? known : undefined;
  const action: CreateSubnet = {
    kind: 'create_subnet',
    ...destination,
    block,
    cidr: cidrText,
    name: settings.name ?? block,
    ...(gatewayText !== undefined && { gateway: gatewayText }),
    mark: left?.mark ?? newUuid(random),
    ...(tags.length > 0 && { tags: Object.fromEntries(tags) }),
  };

  const { gateway, reserved = [] } = writer.reservedIn(action);
  const own = [...new Set([gateway ?? [], reserved].flat())].filter((ip) => hostAddressIn(network, ip));
  const taken = findAllocated(pool.find(block), own);
  if (taken !== undefined) {
    const text = `${request.provider} reserves ${taken} for itself, but that address is allocated: release it first`;
    throw new PoolError('network_in_use', text, { network: block });
  }

  const facts = {
    ...(left && { has_leftovers: true as const }),
    ...(left?.subnet !== undefined && { subnet: left.subnet }),
    ...(tags.length > 0 && { tag_names: tags.map(([name]) => name) }),
  };
  batch.add({ block, ...destination, phase: 'creating', reserved: own, ...facts }, action);

  return subnetSettingsOf(network, { ...destination, reserved: own }, gateway);
}

/** Returns the settings with which a network matches its subnet: the provider's gateway and reserved addresses, and the location. */
export function subnetSettingsOf(
  network: Network,
  subnet: Pick<StoredRealization, 'account' | 'region' | 'reserved'>,
  gateway: string | undefined,
): NetworkSpec {
  const { cidr } = network;
  const inside = exclusionsOf(network).filter(({ first, last }) => first >= cidr.base && last <= lastAddress(cidr));
  const reserved = subnet.reserved.flatMap((ip) => (ip === gateway ? [] : (hostAddressIn(network, ip) ?? [])));
  const excluded = [...inside, ...reserved.map(toRange)];
  return { gateway: hostAddressIn(network, gateway), excluded, meta: metaOf(subnet) };
}

/** Returns one of the addresses that is allocated in the network, if any is. */
export function findAllocated(network: Network | undefined, addresses: readonly string[]): string | undefined {
  return addresses.find((ip) => network?.byOffset((parseAddress(ip)?.value ?? 0n) - network.origin));
}

function decideRange(
  options: RealizationOptions,
  batch: ProposalBatch,
  { id: block, vrf, cidrText: cidr, settings }: Network,
  text: string,
  known: StoredRealization | undefined,
): NetworkSpec {
  const { realizations } = options.table;
  const base = options.visibility.resolveNetwork(SELF, text, vrf); // SELF is safe: the caller's scope is unlimited too
  const id = base.id === block ? undefined : findSubnet(options, base.id);
  if (!id) throw invalid('range_of', `network ${base.id} has no subnet; realize or link it, and wait until it has one`);
  const mark = realizations.findMark(id);
  const left = known && hasLeftovers(known) && { has_leftovers: true as const };
  batch.add(
    { block, ...id, range_of: base.id, phase: 'creating', reserved: [], ...left },
    { kind: 'add_range', ...id, ...(mark !== undefined && { mark }), block, cidr, name: settings.name ?? block },
  );
  return { meta: metaOf(id) };
}

/** Parses `ip`, and returns undefined unless it is a host address of the network. */
export function hostAddressIn({ cidr }: Network, ip: string | undefined): Address | undefined {
  const address = parseAddress(ip ?? '');
  const isHost = address?.family === cidr.family && address.value >= firstHost(cidr) && address.value <= lastHost(cidr);
  return isHost ? address : undefined;
}

function metaOf({ account, region }: Pick<SubnetId, 'account' | 'region'>) {
  const fitting = (text: string) => (text === '' || text.length > META_LENGTH ? undefined : text);
  return { account: fitting(account), region: fitting(region) };
}
