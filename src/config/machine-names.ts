import { readFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { isCertifiable } from './auto-tls.ts';

/** The host name, with and without its domain. The domain may come from /etc/hosts; DNS is not asked, because it may be down. */
export function machineNames(name = hostname(), hosts = readHosts()): string[] {
  const [short = ''] = name.toLowerCase().split('.');
  const lines = hosts.toLowerCase().replaceAll(/#.*/g, '').split('\n');
  const qualified = lines
    .map((line) => line.split(/\s+/))
    .filter((words) => words.includes(short))
    .flatMap((words) => words.filter((word) => word.startsWith(`${short}.`)));
  return [...new Set([...qualified, name.toLowerCase(), short])].filter(isCertifiable);
}

/**
 * Lists the addresses at which this machine can be reached now. It omits links without a carrier, which base/linux/own-addresses.ts includes,
 * and loopback and link-local addresses; each running VM adds a link-local address.
 *
 * @throws in a sandbox without AF_NETLINK
 */
export function machineAddresses(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((entries = []) => entries.map(({ address }) => address))
    .filter((address) => !/^(?:127\.|169\.254\.|fe80:|::1$)/.test(address));
}

function readHosts(): string {
  try {
    return readFileSync('/etc/hosts', 'utf8');
  } catch {
    return '';
  }
}
