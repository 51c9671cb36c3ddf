import { type Vlan, vlanInName } from '../../../features/hypervisors/agent/proxmox/vlans.ts';
import { flagError } from '../../parse/input.ts';
import type { HostInterface } from '../../../base/linux/links.ts';

/**
 * Returns the bridge and the VLAN tag that the link `wanted` is connected to. The link is either that VLAN's interface, or a bridge that
 * has such an interface as a port.
 *
 * @returns undefined for any other link
 *
 * @throws PoolError if `wanted` names a VLAN, but would not reach the guests that have its tag
 */
export function vlanOf(links: readonly HostInterface[], wanted: string): Vlan | undefined {
  const bridgeNamed = (name: string | undefined) => links.find((link) => link.name === name && link.isBridge);
  const link = links.find(({ name }) => name === wanted);
  if (link?.isBridge) {
    const { vlan } = links.find((port) => port.bridge === wanted && bridgeNamed(port.vlan?.parent)?.isVlanAware) ?? {};
    if (vlan) return { bridge: vlan.parent, tag: vlan.id };
  }
  if (link?.vlan && link.bridge !== undefined) {
    throw flagError(
      'bridge',
      `${wanted} is a port of ${link.bridge}. Give ${link.bridge} the address, and pass it instead`,
    );
  }

  const vlan = link?.vlan ? { bridge: link.vlan.parent, tag: link.vlan.id } : vlanInName(wanted);
  const parent = bridgeNamed(vlan?.bridge);
  if (link?.vlan && !parent) {
    throw flagError(
      'bridge',
      `${wanted} is a VLAN of ${link.vlan.parent}, so it reaches no guest. Use the VLAN of the guests' bridge, such as vmbr0.${link.vlan.id}`,
    );
  }
  if (!vlan || !parent) return undefined;
  const usual = `${parent.name}${parent.isVlanAware ? '.' : 'v'}${vlan.tag}`;
  if (wanted !== usual && !(link?.vlan && parent.isVlanAware)) {
    throw flagError(
      'bridge',
      `must be ${usual}, because ${parent.name} is ${parent.isVlanAware ? '' : 'not '}VLAN-aware`,
    );
  }
  if (!link) {
    throw flagError(
      'bridge',
      `${wanted} does not exist. Add it to /etc/network/interfaces, with an address in the VLAN`,
    );
  }
  return vlan;
}
