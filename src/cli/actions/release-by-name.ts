// Lets `release` and `vm delete` take a name. A name can pass to another VM, so a person must confirm it, and a script must use the ID.
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../errors.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import type { Context } from '../command.ts';
import { allocationsNamed, isUnknownName, searchAreaOf } from '../find/find-allocation.ts';
import { hostNameFact, withIdHint } from '../find/find-vm.ts';
import { canAsk, confirm } from '../input/confirm.ts';
import { printable } from '../output/printable.ts';
import { formatSpan } from '../views/allocation.ts';

interface NamedRelease {
  readonly name: string;
  /** The question, such as `Delete this VM?` */
  readonly question: string;
  /** Builds the line that needs no name. Returns undefined if the command cannot release these allocations. */
  readonly lineFor: (first: NetworkAllocation) => string | undefined;
}

/**
 * Call this after a command has failed with a name. Shows the owner of that name, and returns its allocations if the user agrees.
 *
 * @throws `error` if there is no such owner, or nobody to ask; PoolError if the user declines
 */
export async function confirmByName(
  context: Context,
  error: unknown,
  { name, question, lineFor }: NamedRelease,
): Promise<[NetworkAllocation, ...NetworkAllocation[]]> {
  const { input, out, client } = context;
  if (!isUnknownName(error) || input.on('ignore-not-found')) throw error;
  const [service, nic] = [await client(), input.text('nic')];
  const named = await allocationsNamed(service, name, searchAreaOf(input)).catch((refusal: unknown) => {
    if (!(refusal instanceof PoolError)) throw refusal;
    error.message += `. ${refusal.message}`;
    throw error;
  });
  const [first, ...others] = named.filter((each) => nic === undefined || each.nic === nic);
  const line = first && lineFor(first);
  if (!first || line === undefined) throw await withIdHint(context, error);
  const all: [NetworkAllocation, ...NetworkAllocation[]] = [first, ...others];
  const tenantOf = await tenantsOf(service);
  // Tenants choose IDs independently, so one ID may stand for several VMs, of which only one has the name.
  if (new Set(all.map((each) => `${each.vrf} ${tenantOf(each)}`)).size > 1) {
    error.message += `. VM ${first.vm_id} has addresses in several VRFs or tenants: see ippool list --vm ${first.vm_id}`;
    throw error;
  }
  if (!canAsk(out)) {
    const fact = first.vm_id === null || first.vm_id === name ? '' : `${hostNameFact(name, [first.vm_id])}. `;
    error.message += `. ${fact}Only a terminal can confirm a name, so run: ${line}`;
    throw error;
  }
  const facts = [
    ['ID', first.vm_id ?? first.id],
    ['Tenant', tenantOf(first)],
    ['VRF', first.vrf === DEFAULT_VRF ? undefined : first.vrf],
    ['Host', first.host],
    ['Addresses', all.map(formatSpan).join(', ')],
  ] as const;
  out.note(printable(first.vm_id === null ? `${name}:` : `VM ${name}:`));
  for (const [title, text] of facts) if (text) out.note(`  ${`${title}:`.padEnd(12)} ${printable(text)}`);
  if (await confirm(out, question)) return all;
  throw new PoolError('allocation_not_found', `Nothing was released for ${name}`);
}

/** Returns a function that names the tenant of an allocation. It knows no tenant unless the token may list them. */
async function tenantsOf(client: Client): Promise<(allocation: NetworkAllocation) => string | undefined> {
  const tenants = await client.tokens.tenants().catch((error: unknown) => {
    if (error instanceof ApiError && error.status < 500) return [];
    throw error;
  });
  return ({ vrf, network_id }) =>
    (tenants.find(({ vrfs }) => vrfs.includes(vrf)) ?? tenants.find(({ networks }) => networks.includes(network_id)))
      ?.name;
}
