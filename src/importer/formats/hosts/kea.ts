// The configuration of Kea's DHCPv4 and DHCPv6 servers.
import { lineError, quotedExcerpt } from '../../../base/input/file-error.ts';
import { isObject, readJson } from '../../../base/input/json.ts';
import { networkIn } from '../spelling.ts';
import { dynamicRange, noHosts, otherFile, routerInside, type StaticHosts, withoutAddress } from './static-hosts.ts';

type Entry = Readonly<Record<string, unknown>>;

const STRING = String.raw`"[^"\\\n]*(?:\\.[^"\\\n]*)*"?`;
/** The name of the field that {@link withLines} adds to each object, with its line number. */
const LINE = 'ippool-line';

/** Reads the subnets and reservations of Kea. @throws PoolError `usage` for invalid JSON, `import_refused` */
export function readKea(text: string, file: string): StaticHosts {
  const json = toJson(text, file);
  readJson(json, file); // parse without the added fields first, so that errors refer to the user's text
  const root = readJson(withLines(json), file);

  const found = noHosts();
  // The response to config-get wraps the configuration, and the control agent sends a list of responses.
  const servers = entriesOf(root)
    .map((entry) => (isObject(entry.arguments) ? entry.arguments : entry))
    .flatMap(({ Dhcp4, Dhcp6 }) => [Dhcp4, Dhcp6].filter(isObject));
  for (const server of servers) {
    for (const database of [...entriesOf(server['hosts-database']), ...entriesOf(server['hosts-databases'])]) {
      found.skipped.push(otherFile(lineOf(database), 'a database of hosts'));
    }

    const global = [...entriesOf(server['client-classes']), server].flatMap(routersOf);
    const subnets = [server, ...entriesOf(server['shared-networks'])].flatMap((parent) => {
      const children = [...entriesOf(parent.subnet4), ...entriesOf(parent.subnet6)];
      const inherited = parent === server ? global : [...routersOf(parent), ...global];
      for (const subnet of children) readSubnet(found, subnet, inherited, file);
      return children;
    });

    for (const { reservations } of [server, ...subnets]) {
      for (const reservation of entriesOf(reservations)) readReservation(found, reservation);
    }
  }
  return found;
}

/** @param inherited the routers of the levels above the subnet, nearest first */
function readSubnet(
  { networks, skipped }: StaticHosts,
  subnet: Entry,
  inherited: readonly string[],
  file: string,
): void {
  const line = lineOf(subnet);
  const text = trimmedText(subnet.subnet) ?? '';
  const cidr = networkIn(text);
  if (!cidr) throw lineError(file, line, `has the invalid subnet ${quotedExcerpt(text)}`);
  const pools = entriesOf(subnet.pools);
  const own = [subnet, ...pools].flatMap(routersOf);
  // If the subnet's own router lies outside the subnet, pass it on anyway, so that the import reports it.
  networks.push({ line, cidr, gateway: routerInside(cidr, own) ?? own[0] ?? routerInside(cidr, inherited) });
  for (const pool of pools) skipped.push(dynamicRange(lineOf(pool), trimmedText(pool.pool) ?? ''));
}

/** The addresses in option 3 of DHCPv4, which is given by its name or its code, as text or in hexadecimal. */
function routersOf(scope: Entry): string[] {
  return entriesOf(scope['option-data']).flatMap(({ name, code, space = 'dhcp4', data, 'csv-format': isText }) => {
    if (trimmedText(space) !== 'dhcp4' || (trimmedText(name) !== 'routers' && code !== 3)) return [];
    const text = trimmedText(data) ?? '';
    if (isText !== false) return text.split(/\s*,\s*/).filter((router) => router.includes('.'));
    const bytes = /[: ]/.test(text) ? text.split(/[: ]+/) : (text.replace(/^0x/i, '').match(/../g) ?? []);
    const decimal = bytes.map((byte) => parseInt(byte, 16)).join('.');
    return decimal.match(/\d+(?:\.\d+){3}/g) ?? [];
  });
}

function readReservation({ hosts, skipped }: StaticHosts, entry: Entry): void {
  const line = lineOf(entry);
  const mac = trimmedText(entry['hw-address']);
  const name = trimmedText(entry.hostname);
  const addresses = [entry['ip-address'], entry['ip-addresses'], entry.prefixes]
    .flat()
    .flatMap((value) => trimmedText(value) ?? []);
  if (addresses.length === 0) skipped.push(withoutAddress(line, name ?? mac));
  for (const ip of addresses) hosts.push({ line, ip, mac, name });
}

/** Converts Kea's extensions to plain JSON: three kinds of comments, extra commas, and numbers such as .5, +1, and 007. */
function toJson(text: string, file: string): string {
  const extensions = new RegExp(String.raw`${STRING}|(?:#|//).*|/\*[^]*?(?:\*/|$)|<\?include`, 'g');
  return text
    .replaceAll(extensions, (token, at: number) => {
      if (!token.startsWith('<')) return token.startsWith('"') ? token : token.replaceAll(/[^\n]/g, ' ');
      const problem = 'includes another file: paste its content there, or save the result of the command config-get';
      throw lineError(file, text.slice(0, at).split('\n').length, problem);
    })
    .replaceAll(new RegExp(String.raw`${STRING}|,(?=\s*[,\]}])|[-+.\d][-+.\deE]*`, 'g'), (token) => {
      if (token === ',') return ' ';
      return Number.isFinite(Number(token)) ? String(Number(token)) : token;
    });
}

/** Adds a field with the line number to each non-empty object, because JSON.parse does not report positions. */
function withLines(json: string): string {
  let line = 1;
  return json.replaceAll(new RegExp(String.raw`${STRING}|\n|\{(?=\s*")`, 'g'), (token) => {
    if (token === '\n') line++;
    return token === '{' ? `{"${LINE}":${line},` : token;
  });
}

function lineOf(entry: Entry): number {
  return Number(entry[LINE] ?? 1);
}

function entriesOf(value: unknown): Entry[] {
  return [value].flat().filter(isObject);
}

function trimmedText(value: unknown): string | undefined {
  return typeof value === 'string' && value.trim() !== '' ? value.trim() : undefined;
}
