import { ApiError } from '../../client/client.ts';
import { PoolError } from '../../errors.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';

/** How long the `force` command of a hook waits for the start that it allows. */
export const FORCE_MINUTES = 5;

/** What the user of a hypervisor types. */
interface Commands {
  /** The command that lets the VM's next start take it from another host. */
  readonly force: string;
  /** The verb that deletes a VM. */
  readonly remove: string;
}

/** Words a refusal of the service for the user of a hypervisor, who sees only the message and cannot set the fields of a request. */
export function refusalOf(error: unknown, { force, remove }: Commands): unknown {
  if (error instanceof PoolError && error.code === 'address_mismatch')
    return new Error(`${error.message}. If no other guest has that address, run "${force}" and try again`, {
      cause: error,
    });
  if (!(error instanceof ApiError)) return error;
  const { host, network, cidr, vrf, retry_after } = error.details;
  if (error.code === 'host_mismatch' && typeof host === 'string') {
    const text =
      `The addresses of this VM belong to host ${host}, where it ran last. ` +
      `If you are sure that it does not run there, run "${force}" and start it again`;
    return new Error(text, { cause: error });
  }
  if (error.code === 'mac_taken' && error.details.seen_on !== undefined)
    return new Error(`${error.message} with "${force}"`, { cause: error });
  if (error.code === 'pool_exhausted' && typeof cidr === 'string') {
    const remedy =
      typeof retry_after === 'number'
        ? `An address ends its cool-down in ${retry_after} seconds`
        : `Stopped VMs keep their addresses: ${remove} one, or widen the range with ippool network update ${String(network)} --range FIRST-LAST`;
    const where = typeof vrf === 'string' && vrf !== DEFAULT_VRF ? ` in the VRF ${vrf}` : '';
    return new Error(`Network ${cidr}${where} is full (${error.message}). ${remedy}`, { cause: error });
  }
  return error;
}
