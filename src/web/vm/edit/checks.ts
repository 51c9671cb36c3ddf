// Checks that refuse a save if it would do something other than what the dialog shows.
import type { DeclaredVm } from '../../../api/schemas/vms.ts';
import type { Vm } from '../../../client/client.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { contains, parseCidr } from '../../../base/net/cidr.ts';
import { removedIn, replacedIn, type VmDraft } from './draft.ts';

/**
 * Throws if the VM's addresses or hypervisor have changed since the dialog opened, or if a new VM's ID is taken. Declaring the VM (with
 * PUT) could then release addresses that the user has not seen. The check is a separate request, so it misses a change that arrives just
 * after it.
 */
export function refuseOutdated(shown: Vm | undefined, current: Vm | null): void {
  if (!shown && current) {
    throw new Error(`A VM with the ID ${current.vm_id} already exists: edit it, or choose another ID`);
  }
  const keyOf = ({ host, migrating_to, nics }: Vm) =>
    JSON.stringify([
      host,
      migrating_to,
      nics.map(({ name, addresses }) => [
        name,
        addresses.map(({ allocation_id, declared }) => [allocation_id, declared]),
      ]),
    ]);
  if (shown && (!current || keyOf(current) !== keyOf(shown))) {
    throw new Error(
      'The addresses or the hypervisor of this VM have changed since you opened this dialog: cancel it, and edit the VM again',
    );
  }
}

/**
 * Throws if the service could misread an edit. It does not see the dialog's rows: it matches addresses by network, and during a replacement
 * it pairs new addresses with removed ones.
 */
export function refuseAmbiguous(vm: Vm | undefined, draft: VmDraft): void {
  const rows = draft.nics.flatMap(({ addresses }) => addresses);
  for (const { ip, current } of rows) {
    if (!current) continue;
    const cidr = parseCidr(current.network);
    const address = parseAddress(ip);
    if (cidr && address && !contains(cidr, address)) {
      throw new Error(`${ip} cannot replace ${current.ip}: enter an address in ${current.network}`);
    }
  }
  const [replaced] = replacedIn(draft);
  if (replaced && removedIn(draft, vm).length > 0 && rows.some(({ current }) => !current)) {
    throw new Error(
      `One edit cannot add, remove, and replace addresses: keep ${replaced.ip} for now, and replace it afterwards`,
    );
  }
}

/** Throws if a dry run would release or replace other addresses (`released`) than those that the dialog has told the user about. */
export function refuseUnannounced(vm: Vm | undefined, draft: VmDraft, released: DeclaredVm['released']): void {
  const describeEffects = (effects: string[]) => effects.sort().join(' and ') || 'keep all addresses';
  const announced = describeEffects([
    ...replacedIn(draft).map(({ ip }) => `replace ${ip}`),
    ...removedIn(draft, vm).map(({ ip }) => `release ${ip}`),
  ]);
  const actual = describeEffects(
    released.map(({ ip, replaced_by }) => `${replaced_by === undefined ? 'release' : 'replace'} ${ip}`),
  );
  if (actual !== announced) {
    throw new Error(
      `Nothing was changed: this would ${actual}, not ${announced}. Save one change at a time. ` +
        'An address that a container or a renumbering uses cannot be removed here',
    );
  }
}
