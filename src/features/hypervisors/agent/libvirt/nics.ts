// Which interfaces of a domain get addresses from ippool.
import type { DomainDefinition } from '../../../../base/linux/libvirt/definition.ts';
import type { Agent, LocalNic, LocalVm } from '../agent.ts';
import type { GuestPort } from '../filter/filter.ts';
import { hasNic } from '../hooks/nics.ts';
import type { Binding } from '../settings.ts';
import type { NetworkBridge } from './domains.ts';

type Interface = DomainDefinition['interfaces'][number];

/**
 * Converts a domain to a VM with only its bound NICs. A NIC in a VLAN of a bound bridge is on another segment, and is left out, unless it
 * already has an address, which its guest may be using.
 */
export function localVmOf({ uuid, name, interfaces }: DomainDefinition, agent: Agent): LocalVm {
  const nics = interfaces.flatMap(({ mac, isDown, ...source }): LocalNic[] => {
    const binding = bindingOf(source, agent.settings.bindings);
    if (mac === undefined || !binding) return [];
    const isElsewhere = source.isTagged && binding.libvirt_network === undefined;
    const nic = { mac, binding, ...(isDown && { isDown }) };
    return isElsewhere && !hasNic(agent.vms.get(uuid)?.nics ?? [], nic) ? [] : [nic];
  });
  return { id: uuid, hostname: name, nics };
}

/** The ports of a running domain, including those that are not bound. */
export function domainPortsOf({ interfaces }: DomainDefinition, bindings: readonly Binding[]): GuestPort[] {
  return interfaces.flatMap(({ mac, tap: name, ...source }) => {
    if (mac === undefined || name === undefined) return [];
    return { name, mac, binding: source.isTagged ? undefined : bindingOf(source, bindings) };
  });
}

/**
 * Whether a definition may still have a NIC in the network where it is served.
 *
 * @param networks what libvirt has just shown. Any other libvirt network may forward to the NIC's bridge
 */
export function isStillDefined(
  nic: LocalNic,
  { interfaces }: DomainDefinition,
  bindings: readonly Binding[],
  networks: readonly NetworkBridge[] = [],
): boolean {
  const mayForward = (each: Interface) => {
    if (nic.binding.bridge === undefined || !hidesBridge(each, bindings)) return false;
    const shown = networks.filter(({ name }) => name === each.network);
    return shown.length === 0 || shown.some(({ bridge }) => bridge === nic.binding.bridge);
  };
  return interfaces.some(
    (each) => each.mac === nic.mac && (bindingOf(each, bindings) === nic.binding || mayForward(each)),
  );
}

/** Whether an interface is in an unbound libvirt network, whose bridge a definition shows only while the NIC is plugged in. */
export function hidesBridge(each: Interface, bindings: readonly Binding[]): boolean {
  return each.network !== undefined && each.bridge === undefined && !bindingOf(each, bindings);
}

function bindingOf({ network, bridge }: Omit<Interface, 'mac'>, bindings: readonly Binding[]): Binding | undefined {
  return (
    bindings.find((binding) => network !== undefined && binding.libvirt_network === network) ??
    bindings.find((binding) => bridge !== undefined && binding.bridge === bridge)
  );
}
