import { type NetworkDefinition, parseNetwork } from './definition.ts';
import type { Virsh } from './virsh.ts';

export interface TaggedNetwork extends NetworkDefinition {
  /** The XML with which it will start next; undefined unless ippool has defined it. */
  readonly stored: string | undefined;
}

/**
 * All networks as they run, but with the tags of their stored definitions: libvirt before 9.7 cannot change the metadata of an
 * active network. That takes one more process if ippool has defined any of them.
 */
export async function readTaggedNetworks(
  virsh: Virsh,
  signal: AbortSignal,
): Promise<{ networks: TaggedNetwork[]; isPartial: boolean }> {
  const running = await virsh.each('net-dumpxml', await virsh.uuids('net-list', signal), signal);
  const definitions = [...running.outputs.values()].filter((xml) => xml !== '').map(parseNetwork);
  const tagged = definitions.filter(({ tags }) => tags).map(({ uuid }) => uuid);
  const { outputs, isPartial } = await virsh.each('net-dumpxml --inactive', tagged, signal);
  const networks = definitions.map((network) => {
    const stored = outputs.get(network.uuid) || undefined;
    return { ...network, stored, tags: stored === undefined ? network.tags : parseNetwork(stored).tags };
  });
  return { networks, isPartial: running.isPartial || isPartial };
}
