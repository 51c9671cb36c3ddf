/*
 * Finds the addresses on which dnsmasq listens, and explains why it does not listen in a subnet.
 *
 * With `--bind-dynamic`, dnsmasq lists the host's addresses whenever one changes, and closes the DNS sockets of those that it did not find.
 * If a listed interface is deleted in the meantime, such as the tap of a stopping VM, dnsmasq skips the rest of the list, including all IPv4
 * addresses. It opens their sockets again only at the next change of an address; SIGHUP does not help. DHCP keeps working, because it has a
 * socket of its own.
 */

import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { type Cidr, formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { dhcpBarrier, localAddressIn, roundTrip } from './datagrams.ts';
import { type DnsmasqSubnet, routedGatewayOf } from './entry.ts';

/** Announces an address without changing it, which makes dnsmasq open its sockets again. It needs CAP_NET_ADMIN, which the agent lacks. */
const REOPEN_COMMAND = 'ip address change 127.0.0.1/8 dev lo';

/** An address of this host, and its subnet. */
export interface QueriedAddress {
  readonly cidr: Cidr;
  readonly ip: string;
}

/** An address on which dnsmasq has just answered a query. */
interface Server extends QueriedAddress {
  readonly answer: Buffer;
}

interface FailedQuery extends QueriedAddress {
  readonly error: NodeJS.ErrnoException;
}

/** The results of one query in each subnet in which this host has an address. */
interface Answers {
  readonly servers: readonly Server[];
  /** The addresses and errors of the other queries, by CIDR. */
  readonly errors: ReadonlyMap<string, FailedQuery>;
}

export const NO_ANSWERS: Answers = { servers: [], errors: new Map() };

interface Listener {
  readonly pid: number;
  readonly ip: string;
  /** The names of the interfaces that had the address. */
  readonly devices: string;
}

/** Keeps the results of the last queries. It also remembers earlier answers, to tell a closed socket from one that dnsmasq never had. */
export class Listeners {
  readonly #byCidr = new Map<string, Listener>();
  #unreached: readonly string[] = [];
  #withoutDns: readonly string[] = [];
  #queryErrors = NO_ANSWERS.errors;

  /** The CIDRs of the subnets in which the running dnsmasq has not answered. A sync confirms only those in {@link withoutDns}. */
  get unreached(): readonly string[] {
    return this.#unreached;
  }

  /** The {@link unreached} subnets in which dnsmasq has only closed its DNS socket, and still serves DHCP. */
  get withoutDns(): readonly string[] {
    return this.#withoutDns;
  }

  /** Returns the cause and the remedy for a subnet that is {@link unreached}. */
  whyUnreached(cidr: string): string {
    const query = this.#queryErrors.get(cidr);
    const cause = `dnsmasq does not listen on an address in ${cidr}`;
    if (!query) return `${cause}, because this host has none. Give the bridge an address in that network`;

    const { ip, error } = query;
    if (error.code !== 'ECONNREFUSED') {
      return `Cannot query dnsmasq in ${cidr} (${error.message}). If that lasts, check that no firewall or routing rule rejects UDP port 53`;
    }
    if (this.#withoutDns.includes(cidr)) {
      const remedy = `Unless a firewall rejects UDP port 53, make dnsmasq listen again with: ${REOPEN_COMMAND}`;
      return `dnsmasq has stopped listening on ${ip}, so guests in ${cidr} get no DNS. ${remedy}`;
    }
    const remedy = `Start dnsmasq with --interface=BRIDGE and with DNS on. If it already runs that way, run: ${REOPEN_COMMAND}`;
    return `${cause}: ${ip} refuses DNS queries. ${remedy}`;
  }

  /**
   * Records the answers of a process.
   *
   * @param unreached the subnets in which it should have answered, but has not
   * @returns the addresses on which it has only closed its DNS socket
   */
  note(pid: number, { servers, errors }: Answers, unreached: readonly Cidr[]): QueriedAddress[] {
    const closed = refusedIn(errors).filter((query) => this.#hasAnswered(pid, query));
    this.#unreached = unreached.map(formatCidr);
    this.#withoutDns = this.#unreached.filter((text) => closed.some(({ cidr }) => formatCidr(cidr) === text));
    this.#queryErrors = errors;
    for (const { cidr, ip } of servers.filter((server) => !this.#find(pid, server))) {
      this.#byCidr.set(formatCidr(cidr), { pid, ip, devices: devicesOf(ip) });
    }
    return closed;
  }

  /** No subnet counts as {@link unreached} while dnsmasq is not running, because the sync reports that for all of them. */
  noteNotRunning(): void {
    this.#unreached = [];
    this.#withoutDns = [];
  }

  /** Whether this process has answered at an address before, and the address is still on the same interface. */
  #hasAnswered(pid: number, queried: QueriedAddress): boolean {
    const listener = this.#find(pid, queried);
    return listener !== undefined && listener.devices === devicesOf(queried.ip);
  }

  #find(pid: number, { cidr, ip }: QueriedAddress): Listener | undefined {
    const listener = this.#byCidr.get(formatCidr(cidr));
    return listener?.pid === pid && listener.ip === ip ? listener : undefined;
  }
}

/** The gateway of a routed subnet, if it is an address of this host. */
async function ownGatewayOf(subnet: DnsmasqSubnet): Promise<string | undefined> {
  const gateway = routedGatewayOf(subnet);
  const single = gateway === undefined ? undefined : parseCidr(`${gateway}/32`);
  return single && localAddressIn(single);
}

/**
 * Queries dnsmasq in each subnet. Of two subnets with the same CIDR, only the last is used. If dnsmasq refuses instead of answering, this
 * still waits until it has read its files.
 */
export async function findServers(subnets: readonly DnsmasqSubnet[], waitMs?: number): Promise<Answers> {
  const servers: Server[] = [];
  const errors = new Map<string, FailedQuery>();
  for (const subnet of new Map(subnets.map((each) => [formatCidr(each.cidr), each])).values()) {
    const { cidr } = subnet;
    const ip = (await ownGatewayOf(subnet)) ?? (await localAddressIn(cidr));
    if (ip === undefined) continue;
    const answer = await roundTrip(ip, waitMs);
    if (Buffer.isBuffer(answer)) servers.push({ cidr, ip, answer });
    else errors.set(formatCidr(cidr), { cidr, ip, error: answer });
  }

  const [refused] = refusedIn(errors);
  if (servers.length === 0 && refused) await dhcpBarrier(refused.ip, waitMs);
  return { servers, errors };
}

function refusedIn(errors: Answers['errors']): FailedQuery[] {
  return [...errors.values()].filter(({ error }) => error.code === 'ECONNREFUSED');
}

function devicesOf(ip: string): string {
  return readOwnAddresses()
    .flatMap((address) => (address.ip === ip ? address.devices : []))
    .join();
}
