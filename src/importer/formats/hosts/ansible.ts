// https://docs.ansible.com/ansible/latest/inventory_guide/intro_inventory.html
import { lineError } from '../../../base/input/file-error.ts';
import { addressIn, hasAddress } from '../spelling.ts';
import { noHosts, type StaticHost, type StaticHosts, withoutAddress } from './static-hosts.ts';

const HOST_VARIABLE = /\sansible_(?:ssh_)?host=["']?([^\s"']+)/;
const PORT = /(?<=^[^:]*|\]):\d+$/;
/** A range in a host's pattern: `[2:6]`, `[2:6:2]` with a step, or `[a:f]`. */
const RANGE = /\[(\d{1,5}|[a-f]):(\d{1,5}|[a-f])(?::([1-9]\d{0,4}))?\]/i;
/** The most hosts that the patterns of one file may stand for. */
const MAX_EXPANDED = 100_000;
const TOO_MANY = `makes the patterns stand for more than ${MAX_EXPANDED} hosts: remove it, and reserve its range`;

/**
 * Reads an inventory in the INI format. A host is an address, a pattern of addresses, or a name with `ansible_host`; it may be in several
 * groups.
 *
 * @throws PoolError `import_refused`
 */
export function readAnsible(text: string, file: string): StaticHosts {
  const found = noHosts();
  const byAddress = new Map<string, StaticHost>();
  const resolved = new Set<string>();
  const unresolved = new Map<string, number>();
  let hasHosts = true;
  let expanded = 0;
  text.split('\n').forEach((raw, index) => {
    const line = index + 1;
    const content = raw.replace(/^\s*;.*|(?:^|\s)#.*/s, '').trim();
    if (/^\[[^\]:]+(?::(?:vars|children))?\]$/.test(content)) {
      hasHosts = !content.includes(':');
    } else if (content !== '' && hasHosts) {
      const host = (content.split(/\s/, 1)[0] ?? '')
        .slice(0, 300)
        .replace(PORT, '')
        .replace(/^\[([^[\]]*:[^[\]]*:.*)\]$/, '$1');
      const ip = HOST_VARIABLE.exec(content)?.[1] ?? host;
      if (ip === host && isPattern(host)) {
        for (const each of expansionOf(host)) {
          if (++expanded > MAX_EXPANDED) throw lineError(file, line, TOO_MANY);
          const address = addressIn(each) ?? each;
          if (!byAddress.has(address)) byAddress.set(address, { line, ip: each });
        }
      } else if (isAddress(ip)) {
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

/** Whether a host is a pattern whose first host is an address. */
function isPattern(host: string): boolean {
  if (!RANGE.test(host)) return false;
  const [first = ''] = expansionOf(host);
  return addressIn(first) !== undefined;
}

/** Yields the hosts of a pattern. Like Ansible, it counts digits as decimal numbers even in an IPv6 address. */
function* expansionOf(pattern: string): Generator<string> {
  const match = RANGE.exec(pattern);
  if (!match) {
    yield pattern;
    return;
  }

  const [whole, first = '', last = '', step = '1'] = match;
  const radix = /^\d+$/.test(first + last) ? 10 : 16;
  for (let value = parseInt(first, radix); value <= parseInt(last, radix); value += Number(step)) {
    const rest = expansionOf(pattern.slice(match.index + whole.length));
    let isEmpty = true;
    for (const end of rest) {
      isEmpty = false;
      yield pattern.slice(0, match.index) + value.toString(radix) + end;
    }
    if (isEmpty) return;
  }
}

/** Whether a text looks like an address. A mistyped address or pattern counts, so that it is reported as invalid. */
function isAddress(text: string): boolean {
  return /^\d+\.[\d.[\]:]+$/.test(text) || addressIn(text) !== undefined;
}
