// Prints the right line if an operand names another kind of thing than the command takes, as in `show lan` or `allocate 10.1.0.7`.
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../errors.ts';
import { formatAddress } from '../../net/address.ts';
import { parseMac } from '../../net/mac.ts';
import { isInRanges, parseRange } from '../../net/range.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import { additionalNicName } from '../../pool/owner/nic-name.ts';
import type { Context } from '../command.ts';
import { exists, idsNamed, returnRefusal, shownVmIdOf } from '../find/find-vm.ts';
import type { Input } from '../parse/input.ts';
import { commandLine, didYouMeanLines } from './command-line.ts';

/** The maximum number of a VM's addresses that are read to find an unused name for a new NIC. */
const MAX_ADDRESSES = 100;
/** The maximum number of networks that an error offers. */
const MAX_OFFERED = 3;

const KINDS = {
  network: 'a network',
  cidr: 'a CIDR',
  address: 'an address',
  mac: 'a MAC address',
  vm: 'a VM',
  agent: 'a hypervisor',
  host: 'a host of VMs',
} as const;
type OperandKind = keyof typeof KINDS;

async function kindOf(client: Client, text: string, vrf: string | undefined): Promise<OperandKind | undefined> {
  if (await isNetwork(client, text, vrf)) return 'network';
  if (parseRange(text)) return text.includes('/') ? 'cidr' : 'address';
  if (parseMac(text) !== undefined) return 'mac';
  if ((await exists(client, text)) || (await idsNamed(client, text, vrf)).length > 0) return 'vm';
  if (!((await client.hosts.get(text).catch(returnRefusal)) instanceof ApiError)) return 'agent';
  const placed = await client.vms.page({ host: text, vrf }, { limit: 1 }).catch(returnRefusal);
  return placed instanceof ApiError || placed.rows.length === 0 ? undefined : 'host';
}

async function isNetwork(client: Client, text: string, vrf: string | undefined): Promise<boolean> {
  const found = await client.networks.get(text, { vrf }).catch(returnRefusal);
  return !(found instanceof ApiError) || ['ambiguous_vrf', 'ambiguous_network'].includes(found.code);
}

/**
 * Replaces the message of a refusal if the operand is one of the kinds in `lines`. The exit code stays, and so does an error in JSON.
 *
 * @param lines the command line for each kind of operand
 */
export async function withLineFor(
  { input, out, client }: Context,
  error: unknown,
  lines: Partial<Record<OperandKind, string>>,
): Promise<unknown> {
  if (out.isJson || !isRefusal(error)) return error;
  const { operand: text = '' } = input;
  const kind = await kindOf(await client(), text, input.text('vrf'));
  const line = kind && lines[kind];
  if (kind === undefined || line === undefined) return error;
  return reworded(error, `${text} is ${KINDS[kind]}. ${didYouMeanLines([line])}`);
}

function isRefusal(error: unknown): error is PoolError | ApiError {
  return error instanceof PoolError || (error instanceof ApiError && [400, 404].includes(error.status));
}

function reworded({ code, details }: PoolError | ApiError, message: string): PoolError {
  return new PoolError(code as PoolError['code'], message, details);
}

/** Refuses `allocate TEXT` if the text is an address, a network, or the name of another VM, because it would become the ID of a new VM. */
export async function refuseMistakenVm({ input, client }: Context, text: string): Promise<void> {
  const refusal = (what: string, flags: Input['flags'], lead?: string) => {
    const line = commandLine('allocate', { operands: [], flags: { ...input.flags, ...flags } });
    const remedy = lead === undefined ? didYouMeanLines([line]) : `${lead}, run: ${line}`;
    return new PoolError('usage', `${text} is ${what}. ${remedy}`, { field: '[vm]' });
  };
  if (text.includes('/')) throw refusal('a network, not a VM', { network: text });
  if (/[:-]/.test(text) && parseMac(text) !== undefined) throw refusal('a MAC address, not a VM', { mac: text });
  const [service, vrf, range] = [await client(), input.text('vrf'), parseRange(text)];
  if (range) {
    const ip = formatAddress(range.family, range.first);
    const [network] = namesNetwork(input) ? [] : await networksFor(service, ip, vrf);
    const count = range.last > range.first && { count: String(range.last - range.first + 1n) };
    throw refusal('an address, not a VM', { ip, ...count, ...(network !== undefined && { network }) });
  }
  if (/^\d+(?:\.\d+){2,}$/.test(text))
    throw new PoolError('usage', `${text} is not a valid address. If it is the ID of a VM, use --vm`, {
      field: '[vm]',
    });
  if (await exists(service, text)) return;
  if (await isNetwork(service, text, vrf)) throw refusal('a network, not a VM', { network: text });
  const named = await idsNamed(service, text, vrf);
  const ids = (named.length > 0 ? named : [await shownVmIdOf(service, text, vrf)]).filter((id) => id !== text);
  const [id] = ids;
  if (id === undefined) return;
  if (ids.length > 1) throw refusal(`the name of several VMs (${ids.join(', ')})`, { vm: 'ID' }, 'For one of them');
  const flags = { vm: id, ...(await placeForAnother(service, input, id)) };
  throw refusal(`already the name of VM ${id}`, flags, 'To give that VM another address');
}

/** Returns the flags that make `allocate` add an address, instead of returning one that the VM has. */
async function placeForAnother(client: Client, input: Input, vm_id: string): Promise<Input['flags']> {
  const network = input.list('network')?.[0] ?? input.text('cidr');
  const filter = { vm_id, network, vrf: input.text('vrf') };
  const { rows } = await client.allocations.page(filter, { limit: MAX_ADDRESSES });
  const [first] = rows;
  if (!first) return {};
  const nics = rows.flatMap(({ network_id, nic }) => (network_id === first.network_id ? nic : []));
  return {
    ...(network === undefined && { network: first.network_id }),
    nic: input.text('nic') ?? additionalNicName(nics),
  };
}

/** If `allocate` has failed because it fell back to the network `default`, puts the line for another network into the error. */
export async function withNetworkChoice({ input, out, client }: Context, error: unknown): Promise<unknown> {
  if (out.isJson || namesNetwork(input) || !isRefusal(error)) return error;
  const ip = input.text('ip');
  const hasNoDefault = error.code === 'network_not_found';
  if (!hasNoDefault && (ip === undefined || error.details.field !== 'ip')) return error;
  const networks = await networksFor(await client(), ip, input.text('vrf'));
  if (networks.length === 0 || networks.length > MAX_OFFERED || networks.includes('default')) return error;
  const { operands, flags } = input;
  const lines = networks.map((network) => commandLine('allocate', { operands, flags: { ...flags, network } }));
  const problem = hasNoDefault ? 'No network is named default' : `${ip} is not in the network default`;
  return reworded(error, `${problem}, so choose one with --network. ${didYouMeanLines(lines)}`);
}

function namesNetwork({ flags }: Input): boolean {
  return flags.network !== undefined || flags.cidr !== undefined;
}

/** Returns a name for each network of a VRF that contains `ip`, or for all of them if it is undefined. */
async function networksFor(client: Client, ip: string | undefined, vrf = DEFAULT_VRF): Promise<string[]> {
  const networks = await client.networks.list({ vrf }).catch(returnRefusal);
  return (networks instanceof ApiError ? [] : networks)
    .filter(({ cidr }) => ip === undefined || isInRanges([cidr], ip))
    .map(({ id, name }) => name || id);
}
