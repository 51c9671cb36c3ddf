// Plugs a temporary network namespace into a bridge, as if it were a guest.
import type { Socket } from 'node:dgram';
import { waitWhile } from '../../base/timing/retry.ts';
import { readTextIfExists } from '../setup/files.ts';
import { readHostInterfaces } from '../../base/linux/links.ts';
import type { Programs } from '../setup/programs.ts';
import { Namespace } from './namespace.ts';

/** The longest forward delay that is accepted, in hundredths of a second, as in sysfs. With STP, a new port waits twice this delay. */
const MAX_DELAY = 400;
const FORWARDING = '3';
const WAIT_MS = 12_000;
const POLL_MS = 50;
/**
 * The MAC of the temporary port. A bridge without a fixed MAC takes the lowest MAC of its ports, so a high MAC keeps the bridge's MAC from
 * changing.
 */
const HIGHEST_MAC = 'fe:ff:ff:ff:ff:ff';

/** Where to plug in a guest so that it reaches `link`. `bridge` is the link itself or, for a VLAN interface, its parent bridge. */
interface Jack {
  readonly link: string;
  readonly bridge: string;
  readonly tag: number | undefined;
}

/**
 * Finds the bridge and the VLAN tag for a temporary port that reaches `link`. Returns undefined unless the bridge is a Linux bridge on
 * which a new port starts forwarding within seconds.
 */
export async function findJack(link: string, programs: Programs): Promise<Jack | undefined> {
  const { vlan } = (await readHostInterfaces(programs)).find(({ name }) => name === link) ?? {};
  const bridge = vlan?.parent ?? link;
  const stp = attribute(bridge, 'bridge/stp_state');
  const isQuick = stp === '0' || (stp === '1' && Number(attribute(bridge, 'bridge/forward_delay')) <= MAX_DELAY);
  return isQuick ? { link, bridge, tag: vlan?.id } : undefined;
}

/**
 * Adds a temporary port to a bridge, and calls `use` with a socket on UDP port 68 on the guest's side of that port. The socket's broadcasts
 * go to the MAC of the host's link, so they pass through this host's firewall, but no switch sees them.
 */
export async function withBridgePort<T>(
  { link, bridge, tag }: Jack,
  programs: Programs,
  use: (socket: Socket) => Promise<T>,
): Promise<T> {
  const guest = await Namespace.open(68, programs);
  const { pid, socket } = guest;
  const port = `ippool-d${process.pid}`;
  const outside = (...args: string[]) => programs.run('ip', ...args);

  try {
    const mtu = attribute(bridge, 'mtu');
    await outside(
      'link',
      'add',
      port,
      'address',
      HIGHEST_MAC,
      'mtu',
      mtu,
      'type',
      'veth',
      'peer',
      'name',
      'guest',
      'netns',
      pid,
    );
    await outside('link', 'set', port, 'master', bridge, 'up');
    if (tag !== undefined) {
      await programs.run('bridge', 'vlan', 'add', 'dev', port, 'vid', String(tag), 'pvid', 'untagged');
    }

    // An MTU below 1280 turns off IPv6, so that the namespace sends no IPv6 packets.
    await guest.configure(
      `link set guest mtu 1279 broadcast ${attribute(link, 'address')}`,
      'link set guest up',
      'route add default dev guest',
    );

    await waitWhile(() => attribute(port, 'brport/state') !== FORWARDING, WAIT_MS, POLL_MS);
    socket.setBroadcast(true);
    return await use(socket);
  } finally {
    await programs.attempt('ip', 'link', 'delete', port);
    guest.close();
  }
}

function attribute(link: string, name: string): string {
  return readTextIfExists(`/sys/class/net/${link}/${name}`)?.trim() ?? '';
}
