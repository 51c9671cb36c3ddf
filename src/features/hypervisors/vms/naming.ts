import { invalid, PoolError } from '../../../base/errors.ts';
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { AttributesSpec } from '../../../core/pool/decide/update.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isUuid } from '../../../base/uuid.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { type NamesChange, sharesNames } from './names.ts';
import { isLinked, type Vm } from './vm.ts';
import type { VmOptions } from './options.ts';

/** The new names of a VM. Undefined leaves a text unchanged, and null removes it. */
export interface Naming {
  readonly hostname: string | null | undefined;
  readonly description: string | null | undefined;
  readonly names: NamesChange;
}

/**
 * Returns the change of each allocation. An address keeps its own host name if it has one. It also keeps its own description, unless it
 * is declared.
 *
 * @throws PoolError `invalid_request`
 */
export function namingChangesOf(
  { hosts }: VmOptions,
  vm: Vm,
  all: readonly LocatedAllocation[],
  { hostname, description, names }: Naming,
): Map<LocatedAllocation, AttributesSpec> {
  if (all.every(({ allocation }) => allocation.attributes.floating)) {
    throw invalid(
      'vm_id',
      `${vm.id} has only floating addresses, which have their own names: change those allocations`,
    );
  }
  if (hostname !== undefined && hostname !== (vm.hostname ?? null)) refuseNamedByHypervisor(hosts, vm, all, hostname);

  const changeOf = ({ allocation: { attributes } }: LocatedAllocation): AttributesSpec => {
    const sharesDescription =
      declaredPosition(attributes) !== undefined || (attributes.description ?? vm.description) === vm.description;
    return {
      ...(sharesNames(attributes, vm.hostname) && { hostname, meta: names }),
      ...(sharesDescription && !attributes.floating && { description }),
    };
  };
  return new Map(all.map((located) => [located, changeOf(located)]));
}

/** Refuses a name that the VM's next start would replace. A VM that a user has entered under another ID than its UUID keeps its name. */
function refuseNamedByHypervisor(
  hosts: VmOptions['hosts'],
  vm: Vm,
  all: readonly LocatedAllocation[],
  wanted: string | null,
): void {
  const { id, host = '' } = vm;
  const agent = hosts.all.get(host);
  if (!agent || all.some(isLinked) || !(isUuid(id) || hasStarted(all))) return;
  const name = wanted ?? 'NAME';
  const rename = agent.report.inventory
    ? "Change the guest's name in Proxmox (Options > Name, or DNS > Hostname for a container)"
    : `Shut the VM down, and run virsh domrename ${shellWord(id)} ${shellWord(name)} on ${host}`;
  const alias = command('vm set', id, '--aliases', name, ...vrfFlagOf(all[0]?.network.vrf));
  const text = `VM ${id} gets its host name from its hypervisor. ${rename}. To add a DNS name instead, run: ${alias}`;
  throw new PoolError('invalid_request', text, { field: 'hostname', vm_id: id });
}
