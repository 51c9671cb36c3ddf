// Finds a VM by its host name or its VMID in Proxmox. Changes in the API take only IDs.
import type { Client } from '../client/client.ts';
import { ApiError } from '../client/errors.ts';
import { PoolError } from '../errors.ts';
import type { Context } from './command.ts';

/** How many VMs a message names. */
const MAX_NAMED = 5;

/**
 * The ID of the VM with an ID or a host name. An ID always wins, even that of a deleted VM, so that a repeated script never reaches
 * another VM. A text that matches nothing is returned as it is, and the caller's request then fails as usual.
 *
 * @throws PoolError `allocation_not_found` if several VMs have that name
 */
export async function vmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const lookup = await client.vms.get(text).catch(refusalOf);
  if (!(lookup instanceof ApiError) || lookup.code !== 'allocation_not_found') return text;
  const ids = await idsNamed(client, text, vrf);
  const [id, second] = ids;
  if (id === undefined || (await wasId(client, text))) return text;
  if (second === undefined) return id;
  throw ambiguousError(text, ids);
}

/**
 * As {@link vmIdOf}, or else the VM with that VMID, DNS name, or name in its hypervisor. These pass from one VM to another, so this is
 * only for commands that read.
 *
 * @throws PoolError `allocation_not_found` if several guests have that VMID or name
 */
export async function shownVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const id = await vmIdOf(client, text, vrf);
  if (id !== text) return id;
  if (!/^\d+$/.test(text)) return idKnownAs(client, text, vrf);
  if (await wasId(client, text)) return id;
  const found = await client.vms.getByVmid(text, { vrf }).catch(refusalOf);
  if (!(found instanceof ApiError)) return found.vm_id;
  const { vm_ids } = found.details;
  if (vm_ids === undefined) return text;
  throw new PoolError('allocation_not_found', found.message, { vm_ids });
}

/**
 * As {@link vmIdOf}, among all VMs of the history. Existing VMs count too, so that a repeated restore never reaches a second VM.
 *
 * @throws PoolError `allocation_not_found` if several VMs have had that name
 */
export async function formerVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  if (await wasId(client, text)) return text;
  const found = new Set<string>();
  for await (const { vm_id, floating } of client.allocations.list({ hostname: text, vrf, all: true }))
    if (vm_id && !floating && found.add(vm_id).size > MAX_NAMED) break;
  const ids = [...found];
  if (ids.length > 1) throw ambiguousError(text, ids);
  return ids[0] ?? text;
}

/** As {@link shownVmIdOf}, or else the deleted VM with that name. */
export async function anyVmIdOf(client: Client, text: string, vrf?: string): Promise<string> {
  const id = await shownVmIdOf(client, text, vrf);
  return id === text ? formerVmIdOf(client, text, vrf) : id;
}

/**
 * The VM that `--vm` limits a list to. An ambiguous name is only a warning, because a list without matches succeeds. With `-o name`,
 * only an ID matches: that output feeds commands such as `release`, which must not reach another VM.
 */
export async function vmFilterOf({ input, out, client }: Context, find = shownVmIdOf): Promise<string | undefined> {
  const text = input.text('vm');
  if (text === undefined) return undefined;
  const id = await find(await client(), text, input.text('vrf')).catch((error: unknown) => {
    if (!(error instanceof PoolError) || error.code !== 'allocation_not_found') throw error;
    out.warn(error.message);
    return text;
  });
  if (id === text || !out.isNames) return id;
  const hint = /^\d+$/.test(text) ? `${text} stands for VM ${id}: use that ID` : hintOf(text, [id]);
  out.warn(`With -o name, --vm matches only IDs. ${hint}`);
  return text;
}

/** If an error says that a VM does not exist, adds the IDs of the VMs that have its ID as their host name. */
export async function withIdHint({ input, client }: Context, error: unknown): Promise<unknown> {
  if (!(error instanceof ApiError || error instanceof PoolError)) return error;
  const { vm_id } = error.details;
  if (error.code !== 'allocation_not_found' || typeof vm_id !== 'string') return error;
  const ids = await idsNamed(await client(), vm_id, input.text('vrf')).catch((): string[] => []);
  if (ids.length > 0 && !ids.includes(vm_id)) error.message += `. ${hintOf(vm_id, ids)}`;
  return error;
}

async function idKnownAs(client: Client, name: string, vrf?: string): Promise<string> {
  const lookup = await client.vms.get(name).catch(refusalOf);
  if (!(lookup instanceof ApiError)) return name;
  const page = await client.vms.page({ name, vrf }, { limit: MAX_NAMED + 1 }).catch(refusalOf);
  const ids = page instanceof ApiError ? [] : page.rows.map(({ vm_id }) => vm_id);
  const [id, second] = ids;
  // A name such as `Windows 11` is no valid ID.
  if (id === undefined || (lookup.status !== 400 && (await wasId(client, name)))) return name;
  if (second === undefined) return id;
  throw ambiguousError(name, ids);
}

/** Whether any VM has had this ID. If the service does not tell, the text stays an ID. */
export async function wasId(client: Client, text: string): Promise<boolean> {
  const page = await client.allocations.page({ vm_id: text, all: true }, { limit: 1 }).catch(refusalOf);
  return page instanceof ApiError || page.rows.length > 0;
}

/** The first few VMs with a host name. */
export async function idsNamed(client: Client, hostname: string, vrf?: string): Promise<string[]> {
  const page = await client.vms.page({ hostname, vrf }, { limit: MAX_NAMED + 1 }).catch(refusalOf);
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

/** An older service may lack a lookup, and a token may lack its permission. Neither must stop a command that has an ID. */
function refusalOf(error: unknown): ApiError {
  if (error instanceof ApiError && error.status < 500 && error.code !== 'rate_limited') return error;
  throw error;
}
