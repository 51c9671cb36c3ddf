// hosts(5)
import { addressIn, parseLooseMac } from '../spelling.ts';
import { noHosts, type StaticHosts } from './static-hosts.ts';

/** Loopback, unspecified, broadcast, link-local, and multicast addresses, which systems put into every hosts file. */
const NO_MACHINE = /^(?:127\.|0\.0\.0\.0$|255\.255\.255\.255$|::[01]?$|f[ef][\da-f]{2}:)/i;
const NAME = /^[\p{L}\p{N}_][^=:]*$/u;

/** Reads a hosts file. If an address is on several lines, the names on the first line are used. */
export function readEtcHosts(text: string): StaticHosts {
  const found = noHosts();
  const lines = new Map<string, number>();
  text.split('\n').forEach((content, index) => {
    const line = index + 1;
    const [ip = '', ...words] = content.replace(/#.*/s, '').trim().split(/\s+/);
    if (ip === '') return;

    const address = addressIn(ip) ?? ip;
    const earlier = lines.get(address);
    if (NO_MACHINE.test(ip)) {
      found.skipped.push({ line, reason: `${ip} is not the address of a machine in a network` });
    } else if (earlier !== undefined) {
      found.skipped.push({ line, reason: `${ip} has its name from line ${earlier}` });
    } else {
      lines.set(address, line);
      // Handwritten lists in this format may also have MACs, netmasks, and remarks.
      const mac = words.find((word) => word.split(/[:-]/).length === 6 && parseLooseMac(word) !== undefined);
      const isName = (word: string) => word !== mac && NAME.test(word) && addressIn(word) === undefined;
      const name = words.find(isName);
      const rest = words.filter((word) => word !== mac && word !== name);
      found.hosts.push({ line, ip, mac, name, ...(words.every(isName) ? { otherNames: rest } : { unread: rest }) });
    }
  });
  return found;
}
