// Notices that the router has another address than the one that guests get as their gateway.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { ask } from '../../features/hypervisors/agent/wire/ask.ts';
import { attachmentTo } from '../../features/hypervisors/agent/wire/probe.ts';
import type { Network } from '../../client/client.ts';
import { isIn } from '../../features/hypervisors/dnsmasq/datagrams.ts';
import { readRoutes } from '../../base/linux/links.ts';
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
  try {
    const routers = (await readRoutes(programs)).flatMap(({ to, via, link }) =>
      !to && link === bridge && via !== undefined && isIn(cidr, via) ? via : [],
    );
    const [router] = routers;
    const from = attachmentTo(cidr, own, bridge);
    if (router === undefined || routers.includes(gateway) || !from || !isIn(cidr, gateway)) return [];
    if ((await ask(from, [gateway])).get(gateway) !== null) return [];
    const what = `${bridge}: guests get the gateway ${gateway}, which does not answer, while this host uses ${router}`;
    const remedy = `if the router has moved, see docs/guides/changed-addresses.md, and run this where you are logged in: ippool network update ${id} --gateway ${router}`;
    return [warning(ABOUT, what, remedy)];
  } catch (error) {
    return [unknown(ABOUT, `${bridge}: cannot ask for ${gateway}: ${(error as Error).message}`)];
  }
}
