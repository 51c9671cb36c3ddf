import type { Cidr } from '../../../base/net/cidr.ts';
import { parseRange, type Range } from '../../../base/net/range.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { networkIn } from '../spelling.ts';

/** An address that a configuration gives to a machine. The values are as in the file, and may be invalid. */
export interface StaticHost {
  readonly line: number;
  readonly ip: string;
  readonly mac?: string | undefined;
  /** The name of the entry, which is often also the name of the VM. */
  readonly name?: string | undefined;
  /** The host name; if undefined, `name` is used. */
  readonly hostname?: string | undefined;
  readonly otherNames?: readonly string[];
  /** Further MAC addresses or remarks, which are not imported. */
  readonly unread?: readonly string[];
}

export interface HostNetwork {
  readonly line: number;
  readonly cidr: Cidr;
  readonly gateway?: string | undefined;
}

/** An entry that mentions addresses or hosts but is not imported, with the reason. */
export interface SkippedEntry {
  readonly line: number;
  readonly reason: string;
  /** Whether it refers to hosts that are defined elsewhere, so that the list is incomplete. */
  readonly hidesHosts?: true;
  /** The addresses from which the server gives out leases. */
  readonly leased?: Range | undefined;
}

/** What a configuration of a DHCP server, or a hosts file, says about addresses. */
export interface StaticHosts {
  readonly hosts: StaticHost[];
  readonly networks: HostNetwork[];
  readonly skipped: SkippedEntry[];
}

export function noHosts(): StaticHosts {
  return { hosts: [], networks: [], skipped: [] };
}

/** Routers may be set for several networks at once, but only one that lies inside a network can be its gateway. */
export function routerInside({ base, prefixLength }: Cidr, routers: readonly string[]): string | undefined {
  return routers.find((router) => networkIn(`${router}/${prefixLength}`)?.base === base);
}

export function withoutAddress(line: number, name: string | undefined): SkippedEntry {
  return { line, reason: `the host${name === undefined ? '' : ` ${name}`} has no fixed address` };
}

export function dynamicRange(line: number, range: string): SkippedEntry {
  const text = range.replaceAll(/\s/g, '');
  // dhcpd and dnsmasq accept the ends of a range in either order.
  const ordered = [text, text.split('-').toReversed().join('-')].find((each) => parseRange(each));
  const command = `ippool reservation add ${shellWord(ordered ?? text)}`;
  const reason = `${range} is a dynamic range: if the DHCP server keeps leasing it, run ${command}`;
  return { line, reason, leased: parseRange(ordered ?? '') };
}

export function otherFile(line: number, path: string): SkippedEntry {
  return { line, reason: `it refers to ${path}, which has to be read separately`, hidesHosts: true };
}
