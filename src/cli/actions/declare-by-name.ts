// `vm set` can release addresses. As for `release`, a name may do that only if a person confirms it.
import type { DeclaredVm } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { commandLine } from '../advice/command-line.ts';
import type { Context } from '../command.ts';
import { exists, hostNameFact, idsNamed } from '../find/find-vm.ts';
import { canAsk, confirm } from '../input/confirm.ts';
import { printable } from '../output/printable.ts';

/**
 * Call it before `vm set` declares a VM that the user has given by name.
 *
 * @param preview the result of a dry run
 * @throws PoolError `usage` if the declaration releases an address that it does not replace, unless the user agrees
 */
export async function confirmOmittedNics({ input, out }: Context, { vm_id, released }: DeclaredVm): Promise<void> {
  const omitted = released.flatMap(({ ip, replaced_by }) => (replaced_by === undefined ? ip : []));
  if (omitted.length === 0) return;
  const { operand: name = '', flags } = input;
  const fact = `${hostNameFact(name, [vm_id])}. This command would release ${omitted.join(', ')}`;
  const advice = 'To change one address and keep the others, use only --ip and --replace';
  if (!canAsk(out)) {
    const line = commandLine('vm set', { operands: [vm_id], flags });
    throw new PoolError('usage', `${fact}. ${advice}. Only a terminal can confirm a name, so to release, run: ${line}`);
  }
  out.note(printable(`${fact}.`));
  if (!(await confirm(out, 'Continue?'))) throw new PoolError('usage', `Nothing was changed. ${advice}`);
}

/** Refuses to declare a new VM whose ID is the host name of another, which the user has probably meant. */
export async function refuseNameOfVm({ input, client }: Context, text: string): Promise<void> {
  const service = await client();
  const vrf = input.text('vrf');
  const ids = await idsNamed(service, text, vrf);
  if (ids.length === 0 || (await exists(service, text, vrf))) return;
  const [id = 'ID'] = ids.length === 1 ? ids : [];
  const line = commandLine('vm set', { operands: [id], flags: { ...input.flags, 'dry-run': true } });
  const remedy = `A new VM needs another ID. To see what this command would do to the existing VM, run: ${line}`;
  throw new PoolError('usage', `${hostNameFact(text, ids)}. ${remedy}`, { field: '<vm>' });
}
