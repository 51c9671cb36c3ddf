// Prints the right line if an operand names another kind of thing than the command takes, as in `show lan` or `allocate 10.1.0.7`.
import type { Client, Network } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { formatAddress } from '../../base/net/address.ts';
import { lengthAdvice, parseCidr } from '../../base/net/cidr.ts';
import { parseMac } from '../../base/net/mac.ts';
import { isInRanges, parseRange } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { additionalNicName } from '../../core/pool/owner/nic-name.ts';
import type { Context } from '../command.ts';
import { exists, idsNamed, returnRefusal, shownVmIdOf } from '../find/find-vm.ts';
import type { Input } from '../parse/input.ts';
import { commandLine, connectionFlagsOf, didYouMeanLines, lineInVrf } from './command-line.ts';

/** The maximum number of a VM's addresses that are read to find an unused name for a new NIC. */
const MAX_ADDRESSES = 100;
/** The maximum number of networks or names that an error offers. */
const MAX_OFFERED = 3;

/** Other products, and the name of ours, suggest that a pool is a network. */
export const WHAT_A_POOL_IS = 'A pool is only a named range within a network';

const KINDS = {
  network: 'a network',
  cidr: 'a CIDR',
  address: 'an address',
  mac: 'a MAC address',
  vm: 'a VM',
  device: 'a device',
  agent: 'a hypervisor',
  host: 'a host of VMs',
} as const;
export type OperandKind = keyof typeof KINDS;

export async function kindOf(client: Client, text: string, vrf: string | undefined): Promise<OperandKind | undefined> {
  if (await isNetwork(client, text, vrf)) return 'network';
  if (parseRange(text)) return text.includes('/') ? 'cidr' : 'address';
  if (parseMac(text) !== undefined) return 'mac';
  if ((await exists(client, text)) || (await idsNamed(client, text, vrf)).length > 0) return 'vm';
  if (!((await client.hosts.get(text).catch(returnRefusal)) instanceof ApiError)) return 'agent';
  const placed = await client.vms.page({ host: text, vrf }, { limit: 1 }).catch(returnRefusal);
  if (!(placed instanceof ApiError) && placed.rows.length > 0) return 'host';
  const named = await client.allocations.page({ hostname: text, vrf }, { limit: 1 }).catch(returnRefusal);
  return named instanceof ApiError || named.rows.length === 0 ? undefined : 'device';
}

async function isNetwork(client: Client, text: string, vrf: string | undefined): Promise<boolean> {
  const found = await client.networks.get(text, { vrf }).catch(returnRefusal);
  return !(found instanceof ApiError) || ['ambiguous_vrf', 'ambiguous_network'].includes(found.code);
}

/**
 * Replaces the message of a refusal if the operand is one of the kinds in `lines`, or a longer or shorter form of a host name. The exit code
 * stays, and so does an error in JSON.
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
  if (kind === undefined || kind === 'device') return withOtherName(await client(), input, error);
  const line = lines[kind];
  return line === undefined ? error : rewordedError(error, `${text} is ${KINDS[kind]}. ${didYouMeanLines([line])}`);
}

/** Offers `printer` for `printer.lab.test`, and `birch.example.test` for `birch`. */
async function withOtherName(client: Client, input: Input, error: PoolError | ApiError): Promise<PoolError | ApiError> {
  const { operand: text = '' } = input;
  const found = await client.search(text, { limit: MAX_ADDRESSES }).catch(returnRefusal);
  const firstLabelOf = (name: string) => name.toLowerCase().replace(/\..*/, '');
  const named = (found instanceof ApiError ? [] : found.allocations).filter(
    ({ hostname, aliases = [], vrf }) =>
      vrf === (input.text('vrf') ?? vrf) &&
      [hostname, ...aliases].some((name) => firstLabelOf(name) === firstLabelOf(text)),
  );
  const lines = named.map(({ vm_id, floating, ip, vrf }) =>
    commandLine('show', {
      operands: [vm_id && !floating ? vm_id : ip],
      flags: { ...(vrf !== DEFAULT_VRF && { vrf }), ...connectionFlagsOf(input) },
    }),
  );
  if (lines.length === 0) return error;
  const names = [...new Set(named.map(({ hostname, ip }) => hostname || ip))].slice(0, MAX_OFFERED);
  const offer = didYouMeanLines([...new Set(lines)].slice(0, MAX_OFFERED));
  return rewordedError(error, `There is a VM or device named ${names.join(', ')}. ${offer}`);
}

function isRefusal(error: unknown): error is PoolError | ApiError {
  return error instanceof PoolError || (error instanceof ApiError && [400, 404].includes(error.status));
}

