// Notices that guests cannot reach their gateway, because the router has another address, or the bridge has lost its uplink.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { ask } from '../../features/hypervisors/agent/wire/ask.ts';
import { attachmentTo } from '../../features/hypervisors/agent/wire/probe.ts';
import type { Network } from '../../client/client.ts';
import { isIn } from '../../features/hypervisors/dnsmasq/datagrams.ts';
import { type HostInterface, readHostInterfaces, readRoutes } from '../../base/linux/links.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import type { Programs } from '../setup/programs.ts';
import { type Diagnosis, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Gateway';

/** Guests may use another router than their host on purpose, so a gateway that answers is accepted. */
export async function checkGateway({ bridge }: Binding, network: Network, programs: Programs): Promise<Diagnosis[]> {
  const { id, gateway } = network;
  const cidr = parseCidr(network.cidr);
  const own = readOwnAddresses();
  if (bridge === undefined || !cidr || !gateway || own.some(({ ip }) => ip === gateway)) return [];
  const from = attachmentTo(cidr, own, bridge);
  if (!from || !isIn(cidr, gateway)) return [];
  const isSilent = async () => (await ask(from, [gateway])).get(gateway) === null;
  const silence = `${bridge}: guests get the gateway ${gateway}, which does not answer`;

  try {
    if (hasOnlyGuests(bridge, await readHostInterfaces(programs)) && (await isSilent())) {
      const remedy = "put this host's NIC back into the bridge or, if the router is a VM, start it";
      return [warning(ABOUT, `${silence}, and the bridge has no uplink`, remedy)];
    }

    const routers = (await readRoutes(programs)).flatMap(({ to, via, link }) =>
      !to && link === bridge && via !== undefined && isIn(cidr, via) ? via : [],
    );
    const [router] = routers;
    if (router === undefined || routers.includes(gateway) || !(await isSilent())) return [];
    const what = `${silence}, while this host uses ${router}`;
    const remedy = `if the router has moved, see docs/guides/changed-addresses.md, and run this where you are logged in: ippool network update ${id} --gateway ${router}`;
    return [warning(ABOUT, what, remedy)];
  } catch (error) {
    return [unknown(ABOUT, `${bridge}: cannot ask for ${gateway}: ${(error as Error).message}`)];
  }
}

/** Whether a Linux bridge has ports, and all belong to guests. @param name the bridge, or one of its VLAN interfaces */
function hasOnlyGuests(name: string, links: readonly HostInterface[]): boolean {
  const bridge = links.find((link) => link.name === name)?.vlan?.parent ?? name;
  const ports = links.filter((link) => link.bridge === bridge);
  return ports.length > 0 && ports.every(({ isOfGuest }) => isOfGuest);
}
