import { existsSync, readdirSync } from 'node:fs';
import { release } from 'node:os';
import { formatAddress } from '../net/address.ts';
import { fromHostOrder, readUnlessLong } from './own-addresses.ts';

const DEVICES = '/sys/class/net';

/** What a container can see of the way by which its published ports are reached. */
export interface ContainerNetwork {
  /** The routers of the default routes. The engine connects from there when the host calls a published port. */
  readonly gateways: readonly string[];
  /**
   * Whether the source of a connection means nothing. Docker Desktop's virtual machine shows the same address for every client, which
   * is 192.168.65.1 in some releases, and an arbitrary public one in others (docker/for-mac#180 and #7793).
   */
  readonly hidesSources: boolean;
}

/** Describes the network of this container. Returns undefined if it shares the network of its host, as with `--network host`. */
export function readContainerNetwork(): ContainerNetwork | undefined {
  if (hasDevicesOfHost()) return undefined;
  return { gateways: [...ipv4Gateways(), ...ipv6Gateways()], hidesSources: release().includes('linuxkit') };
}

/** A container's own network has neither a network card nor a bridge, such as docker0. */
function hasDevicesOfHost(): boolean {
  const names = existsSync(DEVICES) ? readdirSync(DEVICES) : [];
  return names.some((name) => existsSync(`${DEVICES}/${name}/device`) || existsSync(`${DEVICES}/${name}/bridge`));
}

function ipv4Gateways(): string[] {
  // INTERFACE DESTINATION GATEWAY …, with hexadecimal numbers.
  const routes = (readUnlessLong('/proc/net/route') ?? '').matchAll(/^\S+\t0{8}\t(?!0{8})(\w{8})/gm);
  return Array.from(routes, ([, hex = '']) => formatAddress(4, fromHostOrder(hex)));
}

function ipv6Gateways(): string[] {
  // DESTINATION LENGTH SOURCE LENGTH GATEWAY …, with hexadecimal numbers.
  const routes = (readUnlessLong('/proc/net/ipv6_route') ?? '').matchAll(/^0{32} 00 \w+ \w+ (?!0{32})(\w{32})/gm);
  return Array.from(routes, ([, hex = '']) => formatAddress(6, BigInt(`0x${hex}`)));
}
