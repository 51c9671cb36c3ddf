// Converts the fields of a hook's start to requests, and their results to the hook's variables.
import { BulkItem } from '../../../../api/schemas/allocations.ts';
import { invalid, vmIdField } from '../../../../api/validation/fields.ts';
import { checker } from '../../../../api/validation/validate.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { RequestedAllocation } from '../../../../core/allocations/request-types.ts';
import type { HookCall } from '../../../../core/hook/call.ts';
import type { LocatedAllocation } from '../../../../core/pool/allocation/located-allocation.ts';
import { bulkRequestOf } from '../../requests/allocation-body.ts';
import { validOf } from '../../requests/json.ts';
import type { Views } from '../../views/view.ts';
import { choiceOf } from './call.ts';

interface VmStart {
  readonly vmId: string;
  readonly isMigrating: boolean;
  /** One for each NIC in each of its networks. */
  readonly requests: RequestedAllocation[];
}

/** The hook's names for the fields of a request. */
const VARIABLES: Readonly<Record<string, string>> = { nic: 'IPPOOL_NIC', mac: 'IPPOOL_MAC' };
const MAX_ADDRESSES = 256;
const MAX_CHOICES = 16;

const checkItem = checker(BulkItem);

/** @throws PoolError `invalid_request` that names the hook's argument or variable */
export function vmStartOf(form: URLSearchParams, { host, isDomain }: HookCall): VmStart {
  const vm_id = vmIdField('VM_ID', form.get('vm_id') ?? '');
  const migrating = choiceOf(form, 'migrating', ['', 'true', 'false']);
  const hostname = nearestHostname(form.get('hostname') ?? '');
  const vm = { vm_id, host, hostname, ...(migrating && { migrating: migrating === 'true' }) };
  // A domain stays with its former host until libvirt has really started it, as in a migration.
  const arrival = isDomain && !migrating && { report: { host, migrating: true, isTentative: true } };
  const terms = { start: 'marked', isOfHook: true, takesOver: form.get('take_over') === 'true' || undefined } as const;

  const macs = form.getAll('mac');
  const requests = form.getAll('networks').flatMap((list, index) => {
    const mac = macs[index] ?? '';
    // Later NICs are named after their MACs.
    const nic = index === 0 ? (form.get('nic') ?? '') : mac;
    const variable = index === 0 ? 'IPPOOL_VM_NETWORK' : `IPPOOL_NETWORK_${index + 1}`;
    const networks = list === '' ? [] : list.replace(/,?\n*$/, '').split(',');
    const item = { ...vm, ...(nic && { nic }), ...(mac && { mac }) };
    return networks.map((choice) => {
      const [network = '', ...otherNetworks] = choice.split('+');
      if (otherNetworks.includes('') || otherNetworks.length >= MAX_CHOICES) {
        throw invalid(variable, `+ must join 2 to ${MAX_CHOICES} networks, as in dmz+dmz2`);
      }
      const request = requestOf({ ...item, network }, variable);
      // Nobody would renew a lease, so a new address does not get that of its pool.
      const attributes = { ...request.attributes, expires_at: null, ttl: null };
      return { ...request, ...terms, ...arrival, attributes, otherNetworks };
    });
  });

  if (requests.length === 0 || requests.length > MAX_ADDRESSES) {
    throw invalid('IPPOOL_VM_NETWORK', `a VM must have 1 to ${MAX_ADDRESSES} addresses`);
  }
  return { vmId: vm_id, isMigrating: migrating !== '', requests };
}

function requestOf(item: object, networkVariable: string): RequestedAllocation {
  try {
    return bulkRequestOf(validOf(checkItem(item)), undefined);
  } catch (error) {
    if (!(error instanceof PoolError)) throw error;
    const field = String(error.details.field);
    const variable = field === 'network' ? networkVariable : VARIABLES[field];
    if (variable === undefined) throw error;
    throw new PoolError(error.code, error.message.replace(field, variable), { field: variable });
  }
}

/** `My VM_1` becomes My-VM-1. Nothing is left of a name without letters and digits. */
function nearestHostname(name: string): string {
  const labels = name.replaceAll(/[^A-Za-z\d.-]/g, '-').split('.');
  const shortened = labels.map((label) => label.slice(0, 63)).join('.');
  const trimmed = shortened.slice(0, 253).split('.');
  return trimmed
    .map((label) => label.replaceAll(/^-+|-+$/g, ''))
    .filter(Boolean)
    .join('.');
}

/** Returns the assignments that the hook prints. Those of the second address end in `_2`, and so on. */
export function variablesOf(view: Views, results: readonly LocatedAllocation[], printsMac: boolean): string[] {
  return results.flatMap((result, index) => {
    const { ip, gateway, prefix_length, network, mac, fixed_mac } = view.allocation(result);
    const suffix = index === 0 ? '' : `_${index + 1}`;
    const variables = [
      `IP${suffix}='${ip}'`,
      `GATEWAY${suffix}='${gateway ?? ''}'`,
      `PREFIX_LENGTH${suffix}=${prefix_length}`,
      `NETWORK${suffix}='${network}'`,
    ];
    if (printsMac) variables.push(`MAC${suffix}='${mac ?? ''}'`);
    if (fixed_mac) variables.push(`FIXED_MAC${suffix}='${fixed_mac}'`);
    return variables;
  });
}
