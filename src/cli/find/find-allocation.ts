import { shellWord } from '../../base/shell-quote.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { contains, parseCidr } from '../../base/net/cidr.ts';
import { parseAddress } from '../../base/net/address.ts';
import { mayBeSeveralVms, ownVmIdOf, returnRefusal, wasId } from './find-vm.ts';
import { formatSpan } from '../views/allocation.ts';
import type { Input } from '../parse/input.ts';

/** The maximum number of addresses that an error message lists. */
const MAX_NAMED = 5;

/** The network and the VRF in which to search for an allocation. */
export interface SearchArea {
  readonly network: string | undefined;
  readonly vrf: string | undefined;
}

export function searchAreaOf(input: Input): SearchArea {
  return { network: input.text('network'), vrf: input.text('vrf') };
}

/**
 * The current allocation with an id or an address.
 *
 * @throws ApiError; PoolError `allocation_not_found`
 */
export async function findAllocation(client: Client, text: string, place: SearchArea): Promise<NetworkAllocation> {
  if (!parseAddress(text) && !isLikeAddress(text)) return allocationWithId(client, text);
  for await (const allocation of client.allocations.list({ ...place, ip: text })) return allocation;
  const isKnown = place.network !== undefined || (await hasNetwork(client, text));
  const why = isKnown
    ? `it is not allocated; see ippool address ${shellWord(text)}`
    : 'no network contains it; see ippool network list';
  throw new PoolError('allocation_not_found', `IP ${text} not found: ${why}`, { ip: text });
}

/**
 * Like {@link findAllocation}, but a range matches only by its first address: releasing `10.0.0.5` must not release `10.0.0.1-10.0.0.9`.
 *
 * @throws PoolError `address_mismatch`
 */
export async function findWhole(client: Client, text: string, place: SearchArea): Promise<NetworkAllocation> {
  const allocation = await findAllocation(client, text, place);
  const address = parseAddress(text);
  if (allocation.end_ip === undefined || !address || parseAddress(allocation.ip)?.value === address.value) {
    return allocation;
  }
  throw new PoolError(
    'address_mismatch',
    `${text} is part of ${formatSpan(allocation)}: use its first address, ${allocation.ip}`,
    {
      ip: allocation.ip,
    },
  );
}

/** Whether {@link findAllocation}, or a call for a VM's ID, has failed in a way that a name explains. A dotted name is an invalid address. */
export function isUnknownName(error: unknown): error is ApiError | PoolError {
  const codes = ['allocation_not_found', 'invalid_request', 'invalid_address'];
  return (error instanceof ApiError || error instanceof PoolError) && codes.includes(error.code);
}

/** What a name stands for. */
export interface NamedAllocations {
  /** Absent if the name stands for one allocation, even if a VM holds it. */
  readonly vm_id?: string;
  readonly allocations: readonly NetworkAllocation[];
}

/**
 * Returns the allocations of the VM with an ID or host name, by the rules of {@link ownVmIdOf}. If no VM has had the text as either, it may
 * be the host name of one allocation, such as a printer or a floating address.
 *
 * @throws PoolError `allocation_not_found` if several owners have that name
 */
export async function allocationsNamed(client: Client, text: string, place: SearchArea): Promise<NamedAllocations> {
  if (parseAddress(text)) return { allocations: [] };
  const matching = (filter: { readonly vm_id: string } | { readonly hostname: string }) =>
    Array.fromAsync(client.allocations.list({ ...place, ...filter }));
  const vm_id = await ownVmIdOf(client, text, place.vrf);
  const ofVm = await matching({ vm_id }).catch(returnRefusal);
  if (ofVm instanceof ApiError) return { allocations: [] };
  if (vm_id !== text || ofVm.length > 0 || (await wasId(client, text))) return { vm_id, allocations: ofVm };
  const allocations = await matching({ hostname: text });
  if (allocations.length > 1) throw severalAddressesError(text, allocations);
  return { allocations };
}

/** Like {@link findAllocation}, but also takes the name of an owner that has one address. */
export async function findByName(client: Client, text: string, place: SearchArea): Promise<NetworkAllocation> {
  const [first, ...others] = await findOfNic(client, text, place);
  if (others.length > 0) throw severalAddressesError(text, [first, ...others]);
  return first;
}

/** Like {@link findByName}, but the owner may have several addresses on one NIC, such as one for IPv4 and one for IPv6. */
export async function findOfNic(
  client: Client,
  text: string,
  place: SearchArea,
): Promise<[NetworkAllocation, ...NetworkAllocation[]]> {
  try {
    return [await findAllocation(client, text, place)];
  } catch (error) {
    const [first, ...others] = isUnknownName(error) ? (await allocationsNamed(client, text, place)).allocations : [];
    if (!first) throw error;
    const isOfNic = ({ vrf, nic, mac }: NetworkAllocation) =>
      vrf === first.vrf && nic === first.nic && mac === first.mac;
    // Two tenants may each have a VM with this ID and this NIC.
    const isOneNic =
      others.every(isOfNic) && (others.length === 0 || !(await mayBeSeveralVms(client, first.vm_id ?? '', place.vrf)));
    if (!isOneNic) throw severalAddressesError(text, [first, ...others]);
    return [first, ...others];
  }
}

function severalAddressesError(name: string, all: readonly NetworkAllocation[]): PoolError {
  const listed = `${all.slice(0, MAX_NAMED).map(formatSpan).join(', ')}${all.length > MAX_NAMED ? ', and more' : ''}`;
  return new PoolError('allocation_not_found', `${name} has several addresses (${listed}): use one of them`, { name });
}

async function allocationWithId(client: Client, id: string): Promise<NetworkAllocation> {
  try {
    return await client.allocations.get(id);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'allocation_not_found') throw error;
    const message = `No allocation has the ID ${id}: see ippool list, or ippool list --vm ${shellWord(id)} for a VM`;
    throw new PoolError('allocation_not_found', message, { id }, error);
  }
}

/** Detects a mistyped address such as `10.0.0.999`, so that the service can explain the mistake. An ID with a dot also has a hyphen. */
function isLikeAddress(text: string): boolean {
  return /[.:]/.test(text) && !text.includes('-');
}

async function hasNetwork(client: Client, ip: string): Promise<boolean> {
  const address = parseAddress(ip);
  const networks = await client.networks.list();
  return networks.some(({ cidr }) => {
    const network = parseCidr(cidr);
    return network && address && contains(network, address);
  });
}
