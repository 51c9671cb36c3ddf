import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { VmAddress } from '../../../features/hypervisors/vms/vm.ts';
import type { CniConfig } from './config.ts';

/** The error codes of the CNI specification. Those from 100 on are left to plugins. */
const CODE = {
  incompatibleVersion: 1,
  unsupportedField: 2,
  invalidEnvironment: 4,
  undecodable: 6,
  invalidConfig: 7,
  tryAgain: 11,
  unavailable: 50,
  exhausted: 100,
  refused: 101,
} as const;

const CODE_OF: Readonly<Partial<Record<ErrorCode, number>>> = {
  invalid_json: CODE.undecodable,
  invalid_request: CODE.invalidConfig,
  network_not_found: CODE.invalidConfig,
  ambiguous_vrf: CODE.invalidConfig,
  unauthorized: CODE.invalidConfig,
  forbidden: CODE.invalidConfig,
  conflict: CODE.tryAgain,
  pool_exhausted: CODE.exhausted,
};

/**
 * For CHECK: the container must have every address of its attachment; during a renumbering, the old or the new one is enough. It may
 * have additional addresses from other plugins.
 *
 * @throws PoolError `address_mismatch`
 */
export function requireSameResult({ prevResult }: CniConfig, addresses: readonly VmAddress[]): void {
  if (!prevResult) return;
  const ips = (prevResult.ips ?? []).map(({ address }) => address.replace(/\/\d+$/, ''));
  const used = addresses.filter(({ network, allocation }) =>
    ips.some((ip) => network.offsetOf(ip) === allocation.offset),
  );
  const covered = used.flatMap((address) => [ipOf(address), address.replacedBy]);
  const missing = addresses.find((address) => !covered.includes(address.replacedBy ?? ipOf(address)));
  if (!missing) return;
  const text = `${ipOf(missing)} is allocated to the container, but its result lacks this address: restart the container`;
  throw new PoolError('address_mismatch', text);
}

function ipOf({ network, allocation }: LocatedAllocation): string {
  return network.ipAt(allocation.offset);
}

/**
 * Returns an error in CNI's format. The plugin's script recognizes it by its first field, and adds the version.
 *
 * @param status the HTTP status
 */
export function errorView(error: PoolError, status: number, isStatusCall: boolean): object {
  const code = codeOf(error, status);
  const isInvalid = code <= CODE.invalidConfig;
  const lacksToken = error.code === 'unauthorized' && error.details.reason !== 'no_tokens';
  const text = lacksToken ? 'The server requires a valid token: check ipam.token_file' : error.message;
  return { code: isStatusCall && !isInvalid ? CODE.unavailable : code, msg: `ippool: ${text}`, details: error.code };
}

function codeOf({ code, details: { field, unsupported } }: PoolError, status: number): number {
  if (field === 'cniVersion') return CODE.incompatibleVersion;
  if (unsupported !== undefined) return CODE.unsupportedField;
  if (typeof field === 'string' && field.startsWith('CNI_')) return CODE.invalidEnvironment;
  return CODE_OF[code] ?? (status >= 500 || status === 429 ? CODE.tryAgain : CODE.refused);
}
