import { PoolError } from '../../../base/errors.ts';
import type { Container } from '../../pool/tree/container.ts';
import type { Block } from '../../pool/tree/tree.ts';
import type { Scope } from '../scope/scope.ts';

/** Returns the error for a request that needs a network with addresses, but names a container. */
export function containerError({ id, cidrText }: Container): PoolError {
  const text = `${cidrText} is a container; use one of its networks (GET /api/v1/networks?tree=true or ippool network tree)`;
  return new PoolError('network_not_found', text, { network: id, kind: 'container' });
}

/** @param network the ID, name, or CIDR as the request gave it */
export function networkNotFoundError(
  network: string,
  vrf?: string,
  remedy = 'see GET /api/v1/networks or ippool network list',
  details: PoolError['details'] = {},
): PoolError {
  const text = network.slice(0, 64);
  const where = vrf === undefined ? '' : ` in VRF ${vrf}`;
  return new PoolError('network_not_found', `No network${where} has the id, name or CIDR ${text}: ${remedy}`, {
    network: text,
    ...(vrf === undefined ? {} : { vrf }),
    ...details,
  });
}

/**
 * A request that names no network means `default`, which may exist although a limited token cannot see it.
 *
 * @param existing the networks that the caller could name `default`
 */
export function defaultNetworkRemedy({ networks, tenant }: Scope, existing: readonly Block[]): string {
  const ways = '?network=, -n, or IPPOOL_VM_NETWORK';
  if ((networks ?? tenant) !== undefined) {
    return `this token is limited to certain networks, so specify one of them (${ways})`;
  }

  const [first, second] = existing;
  if (!first) return 'add it with ippool network add CIDR --gateway first --name default';
  const command = `ippool network update ${second ? 'NETWORK' : first.id} --name default`;
  const which = second ? 'one that name' : `${first.cidrText} that name${renamingCaveatOf(first)}`;
  return `specify another network (${ways}), or give ${which} with ${command}`;
}

/** The words that follow the advice to rename a network, if hooks may be using its present name. */
export function renamingCaveatOf(block: Block): string {
  const { name } = block.settings;
  const isUsed = block.kind === 'network' && block.count > 0;
  return name !== undefined && isUsed ? ` (hooks that use its name ${name} must then use default)` : '';
}

/** How many networks an `ambiguous_vrf` error lists at most. */
const MAX_CANDIDATES = 100;

/** Returns the single match for a text, or undefined if there is none. @throws PoolError `ambiguous_vrf` if there are several */
export function onlyNetwork<T extends Block>(found: readonly T[], text: string): T | undefined {
  if (found.length <= 1) return found[0];
  const shown = text.slice(0, 64);
  const vrfs = [...new Set(found.map(({ vrf }) => vrf))].slice(0, MAX_CANDIDATES).join(', ');
  throw new PoolError(
    'ambiguous_vrf',
    `${shown} exists in several VRFs (${vrfs}): specify the VRF (?vrf=, "vrf", or --vrf), or use the ID of the network`,
    {
      field: 'vrf',
      candidates: found.slice(0, MAX_CANDIDATES).map(({ id, vrf, cidrText }) => ({ network: id, vrf, cidr: cidrText })),
    },
  );
}
