// config/vm-run.sh uses the hook's routes. Its start has a lifetime, and needs more variables.
import { PoolError } from '../../../../base/errors.ts';
import type { AllocationResult, RequestedAllocation } from '../../../../core/allocations/request-types.ts';
import type { HookCall } from '../../../../core/hook/call.ts';
import { parseFileName } from '../../../../core/hook/file-name.ts';
import { isSameVm } from '../../../../core/pool/owner/normalize.ts';
import type { Views } from '../../views/view.ts';
import { macWishOf } from '../hook-calls.ts';
import { choiceOf } from './call.ts';

const MACHINE = /^[\da-f]{0,64}$/;

/**
 * Adds the script's terms to the request of a hook. As in the short call, its MAC is only a wish.
 *
 * @throws PoolError `invalid_request`
 */
export function vmRunRequestOf(form: URLSearchParams, request: RequestedAllocation): RequestedAllocation {
  const lifetime = choiceOf(form, 'lifetime', ['run', 'kept']);
  const wished = form.get('wished_mac') ?? '';
  const mac = macWishOf(wished);
  if (mac === undefined) {
    const text = `IPPOOL_MAC is invalid: ${JSON.stringify(wished.slice(0, 64))} is neither auto nor a unicast MAC such as 52:54:00:12:34:56`;
    throw new PoolError('invalid_request', text, { field: 'IPPOOL_MAC' });
  }

  const machine = form.get('machine') ?? '';
  if (!MACHINE.test(machine)) {
    throw new PoolError('invalid_request', 'machine is invalid: expected up to 64 hex digits', { field: 'machine' });
  }
  const marks = { machine: lifetime === 'run' && machine !== '' ? machine : null };

  return {
    ...request,
    attributes: { lifetime, meta: { marks } },
    isOfHook: false,
    start: undefined, // its lifetime says that the VM runs
    takesOver: choiceOf(form, 'take_over', ['true', 'false']) === 'true',
    wishes: { ip: undefined, mac },
  };
}

/** Words a refusal in the terms of the script. */
export function vmRunRefusalOf(refusal: PoolError | undefined, vmId: string): PoolError | undefined {
  if (refusal?.code !== 'host_mismatch' || typeof refusal.details.host !== 'string') return refusal;
  const text = `${vmId} runs on host ${refusal.details.host}: use another ID, or add --take-over once it has stopped there`;
  return new PoolError(refusal.code, text, refusal.details);
}

/** Returns the assignments that the script evaluates. */
export function vmRunVariablesOf(
  view: Views,
  call: HookCall,
  form: URLSearchParams,
  result: AllocationResult,
): string[] {
  const { ip, mac, index, gateway, prefix_length, mtu, subnet, network_id } = view.allocation(result);
  const { vm_id, attributes } = result.allocation;

  // If a response is lost, the next attempt finds an allocation, but the host has no file from a start for it.
  const hasStarted = call.names
    .map(parseFileName)
    .some((saved) => saved?.ip === ip && isSameVm(saved.vmId, vm_id) && !saved.isCopy);
  const isRepeated = attributes.lifetime === 'run' && form.get('take_over') === 'false' && !hasStarted;

  const variables = {
    VM_IP: ip,
    VM_MAC: mac,
    VM_INDEX: index,
    VM_GATEWAY: gateway,
    VM_PREFIX_LENGTH: prefix_length,
    VM_MTU: mtu,
    subnet,
    network_id,
    lifetime: attributes.lifetime,
    is_new: result.created || isRepeated,
    is_lease: attributes.expires_at !== undefined,
  };
  return Object.entries(variables).map(([name, value]) => `${name}=${String(value ?? '')}`);
}
