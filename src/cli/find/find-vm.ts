// Finds the ID of a VM by its host name or its VMID in Proxmox, because the API accepts only IDs for changes.
import { shellWord } from '../../base/shell-quote.ts';
import type { Client, Vm } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { isSameHost } from '../../core/pool/owner/normalize.ts';
import { commandLine } from '../advice/command-line.ts';
import type { Context } from '../command.ts';
import type { Input } from '../parse/input.ts';

/** The maximum number of VMs that an error message lists. */
const MAX_NAMED = 5;

/**
 * Resolves an ID or a host name to the ID of a VM. A match by ID takes precedence, even if that VM was deleted, so that rerunning a script
 * never affects another VM. A text that matches nothing is returned unchanged, and the caller's request then fails as usual.
 *
 * @throws PoolError `allocation_not_found` if several VMs have that name
 */
export async function vmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const lookup = await client.vms.get(text).catch(returnRefusal);
  if (!(lookup instanceof ApiError) || lookup.code !== 'allocation_not_found') return text;
  const ids = await idsNamed(client, text, vrf);
  const [id, second] = ids;
  if (id === undefined || (await wasId(client, text))) return text;
  if (second === undefined) return id;
  throw ambiguousError(text, ids);
}

/** Like {@link vmIdOf}, but accepts only a VM's own name; see {@link isOwnName}. Use it to change a VM's addresses or names. */
export async function ownVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const id = await vmIdOf(client, text, vrf);
  return id === text || (await isOwnName(client, id, text, vrf)) ? id : text;
}

/**
 * Whether a host name stands for everything that has a VM's ID. It does not if it names only one address, such as a floating one, or if
 * another tenant has a VM with the same ID but not that name.
 */
export async function isOwnName(client: Client, id: string, name: string, vrf?: string): Promise<boolean> {
  const vm = await client.vms.get(id, { vrf }).catch(returnRefusal);
  if (vm instanceof ApiError || !isSameHost(vm.hostname ?? undefined, name)) return false;
  const addresses = vm.nics.flatMap((nic) => nic.addresses);
  // An address has `hostname` only if its name differs from the VM's.
  const named = new Set(addresses.flatMap(({ hostname, network_id }) => (hostname === undefined ? network_id : [])));
  return addresses.every(({ network_id }) => named.has(network_id)) || !(await mayBeSeveralVms(client, id, vrf));
}

/**
 * Whether an ID may stand for VMs in several VRFs or of several tenants. Only an administrator may list the tenants, so this previews an
 * empty change, which the service refuses for such an ID. Returns true if the token may not even do that.
 */
export async function mayBeSeveralVms(client: Client, id: string, vrf?: string): Promise<boolean> {
  const preview = await client.vms.update(id, {}, { vrf, dry_run: true }).catch(returnRefusal);
  return preview instanceof ApiError && preview.code !== 'invalid_request';
}

/**
 * Like {@link vmIdOf}, but also matches a VMID, a DNS name, or the VM's name in its hypervisor. These can pass from one VM to another, so
 * use this function only in commands that change nothing.
 *
 * @throws PoolError `allocation_not_found` if several guests have that VMID or name
 */
export async function shownVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const id = await vmIdOf(client, text, vrf);
  if (id !== text) return id;
  if (!/^\d+$/.test(text)) return idKnownAs(client, text, vrf);
  if (await wasId(client, text)) return id;
  const found = await client.vms.getByVmid(text, { vrf }).catch(returnRefusal);
  if (!(found instanceof ApiError)) return found.vm_id;
  const { vm_ids } = found.details;
  if (vm_ids === undefined) return text;
  throw new PoolError('allocation_not_found', found.message, { vm_ids });
}

/**
 * Like {@link vmIdOf}, but also searches deleted VMs. Existing VMs still match, so that repeating a restore never affects a second VM.
 *
 * @throws PoolError `allocation_not_found` if several VMs have had that name
 */
