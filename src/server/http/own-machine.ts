import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { ContainerNetwork } from '../../base/linux/container-network.ts';
import { formatAddress } from '../../base/net/address.ts';
import type { Range } from '../../base/net/range.ts';
import { isOneOf, parsePeer } from './limits/client-address.ts';

/** How long the machine's addresses are cached, in milliseconds. Otherwise, each request of a stranger would read the routing table. */
const CACHE_MS = 1000;
const LOOPBACK = /^(?:(?:::ffff:)?127(?:\.\d+){3}|::1)$/;
const LOOPBACK_HOST = /^(?:(?:[\w-]+\.)*localhost\.?|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\])(?::\d+)?$/i;
/** The gateway of the virtual machine in which Podman runs containers on macOS and Windows. */
const PODMAN_MACHINE = '192.168.127.1';

/**
 * Where a request comes from. `container_host` is less certain than `own_machine`: a container engine may present other machines like
 * its host, and then only the `Host` header tells them apart.
 */
export type CallerPlace = 'own_machine' | 'container_host' | 'elsewhere';

export interface Surroundings {
  /** The machine's addresses, apart from loopback. */
  readonly addresses: readonly string[];
  /** Set if this is the container image, and it has a network of its own. */
  readonly container: ContainerNetwork | undefined;
}

export interface OwnMachineOptions {
  readonly look: () => Surroundings;
  readonly proxies: readonly Range[];
  /** Whether the server listens on a Unix socket. A missing address does not show that, because a closed connection has none either. */
  readonly isOnSocket: boolean;
}

/** Tells the requests of this machine from those of others. */
export class OwnMachine {
  readonly #options: OwnMachineOptions;
  #cached: { readonly at: number; readonly surroundings: Surroundings } | undefined;

  constructor(options: OwnMachineOptions) {
    this.#options = options;
  }

  locate(request: IncomingMessage): CallerPlace {
    const { socket, headers } = request;
    if (!isForwarded(headers)) return this.#locatePeer(request);
    const proxy = socket.remoteAddress ?? '';
    if (!this.#isOnSocket(socket) && !this.#isTrustedProxy(proxy)) return 'elsewhere';

    // A proxy sets one of the headers, and passes on the others as its client has written them. So all of them must agree.
    const clients = forwardedClients(headers);
    if (clients.some((client) => this.#locateAddress(client, headers, proxy) === 'elsewhere')) return 'elsewhere';
    if (this.#surroundings().container) return 'container_host';

    // To a proxy, loopback is the machine on which it runs.
    return clients.some((client) => LOOPBACK.test(client)) ? this.#locatePeer(request) : 'own_machine';
  }

  /** Locates the other end of the connection. */
  #locatePeer({ socket, headers }: IncomingMessage): CallerPlace {
    if (this.#isOnSocket(socket)) return 'own_machine';
    const { remoteAddress = '' } = socket;
    const place = this.#locateAddress(remoteAddress, headers);

    // The list of addresses lacks link-local ones, and those that have only just been added.
    const isUnlisted = place === 'elsewhere' && remoteAddress === socket.localAddress;
    return isUnlisted && !this.#surroundings().container ? 'own_machine' : place;
  }

  /** A server on a Unix socket may have TCP connections too, on its metrics port. */
  #isOnSocket({ remoteAddress }: Socket): boolean {
    return this.#options.isOnSocket && remoteAddress === undefined;
  }

  #isTrustedProxy(text: string): boolean {
    const address = parsePeer(text);
    return address !== undefined && isOneOf(address, this.#options.proxies);
  }

  /** @param proxy the address of the trusted proxy that has named this address */
  #locateAddress(text: string, { host = '' }: IncomingHttpHeaders, proxy = ''): CallerPlace {
    if (LOOPBACK.test(text)) return 'own_machine';
    const ip = normalized(text);
    if (ip === undefined) return 'elsewhere';

    const { addresses, container } = this.#surroundings();
    if (!container) return addresses.includes(ip) ? 'own_machine' : 'elsewhere';

    // Docker presents its host as the gateway. Rootless Podman presents it as the container that has published the port.
    const ofEngine = [...container.gateways, PODMAN_MACHINE, ...addresses, normalized(proxy)];
    const mayBeHost = container.hidesSources || ofEngine.includes(ip);
    return mayBeHost && LOOPBACK_HOST.test(host) ? 'container_host' : 'elsewhere';
  }

  #surroundings(): Surroundings {
    const at = performance.now();
    if (!this.#cached || at - this.#cached.at > CACHE_MS) this.#cached = { at, surroundings: this.#options.look() };
    return this.#cached.surroundings;
  }
}

export function isForwarded(headers: IncomingHttpHeaders): boolean {
  return (headers.forwarded ?? headers['x-forwarded-for'] ?? headers['x-real-ip']) !== undefined;
}

/** Returns every client that the headers of proxies name. An entry may be empty or malformed. */
function forwardedClients({ forwarded, 'x-forwarded-for': chain, 'x-real-ip': real }: IncomingHttpHeaders): string[] {
  // RFC 7239: for=192.0.2.1;proto=https, for="[2001:db8::1]:4711"
  const standard = entriesOf(forwarded).map((entry) => /(?:^|;)\s*for="?([^";]*)/i.exec(entry)?.[1] ?? '');
  return [...standard, ...entriesOf(chain), ...entriesOf(real)].map(withoutPort);
}

function entriesOf(header: string | readonly string[] | undefined): string[] {
  return [header ?? []].flat().flatMap((line) => line.split(',').map((entry) => entry.trim()));
}

function withoutPort(text: string): string {
  return /^\[(.*)\](?::\d+)?$/.exec(text)?.[1] ?? /^([\d.]+):\d+$/.exec(text)?.[1] ?? text;
}

function normalized(text: string): string | undefined {
  const address = parsePeer(text);
  return address && formatAddress(address.family, address.value);
}
