import { PoolError } from '../../../base/errors.ts';
import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { findSpecialUse } from '../../../base/net/special-use.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { Network } from '../network/network.ts';
import type { AddressSpace } from '../address-space.ts';
import { isScattered, usedBlocksOf } from '../network/scattered.ts';
import type { Block } from '../tree/tree.ts';

/** The shortest and longest prefix length that a network may have, for each address family. A scattered network may be larger. */
export const PREFIX_LENGTHS = { 4: [8, 32], 6: [8, 128] } as const;

/**
 * Refuses a network whose CIDR has an invalid size, or whose CIDR or name conflicts with another network or container.
 *
 * @param network the network to change; undefined for a new one
 * @throws PoolError `invalid_request`, `network_overlap`, `network_exists`
 */
export function assertValidNetwork(
  pool: AddressSpace,
  network: Network | undefined,
  vrf: string,
  cidr: Cidr,
  settings: NetworkSettings,
): void {
  const { name } = settings;
  const { family, prefixLength } = cidr;
  const text = formatCidr(cidr);

  const [largest, smallest] = PREFIX_LENGTHS[family];
  if ((prefixLength < largest && !isScattered(cidr, settings)) || prefixLength > smallest) {
    const unless = family === 4 ? ', unless the network has point_to_point and ranges' : '';
    const error = `cidr ${text} must be from /${largest} to /${smallest}${unless}`;
    throw new PoolError('invalid_request', error, { field: 'cidr' });
  }

  const other = pool.overlapping(cidr, vrf, network);
  if (other) {
    const called = other.settings.name === undefined ? other.id : `${other.id} (${other.settings.name})`;
    const remedy = isScattered(cidr, settings) ? ': put scattered addresses in a VRF of their own' : '';
    throw new PoolError('network_overlap', `cidr ${text} overlaps ${other.cidrText} of network ${called}${remedy}`, {
      field: 'cidr',
      network: other.id,
      cidr: other.cidrText,
    });
  }

  const inner = pool.tree.within(cidr, vrf);
  if (inner) {
    const error =
      `cidr ${text} includes container ${inner.id} (${inner.cidrText}), ` +
      'and a network cannot contain a container: choose another CIDR, or add a container instead';
    throw new PoolError('network_overlap', error, { field: 'cidr', network: inner.id, cidr: inner.cidrText });
  }

  // Stored data may have a network whose name is another's ID. Its other settings can still change.
  if (name !== network?.settings.name) assertUniqueName(pool, network, vrf, name);
}

/**
 * Refuses a name that another network or container in the VRF uses, or that equals the ID of one in any VRF.
 *
 * @param own the network or container to be named; undefined if it does not exist yet
 * @throws PoolError `network_exists`
 */
export function assertUniqueName(
  pool: AddressSpace,
  own: Block | undefined,
  vrf: string,
  name: string | undefined,
): void {
  const other = name === undefined ? undefined : findNamesake(pool, own, vrf, name);
  if (!other) return;
  const remedy = `choose another, or ${other.id === name ? 'delete' : 'rename'} that ${other.kind} first`;
  const text = `The name ${String(name)} is already used by ${other.kind} ${other.id}: ${remedy}`;
  throw new PoolError('network_exists', text, { field: 'name', network: other.id });
}

/** Returns the other network or container that already uses a name; see {@link assertUniqueName}. */
export function findNamesake(pool: AddressSpace, own: Block | undefined, vrf: string, name: string): Block | undefined {
  const { tree } = pool;
  const others = [pool.find(name), tree.find(name), ...pool.labelled(name), ...tree.labelled(name)];
  return others.find((other) => other && other !== own && (other.vrf === vrf || other.id === name));
}

/** @throws PoolError `invalid_request` for a network with addresses that no VM can use, such as 127.0.0.0/8 */
export function refuseUnreachable(cidr: Cidr, settings: NetworkSettings): void {
  const use = usedBlocksOf(cidr, settings)
    .map(findSpecialUse)
    .find((each) => each?.isUnreachable);
  if (!use) return;
  const subject = isScattered(cidr, settings) ? 'One of the ranges' : `cidr ${formatCidr(cidr)}`;
  const what = `${subject} overlaps ${use.cidr} (${use.name}), which VMs cannot use`;
  const text = `${what}: choose another, or add it with "special": true (ippool network add --special)`;
  throw new PoolError('invalid_request', text, { field: 'cidr', special_use: use.name });
}