export async function formerVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  if (await wasId(client, text)) return text;
  const found = new Set<string>();
  for await (const { vm_id, floating } of client.allocations.list({ hostname: text, vrf, all: true })) {
    if (vm_id && !floating && found.add(vm_id).size > MAX_NAMED) break;
  }
  const ids = [...found];
  if (ids.length > 1) throw ambiguousError(text, ids);
  return ids[0] ?? text;
}

/** Returns the only VM with this host name, unless an existing VM has the text as its ID. Unlike {@link vmIdOf}, it ignores deleted VMs. */
export async function livingNamesakeOf(client: Client, text: string, vrf?: string): Promise<string | undefined> {
  const [id, second] = await idsNamed(client, text, vrf);
  if (id === undefined || second !== undefined) return undefined;
  return (await exists(client, text, vrf)) ? undefined : id;
}

/** Whether a person reads the output. A script gets no guess about which VM it means. */
export function isOnTerminal({ out }: Pick<Context, 'out'>): boolean {
  return out.stdout.isTTY === true && !out.isJson && !out.isNames;
}

/** Like {@link shownVmIdOf}, but on a terminal, the host name of a living VM takes precedence over the ID of a deleted one. */
export async function vmIdToShow(context: Context, text: string): Promise<string> {
  const client = await context.client();
  const vrf = context.input.text('vrf');
  const id = await shownVmIdOf(client, text, vrf);
  return id === text && isOnTerminal(context) ? ((await livingNamesakeOf(client, text, vrf)) ?? text) : id;
}

/** Like {@link shownVmIdOf}, but falls back to a deleted VM with that name. */
export async function anyVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const id = await shownVmIdOf(client, text, vrf);
  return id === text ? formerVmIdOf(client, text, vrf) : id;
}

/**
 * Whether a VM has or has had a text as its ID or as one of its names.
 *
 * @throws PoolError `allocation_not_found` if several VMs match
 */
export async function isVm(client: Client, text: string, vrf?: string): Promise<boolean> {
  const vm_id = await anyVmIdOf(client, text, vrf);
  const page = await client.allocations.page({ vm_id, all: true }, { limit: 1 }).catch(returnRefusal);
  return !(page instanceof ApiError) && page.rows.length > 0;
}

/**
 * Resolves the `--vm` filter of a list to an ID. An ambiguous name causes only a warning, because a list without matches is not an error.
 * With `-o name`, only an ID matches: that output feeds commands such as `release`, which must not affect another VM.
 */
export async function vmFilterOf(
  context: Context,
  find?: typeof shownVmIdOf,
  text = context.input.text('vm'),
): Promise<string | undefined> {
  if (text === undefined) return undefined;
  const { input, out, client } = context;
  const found = find ? find(await client(), text, input.text('vrf')) : vmIdToShow(context, text);
  const id = await found.catch((error: unknown) => {
    if (!(error instanceof PoolError) || error.code !== 'allocation_not_found') throw error;
    out.warn(error.message);
    return text;
  });
  if (id === text || !out.isNames) return id;
  const hint = /^\d+$/.test(text) ? `${text} stands for VM ${id}: use that ID` : hintOf(text, [id]);
  out.warn(`With -o name, --vm matches only IDs. ${hint}`);
  return text;
}

/**
 * If the error is "VM not found" and the given ID is the host name or the VMID of other VMs, names their IDs in the message.
 *
 * @param words the command, so that the message can repeat it with the ID
 */
export async function withIdHint({ input, client }: Context, error: unknown, words?: string): Promise<unknown> {
  if (!(error instanceof ApiError || error instanceof PoolError)) return error;
  const { code, details } = error.code === 'usage' && error.cause instanceof ApiError ? error.cause : error;
  const { vm_id } = details;
  if (code !== 'allocation_not_found' || typeof vm_id !== 'string') return error;
  const service = await client();
  const vrf = input.text('vrf');
  const guest = /^\d+$/.test(vm_id) ? await service.vms.getByVmid(vm_id, { vrf }).catch(() => undefined) : undefined;
  if (guest && guest.vm_id !== vm_id) {
    error.message = `${vm_id} is the VMID of ${guest.hostname ?? guest.vm_id}. ${vmidRemedy(input, vm_id, guest, words)}`;
    return error;
  }
  if (code !== error.code) return error;
  const ids = await idsNamed(service, vm_id, vrf).catch((): string[] => []);
  const [id, second] = ids;
  if (id === undefined || ids.includes(vm_id)) return error;
  const isPart = second === undefined && !(await isOwnName(service, id, vm_id, vrf).catch(() => false));
  error.message += isPart
    ? `. ${vm_id} names an address, and not all of VM ${id}: see ippool list --vm ${shellWord(id)}`
    : `. ${hintOf(vm_id, ids)}`;
  return error;
}