export function rewordedError({ code, details }: PoolError | ApiError, message: string): PoolError {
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

  const service = await client();
  const vrf = input.text('vrf');
  const range = parseRange(text);
  if (range) {
    const ip = formatAddress(range.family, range.first);
    const count = range.last > range.first && { count: String(range.last - range.first + 1n) };
    throw refusal('an address, not a VM', { ip, ...count });
  }
  if (/^\d+(?:\.\d+){2,}$/.test(text)) {
    throw new PoolError('usage', `${text} is not a valid address. If it is the ID of a VM, use --vm`, {
      field: '[vm]',
    });
  }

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

/**
 * If `allocate` has failed because it fell back to the network `default`, returns the ID of the only network that contains `--ip`.
 *
 * @throws `error` otherwise, with the lines for other networks if there are any
 */
export async function networkInsteadOfDefault({ input, out, client }: Context, error: unknown): Promise<string> {
  if (namesNetwork(input) || !isRefusal(error)) throw error;
  const { operands, flags } = input;
  const misplaced = ['ip', 'pool'].find((name) => name === error.details.field && name in flags);
  if (error.code !== 'network_not_found' && !misplaced) throw error;
  const service = await client();
  const ip = input.text('ip');
  const [only, second] = ip === undefined ? [] : await networksAround(service, ip, input.text('vrf'));
  // A mistyped address must not end up in another VRF.
  if (only?.vrf === (input.text('vrf') ?? DEFAULT_VRF) && !second) return only.id;
  if (out.isJson) throw error;
  if (ip !== undefined && !only && !misplaced) {
    throw rewordedError(error, lengthAdvice(ip) ?? `No network contains ${ip}: see ippool network list`);
  }
  const choices = await networkChoicesFor(service, flags);
  if (choices.length === 0) throw error;
  const lines = choices.map((choice) => commandLine('allocate', { operands, flags: { ...flags, ...choice } }));
  const problem = misplaced
    ? `--${misplaced} ${input.text(misplaced) ?? ''} is not in the network default`
    : 'No network is named default';
  throw rewordedError(error, `${problem}, so choose one with --network. ${didYouMeanLines(lines)}`);
}

/** Returns the flags with which `allocate` finds the network of `--ip` or `--pool`, or nothing if the default network may be meant. */
export async function networkChoicesFor(client: Client, flags: Input['flags']): Promise<Input['flags'][]> {
  if (namesNetwork({ flags })) return [];
  const [ip, pool, vrf] = [flags.ip, flags.pool, flags.vrf].map((value) => value?.toString());
  const networks = await networksFor(client, ip, vrf, pool);
  if (networks.length === 0 && pool !== undefined && (await isNetwork(client, pool, vrf))) {
    return [{ network: pool, pool: undefined }];
  }
  return networks.length > MAX_OFFERED || networks.includes('default') ? [] : networks.map((network) => ({ network }));
}

/** If `pool add` was given a CIDR that is in no network, puts the line that adds a network into the error. */
export async function withNewNetwork({ input, out, client }: Context, error: unknown): Promise<unknown> {
  const cidr = [input.operand, input.text('range'), input.text('network')].find((text) => text && parseCidr(text));
  if (out.isJson || cidr === undefined || !isRefusal(error)) return error;
  if ((await networksFor(await client(), cidr.replace(/\/.*/, ''), input.text('vrf'))).length > 0) return error;
  const name = cidr === input.operand ? [] : ['--name', input.operand ?? ''];
  const line = lineInVrf(input, 'network add', cidr, ...name);
  return rewordedError(error, `${WHAT_A_POOL_IS}, and no network contains ${cidr}. ${didYouMeanLines([line])}`);
}

/** If `pool delete` has not found a pool in the default network, offers the networks with that pool, or else the network of that name. */
export async function withPlaceOfPool(context: Context, error: unknown): Promise<unknown> {
  const { input, out, client } = context;
  const { operand: name = '' } = input;
  if (out.isJson || input.operands.length > 1 || namesNetwork(input)) return error;
  if (!isRefusal(error) || error.code !== 'network_not_found') return error;
  const networks = await networksFor(await client(), undefined, input.text('vrf'), name);
  if (networks.length === 0) return withLineFor(context, error, { network: lineInVrf(input, 'network delete', name) });
  const lines = networks.slice(0, MAX_OFFERED).map((each) => lineInVrf(input, 'pool delete', name, '--network', each));
  return rewordedError(error, `Pool ${name} is not in the network default. ${didYouMeanLines(lines)}`);
}

function namesNetwork({ flags }: Pick<Input, 'flags'>): boolean {
  return flags.network !== undefined || flags.cidr !== undefined;
}

/** Returns a name for each network of a VRF that contains `ip` and `pool`, as far as these are given. */
async function networksFor(
  client: Client,
  ip: string | undefined,
  vrf = DEFAULT_VRF,
  pool?: string,
): Promise<string[]> {
  return (await networksAround(client, ip, vrf))
    .filter(({ pools = [] }) => pool === undefined || pools.some(({ name }) => name === pool))
    .map(({ id, name }) => name || id);
}

async function networksAround(client: Client, ip: string | undefined, vrf: string | undefined): Promise<Network[]> {
  const listed =
    ip === undefined
      ? client.networks.list({ vrf })
      : client.networks.page({ vrf, kind: 'network', containing: ip }).then(({ rows }) => rows);
  const networks = await listed.catch(returnRefusal);
  return networks instanceof ApiError ? [] : networks.filter(({ cidr }) => ip === undefined || isInRanges([cidr], ip));
}
