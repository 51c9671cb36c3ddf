import { ApiError } from '../../client/client.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';

const HOOK = '/etc/libvirt/hooks/qemu.d/ippool';

/** Words a refusal of the service for a user of virsh, who sees only the message and cannot set the fields of a request. */
export function refusalOf(error: unknown, uuid: string): unknown {
  if (!(error instanceof ApiError)) return error;
  const { host, network, cidr, vrf, retry_after } = error.details;
  if (error.code === 'host_mismatch' && typeof host === 'string') {
    const text =
      `The addresses of this VM belong to host ${host}, where it ran last. ` +
      `If you are sure that it does not run there, run "${HOOK} force ${uuid}" and start it again`;
    return new Error(text, { cause: error });
  }
  if (error.code === 'pool_exhausted' && typeof cidr === 'string') {
    const remedy =
      typeof retry_after === 'number'
        ? `An address ends its cool-down in ${retry_after} seconds`
        : `Stopped VMs keep their addresses: undefine one, or widen the range with ippool network update ${String(network)} --range FIRST-LAST`;
    const where = typeof vrf === 'string' && vrf !== DEFAULT_VRF ? ` in the VRF ${vrf}` : '';
    return new Error(`Network ${cidr}${where} is full (${error.message}). ${remedy}`, { cause: error });
  }
  return error;
}