function vmidRemedy({ operands, flags }: Input, vmid: string, guest: Vm, words: string | undefined): string {
  // Only a linked VM has a host name of its own.
  if (words === 'vm set' && flags.hostname !== undefined && guest.linked_uuid === undefined) {
    return 'To rename it, change its name in Proxmox';
  }
  const line =
    words !== undefined && operands.includes(vmid)
      ? commandLine(words, { operands: operands.map((each) => (each === vmid ? guest.vm_id : each)), flags })
      : undefined;
  return `${line === undefined ? `Use the ID ${guest.vm_id}` : `Run ${line}`} instead, because Proxmox reuses VMIDs`;
}

async function idKnownAs(client: Client, name: string, vrf?: string): Promise<string> {
  const lookup = await client.vms.get(name).catch(returnRefusal);
  if (!(lookup instanceof ApiError)) return name;
  const page = await client.vms.page({ name, vrf }, { limit: MAX_NAMED + 1 }).catch(returnRefusal);
  const ids = page instanceof ApiError ? [] : page.rows.map(({ vm_id }) => vm_id);
  const [id, second] = ids;
  // Status 400 means that the name, such as `Windows 11`, is not a valid ID, so no VM can have had it as its ID.
  if (id === undefined || (lookup.status !== 400 && (await wasId(client, name)))) return name;
  if (second === undefined) return id;
  throw ambiguousError(name, ids);
}

/**
 * Whether the service lists a current or past allocation for this VM ID. Returns true if the service refuses the lookup, so the text is
 * still treated as an ID.
 */
export async function wasId(client: Client, text: string): Promise<boolean> {
  const page = await client.allocations.page({ vm_id: text, all: true }, { limit: 1 }).catch(returnRefusal);
  return page instanceof ApiError || page.rows.length > 0;
}

/** Whether a VM has this ID now. */
export async function exists(client: Client, id: string, vrf?: string): Promise<boolean> {
  return !((await client.vms.get(id, { vrf }).catch(returnRefusal)) instanceof ApiError);
}

/** Returns the IDs of the first few VMs with a host name. */
export async function idsNamed(client: Client, hostname: string, vrf?: string): Promise<string[]> {
  const page = await client.vms.page({ hostname, vrf }, { limit: MAX_NAMED + 1 }).catch(returnRefusal);
  return page instanceof ApiError ? [] : page.rows.map(({ vm_id }) => vm_id);
}

function ambiguousError(hostname: string, ids: readonly string[]): PoolError {
  return new PoolError('allocation_not_found', hintOf(hostname, ids), { hostname, vm_ids: ids.slice(0, MAX_NAMED) });
}

function hintOf(name: string, ids: readonly string[]): string {
  return `${hostNameFact(name, ids)}: use ${ids.length === 1 ? 'that ID' : 'the ID of one'}`;
}

export function hostNameFact(name: string, ids: readonly string[]): string {
  const listed = `${ids.slice(0, MAX_NAMED).join(', ')}${ids.length > MAX_NAMED ? ', and more' : ''}`;
  return `${name} is the host name of ${ids.length === 1 ? `VM ${listed}` : `several VMs (${listed})`}`;
}

/**
 * Returns a 4xx error instead of throwing it, except for a rate limit. A token may lack the permission for a lookup, and that
 * must not stop a command that was given an ID.
 */
export function returnRefusal(error: unknown): ApiError {
  if (error instanceof ApiError && error.status < 500 && error.code !== 'rate_limited') return error;
  throw error;
}
