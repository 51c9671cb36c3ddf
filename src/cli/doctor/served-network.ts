import { describeRoom, differentRoomOf } from '../../api/wording/room.ts';
import { remedyText } from '../../base/remedy.ts';
import { ApiError, type Client } from '../../client/client.ts';
import { readableCount } from '../output/count.ts';
import { ifPermitted } from '../setup/service.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';

/** Checks that a new VM would get an address in a network. */
export async function checkServedNetwork(
  client: Client,
  name: string,
  vrf: string,
  repair: string,
): Promise<Diagnosis> {
  const about = 'Addresses';
  try {
    const { id, unique_mac, subnet_length, status } = await client.networks.get(name, { vrf });
    const update = `ippool network update ${id}`;
    if (subnet_length !== undefined) {
      return problem(
        about,
        `${name} is not served, because each of its VMs gets its own subnet`,
        `${update} --subnet-length none`,
      );
    }
    if (!unique_mac) {
      return problem(about, `${name} is not served, because it allows duplicate MACs`, `${update} --unique-mac`);
    }
    if (status !== 'active') {
      return warning(about, `${name} is ${status}: new VMs cannot start`, `${update} --status active`);
    }
    const stats = await ifPermitted(client.networks.stats(id));
    if (!stats) return ok(about, `${name} is active; ippool stats shows how full it is`);

    const { available_ips, allocated_ips, fits } = stats;
    if (fits === 0 && available_ips === 0) {
      return problem(
        about,
        `${name} is full: new VMs cannot start`,
        `delete VMs, or allow more addresses: ${update} --range`,
      );
    }
    // Pools, pins, or a cool-down can keep the free addresses from new VMs.
    const full = (await ifPermitted(client.summary({ vrf })))?.shortages.full_networks.first;
    const shortage = full?.find(({ network_id }) => network_id === id);
    if (shortage) return problem(about, shortage.problem, remedyText(shortage) ?? 'ippool status');

    // The summary names only the first full networks. A quota of 0 does not count as full.
    if (fits === 0 && stats.full_percent === 100) {
      return problem(about, `${name} has ${describeRoom(stats)}`, 'ippool check');
    }

    const free = `${name} has ${readableCount(available_ips, allocated_ips)} free`;
    const room = differentRoomOf(stats, readableCount);
    return ok(about, room ? `${free}, and room for ${room.vms}, ${room.reason}` : free);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return problem(about, `${name} in the VRF ${vrf}: ${error.message}`, repair);
  }
}
