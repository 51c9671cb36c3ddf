import { isTagging, parseNetworkXml } from '../../../base/linux/libvirt/definition.ts';
import { type ExistingVm, guestAgentClues } from '../adoption/evidence.ts';
import type { SetupSegment } from '../record.ts';
import type { Libvirtd } from './libvirtd.ts';

/** The domains with an untagged NIC on a plain bridge. */
export async function existingLibvirtVms(libvirtd: Libvirtd, segment: SetupSegment): Promise<ExistingVm[]> {
  const networks = (await libvirtd.networks()).map(({ stored, live = stored }) => ({
    ...parseNetworkXml(live),
    xml: live,
  }));
  // A libvirt network may be only an alias for the bridge. The definition of a stopped domain then names the network, not the bridge.
  const aliases = networks.filter(({ bridge }) => bridge === segment.bridge);
  const leadsToBridge = (network?: string, portGroup?: string) =>
    aliases.some(({ name, xml }) => name === network && !isTagging(xml, portGroup));
  return (await libvirtd.domains()).flatMap(({ uuid: id, name, isRunning, interfaces }) => {
    const macs = interfaces
      .filter(
        ({ bridge, network, portGroup, isTagged }) =>
          !isTagged && (bridge === segment.bridge || leadsToBridge(network, portGroup)),
      )
      .flatMap(({ mac }) => mac ?? []);
    const clues = async () => (isRunning ? guestAgentClues(await libvirtd.guestAddresses(id), macs) : []);
    return macs.length === 0 ? [] : { id, name, isRunning, macs, clues };
  });
}
