// Handles the internal ports of Open vSwitch. To the kernel, such a port looks like a bridge, but no VM's configuration refers to it.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { flagError } from '../parse/input.ts';
import type { HostInterface } from '../../base/linux/links.ts';
import type { Programs } from './programs.ts';

/** The VLAN of an internal port. @returns undefined for any other link @throws PoolError if the port has no tag */
export async function switchVlanOf(
  programs: Programs,
  links: readonly HostInterface[],
  wanted: string,
): Promise<Binding['vlan']> {
  if (!links.some(({ name, isOpenVswitch }) => name === wanted && isOpenVswitch)) return undefined;
  const ask = async (...args: string[]) => (await programs.run('ovs-vsctl', '--timeout=30', ...args)).trim();
  if ((await ask('list-br')).split('\n').includes(wanted)) return undefined;
  const bridge = await ask('port-to-br', wanted);
  const tag = await ask('get', 'Port', wanted, 'tag');
  if (/^[1-9]\d*$/.test(tag)) return { bridge, tag: Number(tag) };
  throw portError(wanted, bridge, `Give ${bridge} an address, and pass it instead`);
}

/**
 * Throws if the link `wanted` is an internal port of Open vSwitch. Use it for a hypervisor on which ippool does not serve NICs with a VLAN
 * tag.
 *
 * @throws PoolError
 */
export async function refuseSwitchPort(
  programs: Programs,
  links: readonly HostInterface[],
  wanted: string,
): Promise<void> {
  const vlan = await switchVlanOf(programs, links, wanted);
  if (!vlan) return;
  const remedy = `Move the VMs and the port's address to a bridge for that VLAN, and pass it instead: ovs-vsctl add-br NAME ${vlan.bridge} ${vlan.tag}`;
  throw portError(wanted, vlan.bridge, remedy);
}

function portError(port: string, bridge: string, remedy: string): Error {
  return flagError(
    'bridge',
    `${port} is a port of the Open vSwitch bridge ${bridge}, so no VM would be served. ${remedy}`,
  );
}
