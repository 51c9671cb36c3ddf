import { invalid, macField, missing } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Precondition } from '../../../core/engine/commit/precondition.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import type { VmChange, VmMove, VmRequest, VmRequestBody } from '../../../api/schemas/vms.ts';
import type { Declaration, DeclaredNic } from '../../../features/hypervisors/vms/declaration.ts';
import type { Amendment } from '../../../features/hypervisors/vms/amendment.ts';
import type { VmEdit } from '../../../features/hypervisors/vms/edits.ts';
import type { Move } from '../../../features/hypervisors/vms/moves.ts';
import type { NamesChange } from '../../../features/hypervisors/vms/names.ts';
import type { Vm, VmReference } from '../../../features/hypervisors/vms/vm.ts';
import { hostReportOf } from './allocation-body.ts';

/** Converts the body of a PUT. @throws PoolError `invalid_request` */
export function declarationOf(reference: VmReference, body: VmRequestBody): Declaration | Amendment {
  const nics = nicsOf(body);
  if (body.force && !body.host) throw invalid('force', 'it requires host: name the host that takes over the VM');

  return {
    ...reference,
    ...nics,
    hostname: body.hostname === '' ? null : body.hostname,
    names: namesOf(body),
    report: hostReportOf(body),
    force: body.force ?? false,
    replace: body.replace ?? false,
    outsideRanges: true,
    description: body.description === '' ? null : body.description,
    ttl: body.ttl ?? undefined,
  };
}

/** Converts the body of a PATCH. @throws PoolError `invalid_request` */
export function vmEditOf(reference: VmReference, body: VmChange): VmEdit {
  const { host, from, force, nic_edits = [], expected: _, ...texts } = body;
  if (host === undefined && (from || force)) {
    throw invalid(from ? 'from' : 'force', 'it requires host: name the host that gets the VM');
  }

  const naming = {
    hostname: texts.hostname === '' ? null : texts.hostname,
    description: texts.description === '' ? null : texts.description,
    names: namesOf(texts),
  };
  // An empty change counts as one of the names: the command line previews it to learn whether the ID stands for several VMs.
  const isNaming = Object.keys(texts).length > 0 || (host === undefined && nic_edits.length === 0);
  return {
    ...reference,
    naming: isNaming ? naming : undefined,
    move: host === undefined ? undefined : moveOf({ ...body, host }),
    nics: nic_edits.map(({ nic, mac, ips = [] }, index) => {
      const path = `nic_edits[${index}].`;
      return { nic, mac: mac === undefined ? mac : macField(`${path}mac`, mac), ips, path };
    }),
  };
}

export function moveOf({ host, from, force }: VmMove): Move {
  return { host, from: from ?? undefined, force: force ?? false };
}

/** Converts the `expected` of a PUT or a PATCH. */
export function vmPreconditionOf({ expected }: Pick<VmChange, 'expected'>): Precondition<Vm> | undefined {
  if (!expected) return undefined;
  const { allocations, hosts = [] } = expected;

  return ({ id, nics, host, migratingTo }) => {
    const ids = new AllocationIds();
    const current = nics.flatMap(({ addresses }) => addresses.map((address) => ids.of(address)));
    const hasSameAddresses = current.toSorted().join() === allocations.toSorted().join();
    if (hasSameAddresses && [host ?? [], migratingTo ?? []].flat().join() === hosts.join()) return undefined;

    const text =
      allocations.length === 0
        ? `A VM with the ID ${id} already exists: edit it, or choose another ID`
        : `The addresses or the hypervisor of ${id} have changed since you opened it: load the VM again, and repeat your edit`;
    return new PoolError('precondition_failed', text, { field: 'expected', vm_id: id });
  };
}

function namesOf({ aliases, alias_changes, ptr }: Pick<VmChange, 'aliases' | 'alias_changes' | 'ptr'>): NamesChange {
  return { aliases, aliasChanges: alias_changes, ptr };
}

function nicsOf({ nics, nic_changes }: VmRequestBody) {
  if (nics && nic_changes) throw invalid('nic_changes', 'it cannot be combined with nics, which lists all NICs');
  if (nics) {
    const declared = nics.map((nic, index) => ({ ...detailsOf(nic, `nics[${index}]`), name: nic.name }));
    return { nics: withoutRivals(declared, 'nics') };
  }
  if (!nic_changes) throw missing('nics', 'list all NICs of the VM, or change some with nic_changes');

  const changed = (nic_changes.set ?? []).map(({ name, networks = [], remove_networks = [], ...rest }, index) => ({
    ...detailsOf({ ...rest, networks }, `nic_changes.set[${index}]`),
    name,
    removedNetworks: remove_networks,
  }));
  return { changedNics: withoutRivals(changed, 'nic_changes.set'), removedNics: nic_changes.remove ?? [] };
}

/** Refuses two NICs that have the same name, or that are both primary. */
function withoutRivals<Nic extends { name: string | undefined; primary?: boolean | undefined }>(
  nics: Nic[],
  field: string,
): Nic[] {
  for (const [position, { name }] of nics.entries()) {
    if (nics.length > 1 && name === undefined) {
      throw invalid(`${field}[${position}].name`, 'each of several NICs needs a name');
    }
    if (nics.slice(0, position).some((nic) => nic.name === name)) {
      throw invalid(`${field}[${position}].name`, `another NIC is also named ${name}`);
    }
  }

  const [first, second] = nics.filter(({ primary }) => primary);
  if (first && second) {
    throw invalid(
      `${field}[${nics.indexOf(second)}].primary`,
      `${first.name} is primary too, and a VM has one default route`,
    );
  }
  return nics;
}

function detailsOf(nic: Omit<VmRequest['nics'][number], 'name'>, field: string): Omit<DeclaredNic, 'name'> {
  const { networks, vrf, mac, ips, pool, primary, primary_networks } = nic;
  const hasPreference = (primary_networks?.length ?? 0) > 0;
  if (hasPreference && primary === false) {
    throw invalid(`${field}.primary_networks`, 'it cannot be combined with "primary": false');
  }
  return {
    networks,
    vrf: vrf ?? undefined,
    mac: mac === 'auto' ? mac : mac ? macField(`${field}.mac`, mac) : undefined,
    ips: ips ?? undefined,
    pool: pool ?? undefined,
    primary: hasPreference || (primary ?? undefined),
    primaryNetworks: primary_networks ?? undefined,
  };
}
