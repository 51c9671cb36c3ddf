import { flagError } from '../../parse/input.ts';
import type { Link } from '../links.ts';

/** The interface of a VLAN on a bridge that is not VLAN-aware, or on Open vSwitch. */
export function vlanBridgeOf(bridge: string, tag: number | string): string {
  return `${bridge}v${tag}`;
}

/**
 * The links of a node, in which the interface of a VLAN counts as a bridge.
 *
 * @throws PoolError if `wanted` names a VLAN in a way that would not reach the VMs with its tag
 */
export function withVlan(links: readonly Link[], wanted: string): readonly Link[] {
  const [, name, tag] = /^(.+)[.v](\d+)$/.exec(wanted) ?? [];
  const parent = links.find((link) => link.name === name && link.isBridge);
  if (!parent) return links;
  const right = parent.isVlanAware ? `${parent.name}.${Number(tag)}` : vlanBridgeOf(parent.name, Number(tag));
  const kind = `${parent.name} is ${parent.isVlanAware ? '' : 'not '}VLAN-aware`;
  if (wanted !== right) throw flagError('bridge', `must be ${right}, because ${kind}`);
  if (!links.some((link) => link.name === wanted))
    throw flagError(
      'bridge',
      `${wanted} does not exist. Add it to /etc/network/interfaces, with an address in the VLAN`,
    );
  return links.map((link) => (link.name === wanted ? { ...link, isBridge: true } : link));
}
