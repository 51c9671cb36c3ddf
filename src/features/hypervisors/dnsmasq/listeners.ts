/*
 * With `--bind-dynamic`, dnsmasq lists the host's addresses whenever one changes, and closes the DNS sockets of those that it did not find.
 * If a listed interface is deleted in the meantime, such as the tap of a stopping VM, dnsmasq skips the rest of the list, including all IPv4
 * addresses. It opens their sockets again only at the next change of an address; SIGHUP does not help. DHCP keeps working, because it has a
 * socket of its own.
 */

import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';

/** Announces an address without changing it, which makes dnsmasq open its sockets again. It needs CAP_NET_ADMIN, which the agent lacks. */
export const REOPEN_COMMAND = 'ip address change 127.0.0.1/8 dev lo';

interface Listener {
  readonly pid: number;
  readonly ip: string;
  /** The names of the interfaces that had the address. */
  readonly devices: string;
}

/** Remembers where dnsmasq has answered in each subnet, to tell a socket that it has closed from one that it never had. */
export class Listeners {
  readonly #byCidr = new Map<string, Listener>();

  noteAnswer(cidr: string, pid: number, ip: string): void {
    if (!this.#find(cidr, pid, ip)) this.#byCidr.set(cidr, { pid, ip, devices: devicesOf(ip) });
  }

  /** Whether this process has answered at an address before, and the address is still on the same interface. */
  hasAnswered(cidr: string, pid: number, ip: string): boolean {
    const listener = this.#find(cidr, pid, ip);
    return listener !== undefined && listener.devices === devicesOf(ip);
  }

  #find(cidr: string, pid: number, ip: string): Listener | undefined {
    const listener = this.#byCidr.get(cidr);
    return listener?.pid === pid && listener.ip === ip ? listener : undefined;
  }
}

function devicesOf(ip: string): string {
  return readOwnAddresses()
    .flatMap((address) => (address.ip === ip ? address.devices : []))
    .join();
}
