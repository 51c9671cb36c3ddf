// dhcpd.conf(5)
import { lineError, quotedExcerpt } from '../../../base/input/file-error.ts';
import { networkIn } from '../spelling.ts';
import { type DhcpdStatement, statementValuesOf, stringOf } from './dhcpd-syntax.ts';
import { dynamicRange, noHosts, otherFile, routerInside, type StaticHosts, withoutAddress } from './static-hosts.ts';

/**
 * Reads the hosts and subnets of ISC DHCP, in whatever groups they are. A lease file has hosts too, if they were added through OMAPI.
 *
 * @throws PoolError `import_refused` that names the line
 */
export function readDhcpd(statements: readonly DhcpdStatement[], file: string): StaticHosts {
  const found = noHosts();
  const hosts = new Map<string | DhcpdStatement, DhcpdStatement>();

  const visit = (statement: DhcpdStatement, inherited: readonly string[]) => {
    const { line, words, body } = statement;
    const routers = [...(statementValuesOf(body, 'option', 'routers') ?? []), ...inherited];
    const [keyword, ...values] = words;
    switch (keyword?.toLowerCase()) {
      case 'host':
        // In a lease file, a later entry replaces an earlier one.
        hosts.set(statementValuesOf(body, 'dynamic') ? values.join(' ') : statement, statement);
        return;
      case 'subnet':
      case 'subnet6': {
        if (values.at(-1) === '0.0.0.0') break; // this subnet only lets dhcpd listen on any interface
        const cidr = networkIn(values.filter((word) => word.toLowerCase() !== 'netmask').join(' '));
        if (!cidr) throw lineError(file, line, `has the invalid subnet ${quotedExcerpt(values.join(' '))}`);
        found.networks.push({ line, cidr, gateway: routerInside(cidr, [...routersIn(body), ...inherited]) });
        break;
      }
      case 'range':
      case 'range6':
        found.skipped.push(
          dynamicRange(line, values.filter((word) => !/^(?:dynamic-bootp|temporary)$/.test(word)).join('-')),
        );
        break;
      case 'include':
        found.skipped.push(otherFile(line, stringOf(values[0]) ?? ''));
        break;
      default:
    }

    for (const inner of body) visit(inner, routers);
  };

  visit({ line: 1, words: [], body: [...statements] }, []);
  for (const host of hosts.values()) if (!statementValuesOf(host.body, 'deleted')) readHost(found, host, file);
  return found;
}

/** The routers of a block, followed by those of the pools, groups, and hosts in it. */
function routersIn(body: readonly DhcpdStatement[]): string[] {
  return [...(statementValuesOf(body, 'option', 'routers') ?? []), ...body.flatMap((inner) => routersIn(inner.body))];
}

function readHost({ hosts, skipped }: StaticHosts, { line, words, body }: DhcpdStatement, file: string): void {
  const joined = body.find((each) => each.words.slice(1).some((word) => /^(?:fixed-address6?|hardware)$/i.test(word)));
  if (joined) throw lineError(file, joined.line, 'lacks the ; at its end');
  const name = stringOf(words[1]);
  const mac = statementValuesOf(body, 'hardware')?.[1];
  const hostname = stringOf(statementValuesOf(body, 'option', 'host-name')?.[0]);
  const addresses = body.flatMap(({ words: [keyword = '', ...values] }) =>
    /^fixed-(?:address6?|prefix6)$/i.test(keyword) ? values : [],
  );
  if (addresses.length === 0) skipped.push(withoutAddress(line, name));
  for (const ip of addresses) hosts.push({ line, ip, mac, name, hostname });
}
