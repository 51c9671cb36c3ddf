// Helpers that the clouds share: the addresses that they reserve, and the checks that their writers apply to an action.
import type { CreateSubnet, ProviderAction } from '../drift/action.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { plural } from '../../../base/plural.ts';
import { ProviderError } from '../../../base/provider-error.ts';

/** @throws PoolError `invalid_request` with the message "`field` must be `rule`", unless `isValid` is true */
export function requireThat(isValid: boolean, field: string, rule: string): asserts isValid {
  if (!isValid) throw new PoolError('invalid_request', `${field} must be ${rule}`, { field });
}

/** @throws PoolError `invalid_request` */
export function actionCidrOf({ cidr }: ProviderAction): Cidr {
  const prefix = parseCidr(cidr);
  requireThat(prefix !== undefined, 'cidr', 'a prefix without host bits, such as 10.0.1.0/24');
  return prefix;
}

/** Returns the address of a cloud subnet's router, which is the first address after the network address. */
export function cloudRouterOf({ family, base }: Cidr): string {
  return formatAddress(family, base + 1n);
}

/**
 * The first four addresses and the last one, which AWS and Azure keep in both families.
 * https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html
 * https://learn.microsoft.com/azure/virtual-network/virtual-networks-faq
 */
export function fiveReservedIn(prefix: Cidr): string[] {
  const { family, base } = prefix;
  return [base, base + 1n, base + 2n, base + 3n, lastAddress(prefix)].map((value) => formatAddress(family, value));
}

/** @throws PoolError `invalid_request` if the action requests a gateway other than {@link cloudRouterOf} */
export function requireRouter(action: CreateSubnet, cloud: string): void {
  const router = cloudRouterOf(actionCidrOf(action));
  requireThat(
    (action.gateway ?? router) === router,
    'gateway',
    `${router}, the address that ${cloud} reserves for its router`,
  );
}

/**
 * Validates an action again before its fields are used in a request.
 *
 * @throws ProviderError `denied` instead of the PoolError that `check` throws
 */
export function recheck(check: () => unknown): void {
  try {
    check();
  } catch (error) {
    throw error instanceof PoolError ? new ProviderError('denied', error.message) : error;
  }
}

/** Describes what uses a subnet, such as `2 interfaces and 1 static address`. Returns undefined if all counts are 0. */
export function formatUsers(
  ...users: readonly (readonly [count: number, one: string, many: string])[]
): string | undefined {
  const words = users.flatMap(([count, one, many]) => (count === 0 ? [] : plural(count, one, many)));
  return words.join(' and ') || undefined;
}
