import { shellWord } from '../../../../base/shell-quote.ts';
import { lostQuorumIn } from '../../../../base/lost-quorum.ts';
import { ApiError, Unreachable } from '../../../../client/client.ts';
import { PoolError } from '../../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../../base/net/vrf.ts';
import { RECOVERY_ADVICE } from '../commands.ts';

const SECOND_GUEST = 'it may run twice, and both guests would use the same addresses';
const NO_ADDRESS = 'it may get no address by DHCP';
const SHARED_ADDRESS = 'it may use an address that another guest has';
const RESTART_ADVICE =
  'The service may only be stopped, or blocked by a firewall. If it is a systemd unit, run this on its machine: systemctl enable --now ippool';

/** What can go wrong after a forced start, by the code of the refusal. */
const RISKS: Readonly<Record<string, string>> = {
  host_mismatch: SECOND_GUEST,
  host_conflict: SECOND_GUEST,
  pool_exhausted: NO_ADDRESS,
  quota_exceeded: NO_ADDRESS,
  address_mismatch: SHARED_ADDRESS,
  mac_taken: SHARED_ADDRESS,
};
const GENERAL_RISK = 'it may get no address, or use one that another guest has';

/** The hypervisor's terms for the commands that a refusal recommends. */
export interface HypervisorTerms {
  /**
   * The VM's argument for `ippool force`. It is undefined if a refusal should not recommend that command, as for an incoming migration,
   * whose guest keeps running on its source.
   */
  readonly vm: string | undefined;
  /** The verb that deletes a VM. */
  readonly remove: string;
  /** The command that releases a VM which the hypervisor no longer has, without the VM's ID. */
  readonly forget?: string;
}

/**
 * Turns any error into a refusal for the hypervisor's user, with the cause, the risk of starting anyway, and the command to force it.
 *
 * @param hint a sentence that follows the cause
 */
export function refusalOf(error: unknown, { vm, remove }: HypervisorTerms, hint?: string): Error {
  const code = error instanceof ApiError || error instanceof PoolError ? error.code : '';
  const sentences = [causeOf(error, remove)].concat(hint ?? []);
  if (isUnanswered(error)) sentences.push(RESTART_ADVICE);
  if (isUnanswered(error) || hasLostDatabase(error)) sentences.push(RECOVERY_ADVICE);
  if (vm !== undefined) {
    sentences.push(
      `If the VM starts anyway, ${RISKS[code] ?? GENERAL_RISK}`,
      `To accept that, run: ippool force ${shellWord(vm)}`,
    );
  }
  return Object.assign(new Error(sentences.join('. '), { cause: error }), { code });
}

/** Whether the service is unreachable, or something else answers in its place. */
function isUnanswered(error: unknown): boolean {
  if (!(error instanceof PoolError) || error.code !== 'store_unavailable') return false;
  const { cause } = error;
  return cause instanceof Unreachable || (cause instanceof ApiError && cause.code === 'unknown');
}

/** A lost quorum does not count, because it comes with its own advice. */
function hasLostDatabase(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'store_unavailable' && !lostQuorumIn(error);
}

/** Rewords API errors where needed, because the hypervisor's user sees only the message, and cannot set the fields of a request. */
function causeOf(error: unknown, remove: string): string {
  if (!(error instanceof ApiError)) return (error as Error).message;
  const { host, network, cidr, vrf, retry_after } = error.details;
  if (error.code === 'host_mismatch' && typeof host === 'string') {
    return `The addresses of this VM belong to host ${host}, where it ${error.details.is_running ? 'is still running' : 'ran last'}`;
  }
  if (error.code !== 'pool_exhausted' || typeof cidr !== 'string') return error.message;
  const remedy =
    typeof retry_after === 'number'
      ? `An address ends its cool-down in ${retry_after} seconds`
      : `Stopped VMs keep their addresses: ${remove} one, or widen the range with ippool network update ${String(network)} --range FIRST-LAST`;
  const where = typeof vrf === 'string' && vrf !== DEFAULT_VRF ? ` in the VRF ${vrf}` : '';
  return `Network ${cidr}${where} is full (${error.message}). ${remedy}`;
}
