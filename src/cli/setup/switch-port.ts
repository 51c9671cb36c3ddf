import { flagError } from '../parse/input.ts';
import type { Link } from './links.ts';
import type { Programs } from './programs.ts';

/**
 * Refuses an internal port of Open vSwitch that no VM would be matched with. To the kernel, such a port looks like a bridge.
 *
 * @param nameOfVlan the name by which the agent finds the port of a VLAN; undefined if it does not serve tagged NICs
 * @throws PoolError
 */
export async function refuseSwitchPort(
  programs: Programs,
  links: readonly Link[],
  wanted: string,
  nameOfVlan?: (bridge: string, tag: string) => string,
): Promise<void> {
  if (!links.some(({ name, isOpenVswitch }) => name === wanted && isOpenVswitch)) return;
  const ask = async (...args: string[]) => (await programs.run('ovs-vsctl', '--timeout=30', ...args)).trim();
  if ((await ask('list-br')).split('\n').includes(wanted)) return;
  const [bridge, tag] = [await ask('port-to-br', wanted), await ask('get', 'Port', wanted, 'tag')];
  const problem = `${wanted} is a port of the Open vSwitch bridge ${bridge}, so no VM would be served`;
  if (!/^[1-9]\d*$/.test(tag)) throw flagError('bridge', `${problem}. Give ${bridge} an address, and pass it instead`);
  const right = nameOfVlan?.(bridge, tag);
  if (right === wanted) return;
  const remedy =
    right === undefined
      ? `Move the VMs and the port's address to a bridge for that VLAN, and pass it instead: ovs-vsctl add-br NAME ${bridge} ${tag}`
      : `Rename the port to ${right}, and pass that name`;
  throw flagError('bridge', `${problem}. ${remedy}`);
}
