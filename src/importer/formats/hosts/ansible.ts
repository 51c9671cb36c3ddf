// https://docs.ansible.com/ansible/latest/inventory_guide/intro_inventory.html
import { addressIn, hasAddress } from '../spelling.ts';
import { noHosts, type StaticHost, type StaticHosts, withoutAddress } from './static-hosts.ts';

const HOST_VARIABLE = /\sansible_(?:ssh_)?host=["']?([^\s"']+)/;
const PORT = /(?<=^[^:]*|\]):\d+$/;

/** Reads an inventory in the INI format. A host is an address, or a name with `ansible_host`; it may be in several groups. */
export function readAnsible(text: string): StaticHosts {
  const found = noHosts();
  const byAddress = new Map<string, StaticHost>();
  const resolved = new Set<string>();
  const unresolved = new Map<string, number>();
  let hasHosts = true;
  text.split('\n').forEach((raw, index) => {
    const line = index + 1;
    const content = raw.replace(/^\s*;.*|(?:^|\s)#.*/s, '').trim();
    if (/^\[[^\]:]+(?::(?:vars|children))?\]$/.test(content)) {
      hasHosts = !content.includes(':');
    } else if (content !== '' && hasHosts) {
      const host = (content.split(/\s/, 1)[0] ?? '')
        .slice(0, 300)
        .replace(PORT, '')
        .replace(/^\[(.*:.*:.*)\]$/, '$1');
      const ip = HOST_VARIABLE.exec(content)?.[1] ?? host;
      if (isAddress(ip)) {
        const name = isAddress(host) ? undefined : host;
        const address = addressIn(ip) ?? ip;
        const earlier = byAddress.get(address);
        if (!earlier || (name !== undefined && earlier.name === undefined)) {
          byAddress.set(address, { line, ip, name });
        } else if (name !== undefined && !resolved.has(name)) {
          found.skipped.push({
            line,
            reason: `${name} has the address ${address}, which has its name from line ${earlier.line}`,
          });
        }
        resolved.add(host);
      } else {
        unresolved.set(host, unresolved.get(host) ?? line);
      }

      for (const [, name = '', value = ''] of content.matchAll(/\s(\w+)=["']?([^\s"']+)/g)) {
        if (value === ip || !hasAddress(value)) continue;
        const reason = `${value.slice(0, 100)} in the variable ${name} is not imported: only ansible_host is read`;
        found.skipped.push({ line, reason });
      }
    }
  });

  for (const [host, line] of unresolved) if (!resolved.has(host)) found.skipped.push(withoutAddress(line, host));
  return { ...found, hosts: [...byAddress.values()] };
}

/** Whether a text looks like an address. A mistyped address or a pattern such as 10.0.1.[1:9] counts, so that it is reported as invalid. */
function isAddress(text: string): boolean {
  return /^\d+\.[\d.[\]:]+$/.test(text) || addressIn(text) !== undefined;
}
