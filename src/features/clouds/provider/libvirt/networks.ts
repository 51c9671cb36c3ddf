import { type NetworkDefinition, parseNetworkXml } from '../../../../base/linux/libvirt/definition.ts';
import type { Virsh } from '../../../../base/linux/libvirt/virsh.ts';

export interface TaggedNetwork extends NetworkDefinition {
  /** The persistent XML, which the network uses at its next start. Undefined unless ippool defined the network. */
  readonly stored: string | undefined;
}

/**
 * Reads the running configuration of all networks, but takes the tags from their persistent definitions, because libvirt before 9.7 cannot
 * change the metadata of an active network. This needs one more virsh process if ippool defined any of the networks.
 */
export async function readTaggedNetworks(
  virsh: Virsh,
  signal: AbortSignal,
): Promise<{ networks: TaggedNetwork[]; isPartial: boolean }> {
  const running = await virsh.each('net-dumpxml', await virsh.uuids('net-list', signal), signal);
  const definitions = [...running.outputs.values()].filter((xml) => xml !== '').map(parseNetworkXml);
  const tagged = definitions.filter(({ tags }) => tags).map(({ uuid }) => uuid);
  const { outputs, isPartial } = await virsh.each('net-dumpxml --inactive', tagged, signal);
  const networks = definitions.map((network) => {
    const stored = outputs.get(network.uuid) || undefined;
    return { ...network, stored, tags: stored === undefined ? network.tags : parseNetworkXml(stored).tags };
  });
  return { networks, isPartial: running.isPartial || isPartial };
}
