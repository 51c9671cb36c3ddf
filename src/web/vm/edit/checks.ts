// Checks that refuse a save if it would do something other than what the dialog shows.
import type { DeclaredVm } from '../../../api/schemas/vms.ts';
import type { Vm } from '../../../client/client.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { contains, parseCidr } from '../../../base/net/cidr.ts';
import { removedIn, replacedIn, type VmDraft } from './draft.ts';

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
