// Lets `release` and `vm delete` take a name. A name can pass to another VM, so a person must confirm it, and a script must use the ID.
import { shellWord } from '../../base/shell-quote.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Context } from '../command.ts';
import { allocationsNamed, isUnknownName, type NamedAllocations, searchAreaOf } from '../find/find-allocation.ts';
import { hostNameFact, mayBeSeveralVms, withIdHint } from '../find/find-vm.ts';
import { canAsk, confirm } from '../input/confirm.ts';
import { printable } from '../output/printable.ts';
import { formatSpan } from '../views/allocation.ts';

interface NamedRelease {
  readonly name: string;
  /** The question, such as `Delete this VM?` */
  readonly question: string;
  /**
   * Builds the line that needs no name. Returns undefined if the command cannot release these allocations.
   *
   * @param vm_id undefined if the name stands for the allocation `first` alone
   */
  readonly lineFor: (vm_id: string | undefined, first: NetworkAllocation) => string | undefined;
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
): Promise<NamedAllocations> {
  const { input, out, client } = context;
  if (!isUnknownName(error) || input.on('ignore-not-found')) throw error;

  const service = await client();
  const nic = input.text('nic');
  const place = searchAreaOf(input);
  const { vm_id, allocations } = await allocationsNamed(service, name, place).catch((refusal: unknown) => {
    if (!(refusal instanceof PoolError)) throw refusal;
    error.message += `. ${refusal.message}`;
    throw error;
  });
  const [first, ...others] = allocations.filter((each) => nic === undefined || each.nic === nic);
  const line = first && lineFor(vm_id, first);
  if (!first || line === undefined) throw await withIdHint(context, error);

  const all = [first, ...others];
  const spansNetworks = others.some(({ network_id }) => network_id !== first.network_id);
  // Tenants choose IDs independently, so one ID may stand for several VMs.
  if (vm_id !== undefined && spansNetworks && (await mayBeSeveralVms(service, vm_id, place.vrf))) {
    error.message += `. VM ${vm_id} may have addresses in several VRFs or tenants: see ippool list --vm ${shellWord(vm_id)}`;
    throw error;
  }

  if (!canAsk(out)) {
    const fact = vm_id === undefined || vm_id === name ? '' : `${hostNameFact(name, [vm_id])}. `;
    error.message += `. ${fact}Only a terminal can confirm a name, so run: ${line}`;
    throw error;
  }

  const facts = [
    ['ID', vm_id ?? first.id],
    ['VM', vm_id === undefined ? first.vm_id : undefined],
    ['Tenant', await tenantOf(service, first)],
    ['VRF', first.vrf === DEFAULT_VRF ? undefined : first.vrf],
    ['Host', first.host],
    ['Addresses', all.map(formatSpan).join(', ')],
  ] as const;
  out.note(printable(vm_id === undefined ? `${name}:` : `VM ${name}:`));
  for (const [title, text] of facts) if (text) out.note(`  ${`${title}:`.padEnd(12)} ${printable(text)}`);

  if (await confirm(out, question)) return vm_id === undefined ? { allocations: all } : { vm_id, allocations: all };
  throw new PoolError('allocation_not_found', `Nothing was released for ${name}`);
}

/** Names the tenant of an allocation. It knows no tenant unless the token may list them. */
async function tenantOf(client: Client, { vrf, network_id }: NetworkAllocation): Promise<string | undefined> {
  const tenants = await client.tokens.tenants().catch((error: unknown) => {
    if (error instanceof ApiError && error.status < 500) return [];
    throw error;
  });
  return (
    tenants.find(({ vrfs }) => vrfs.includes(vrf)) ?? tenants.find(({ networks }) => networks.includes(network_id))
  )?.name;
}
