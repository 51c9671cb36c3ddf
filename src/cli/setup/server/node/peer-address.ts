// The address at which the other nodes reach this machine's etcd member. It is never a name, because the site's DNS may run in a VM.
import { once } from 'node:events';
import { createServer, isIP, isIPv6 } from 'node:net';
import { memberClientAddress, parseHostPort } from '../../../../config/cluster-file.ts';
import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { type HostInterface, readDefaultLink, readHostInterfaces } from '../../../../base/linux/links.ts';
import { flagError, type Input } from '../../../parse/input.ts';
import { listenerOn } from '../../listener.ts';
import type { Programs } from '../../programs.ts';
import { readRecord } from '../../record.ts';
import { setupRefusal } from '../../steps.ts';

/** etcd's usual ports, 2379 and 2380, are left to the distribution's own service. */
const PEER_PORT = 7380;
/** The private bridges of libvirt, Docker, LXC, and Podman, which usually have the same addresses on every host. */
const PRIVATE_BRIDGE = /^(?:virbr|docker|lxcbr|podman)\d/;

/**
 * Returns host:port for a new member, and checks that its ports are free.
 *
 * @param local the address to use without `--peer-address`; by default, this machine's main address
 * @throws PoolError
 */
export async function peerAddressOf(input: Input, programs: Programs, local?: string): Promise<string> {
  const address = givenPeerAddress(input) ?? withPort(local ?? (await mainAddress(programs)), PEER_PORT);
  for (const each of [address, memberClientAddress({ raft_addr: address })]) await requireFree(portOf(each), programs);
  return address;
}

/** Returns `--peer-address` as host:port. @throws PoolError */
export function givenPeerAddress(input: Input): string | undefined {
  const text = input.text('peer-address');
  if (text === undefined) return undefined;
  const { host, port } = (isIP(text) === 0 ? parseHostPort(text) : undefined) ?? { host: text, port: PEER_PORT };
  const own = readOwnAddresses().map(({ ip }) => ip);
  if (!own.includes(host.toLowerCase())) {
    throw flagError(
      'peer-address',
      `${JSON.stringify(text)} must be an address of this machine, with or without a port: ${own.join(', ') || 'it has none'}`,
    );
  }
  if (port < 1024) throw flagError('peer-address', 'needs a port of 1024 or higher');
  return withPort(host.toLowerCase(), port);
}

export function portOf(address: string): number {
  return parseHostPort(address)?.port ?? PEER_PORT;
}

function withPort(host: string, port: number): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Returns the address on the interface of the default route, or else the only address that other hosts can reach. IPv4 is preferred. */
async function mainAddress(programs: Programs): Promise<string> {
  const local = readRecord().segments.flatMap(({ is_local, bridge }) => (is_local ? [bridge] : []));
  const links = await readHostInterfaces(programs);
  const shared = links.filter(({ name, isUp }) => isUp && !PRIVATE_BRIDGE.test(name) && !local.includes(name));
  for (const family of [4, 6] as const) {
    const uplink = await readDefaultLink(programs, family);
    const routed = addressesOf(
      shared.filter(({ name }) => name === uplink),
      family,
    );
    const [address, ...others] = routed.length > 0 ? routed : addressesOf(shared, family);
    if (others.length > 0) {
      throw flagError(
        'peer-address',
        `is missing: choose the address at which the other nodes reach this machine, out of ${[address, ...others].join(', ')}`,
      );
    }
    if (address !== undefined) return address;
  }
  throw setupRefusal(
    'This machine has no address at which other nodes could reach it. Connect it to their network first',
  );
}

/** Leaves out the addresses that are likely to change or move, such as a floating address. */
function addressesOf(links: readonly HostInterface[], family: 4 | 6): string[] {
  return links
    .flatMap(({ addresses }) => addresses)
    .filter(
      ({ cidr, isGlobal, isTemporary, isSecondary }) =>
        cidr.family === family && isGlobal && !isTemporary && !isSecondary,
    )
    .map(({ ip }) => ip);
}

async function requireFree(port: number, programs: Programs): Promise<void> {
  const server = createServer().listen(port);
  try {
    await once(server, 'listening');
  } catch {
    const listener = await listenerOn(port, programs);
    const owner = listener ? `${listener.name} (process ${listener.pid})` : 'another program';
    throw setupRefusal(
      `Port ${port}, which etcd needs, belongs to ${owner}. Stop it, or choose other ports with --peer-address ADDRESS:PORT`,
    );
  }
  await once(server.close(), 'close');
}
