import { parseRole, type Role, ROLES } from '../core/access/roles.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
import { isObject, readJson } from '../base/input/json.ts';
import { parseAddress } from '../base/net/address.ts';
import { type Cidr, enclosingNetwork, formatCidr, parseCidr } from '../base/net/cidr.ts';
import { dnsName, isHostName } from '../base/net/host-name.ts';
import { parseRange, RANGE_RULE } from '../base/net/range.ts';
import { SUBNET_LENGTHS } from '../base/net/subnets.ts';
import { isVrfName, VRF_RULE } from '../base/net/vrf.ts';
import { PREFIX_LENGTHS } from '../core/pool/decide/network-validation.ts';
import { STRATEGY_NAMES } from '../core/pool/space/strategy.ts';
import { parseTlsNames, TLS_NAMES_RULE } from './auto-tls.ts';
import { DURATION_RULE, parseDuration } from '../base/duration.ts';
import { readPem, readSettingsText } from './input-file.ts';
import { parsePostgres, POSTGRES_RULE } from './postgres-url.ts';
import { parseSchedules, SCHEDULES_RULE } from './schedule.ts';

/** The largest number of days that a setting accepts. */
export const MAX_DAYS = 36_500;

/** Returns undefined for a text that it refuses. */
type Parse<T> = (text: string) => T | undefined;

/** Completes an error message that begins with the source and the value, such as `must be a folder`. */
type Rule = string | ((value: unknown) => string);

export interface SettingParser<T = unknown> {
  /** A list may be an array or be repeated. `parse` gets its entries separated by commas, or `none` for an empty array. */
  readonly kind: 'text' | 'list' | 'switch';
  readonly parse: Parse<T>;
  readonly rule: Rule;
  /** The value of a setting that is not set and has no `fallback`. */
  readonly unset?: T;
  readonly completes?: 'file' | 'folder';
}

const SWITCH: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['1', true],
  ['yes', true],
  ['false', false],
  ['0', false],
  ['no', false],
]);
const MAX_PORT = 65_535;
/** The maximum length of a path in the kernel's sockaddr_un, in bytes, without the terminating NUL. */
const SOCKET_PATH_BYTES = 107;
const LIMIT_PROFILES = ['off', 'dotmac', 'shared'] as const;
const LOG_LEVELS = ['error', 'warn', 'info', 'debug', 'trace'] as const;
const SECURE_RULE = 'must be an https URL, or an http URL on this machine';
const SECRET_RULE = 'must be a readable file with 32 to 256 letters, digits, and _ ~ + / = -';

/**
 * The names of our keys below an etcd prefix; see features/cluster/log/names.ts. A prefix with such a segment could lie inside another
 * cluster's prefix, and that cluster would mistake the keys for its own.
 */
const KEYS = ['archive', 'filter', 'index', 'join', 'log', 'node', 'snapshot', 'state'] as const;
const INSIDE_A_CLUSTER = new RegExp(`/(${KEYS.join('|')})(/|$)`);

const ETCD_PREFIX_RULE = `must be a path such as /ippool/v1/, without a segment named ${KEYS.join(', ').replace(/, (\w+)$/, ' or $1')}`;

const parseHost = matching(/^[\w.:%-]+$/);
const parseHostName = matching(/^[\w.-]+$/);
const parseName = matching(/./s);
const parsePath = matching(/^[^\0]+$/);

/** The kinds of values that settings have. */
export const PARSERS = {
  switch: { kind: 'switch', parse: (text: string) => SWITCH.get(text.toLowerCase()), rule: 'must be true or false' },
  text: single((text) => text, 'must be a single string'),
  name: single(parseName, 'must not be empty'),
  pattern: single(parsePattern, 'must be a regular expression such as ^[a-z]+-[a-z0-9]+$'),
  bytes: single(upTo(2 ** 40), 'must be a number of bytes'),
  days: single(upTo(MAX_DAYS), `must be a number of days up to ${MAX_DAYS}`),
  seconds: single(parseSpan, `${DURATION_RULE}; at most 365d`),

  file: path('file', parsePath, 'must be a file'),
  folder: path('folder', parsePath, 'must be a folder'),
  dnsmasqFolder: path('folder', matching(/^\P{Cc}+$/u), 'must be a folder'),
  socket: path('file', parseSocketPath, `must be a path of at most ${SOCKET_PATH_BYTES} bytes`),
  // These three return the content of the file.
  pemFile: path('file', readPem, 'must be a readable file in PEM format'),
  secretFile: path('file', readSecret, SECRET_RULE),
  templates: { ...path('file', readTemplates, 'must be a readable file with a JSON object'), unset: {} },

  network: single(parseNetwork, networkRule),
  address: single(parseAddress, 'must be an address such as 172.16.0.1 or fd00::1'),
  // An empty text is invalid, because `--exclude "$LIST"` passes one when the variable is not set.
  exclusions: list(
    entriesOrNone(parseRange),
    `must be none, or a list separated by commas in which each entry is ${RANGE_RULE}`,
  ),
  strategy: single(oneOf(STRATEGY_NAMES), `must be one of ${STRATEGY_NAMES.join(', ')}`),
  subnetLength: single(parseSubnetLength, 'must be a prefix length from 24 to 31, such as 30'),
  defaultGateway: single(oneOf(['first', 'last', 'none']), 'must be first, last, or none'),
  vrf: single((text) => (isVrfName(text) ? text : undefined), `must be ${VRF_RULE}`),

  port: single(upTo(MAX_PORT), `must be a port from 0 to ${MAX_PORT}`),
  host: single(parseHost, 'must be an address or a host name'),
  hostNames: collection(entriesOrNone(parseHostName), 'must be host names, separated by commas, or none'),
  hypervisors: collection(
    entriesOrNone(matching(/^[!-~]{1,255}$/)),
    'must be the names that the hosts send, separated by commas, or none',
  ),
  tlsNames: collection(parseTlsNames, TLS_NAMES_RULE),
  origins: collection(
    entriesOrNone(parseOrigin),
    'must be origins such as https://console.example.com, separated by commas, or none',
  ),
  targets: collection(
    entriesOrNone(parseTarget),
    'must be host names, addresses, ranges, and CIDRs, separated by commas, or none',
  ),
  proxies: collection(entriesOrNone(parseRange), 'must be addresses or CIDRs, separated by commas'),
  limitProfile: single(oneOf(LIMIT_PROFILES), `must be one of ${LIMIT_PROFILES.join(', ')}`),
  redis: single(parseRedis, 'must be a URL such as redis://127.0.0.1:6379'),

  secureUrl: single(parseSecureUrl, SECURE_RULE),
  publicUrl: single(parsePublicUrl, `${SECURE_RULE}, without a user, a query, or a fragment`),
  claims: list(entries(parseName), 'must be names of claims, separated by commas'),
  scopes: collection(entriesOrNone(matching(/^[!-~]+$/)), 'must be names of scopes, separated by commas, or none'),
  roles: list(parseRoles, `must be group=role, separated by commas; roles are ${ROLES.join(', ')}`),

  dnsServer: single(parseDnsServer, 'must be a host with an optional port, such as 10.0.0.53:53'),
  zones: list(parseZones, 'must be zone names, such as vm.example.com,10.in-addr.arpa'),
  dnsOwner: single(matching(/^[\w.-]{1,63}$/), 'must be 1 to 63 letters, digits, dots, hyphens, or underscores'),

  nodeId: single(matching(/^[\w.-]{1,64}$/), 'must be 1 to 64 letters, digits, -, _ and .'),
  nodeUrl: single(parseUrl, 'must be a URL such as http://10.0.0.1:8080'),
  endpoints: list(entries(parseUrl), 'must be URLs such as http://127.0.0.1:2379, separated by commas'),
  etcdPrefix: single(parseEtcdPrefix, ETCD_PREFIX_RULE),
  postgres: single(parsePostgres, POSTGRES_RULE),
  schema: single(
    matching(/^(?!pg_)[a-z]\w{0,39}$/i),
    'must be a name of up to 40 letters, digits, and _ that starts with a letter',
  ),

  // features/checks/switches.ts validates the names of the rules.
  checks: collection(entriesOrNone(parseName), 'must be RULE=off or TENANT/RULE=on, separated by commas, or none'),
  schedules: { ...single(parseSchedules, SCHEDULES_RULE), unset: new Map() },
  metricsPort: single(parseMetricsPort, 'must be a port, an address with a port such as 10.0.0.5:9464, or off'),
  collectorUrl: single(parseUrl, 'must be a URL such as http://127.0.0.1:4318'),
  logLevel: single(oneOf(LOG_LEVELS), `must be ${LOG_LEVELS.join(', ')}`),
  logFormat: single(oneOf(['json', 'text']), 'must be json or text'),
} as const satisfies Readonly<Record<string, SettingParser>>;

function single<T>(parse: Parse<T>, rule: Rule): SettingParser<T> {
  return { kind: 'text', parse, rule };
}

function path<T>(completes: 'file' | 'folder', parse: Parse<T>, rule: Rule): SettingParser<T> {
  return { kind: 'text', parse, rule, completes };
}

function list<T>(parse: Parse<T>, rule: Rule): SettingParser<T> {
  return { kind: 'list', parse, rule };
}

/** A list that is empty unless it is set. */
function collection<T>(
  parse: Parse<readonly T[]>,
  rule: Rule,
): SettingParser<readonly T[]> & { readonly unset: readonly T[] } {
  return { kind: 'list', parse, rule, unset: [] };
}

function matching(pattern: RegExp): Parse<string> {
  return (text) => (pattern.test(text) ? text : undefined);
}

function oneOf<const T extends string>(names: readonly T[]): Parse<T> {
  return (text) => names.find((name) => name === text);
}

/** Parses a whole number from 0 to `max`. */
function upTo(max: number): Parse<number> {
  return (digits) => (/^\d{1,15}$/.test(digits) && Number(digits) <= max ? Number(digits) : undefined);
}

function entries<T>(parse: Parse<T>): Parse<readonly T[]> {
  return (text) => {
    const parsed = text.split(',').map((part) => parse(part.trim()));
    return parsed.every((entry) => entry !== undefined) ? parsed : undefined;
  };
}

function entriesOrNone<T>(parse: Parse<T>): Parse<readonly T[]> {
  return (text) => (text === 'none' ? [] : entries(parse)(text));
}

/** `172.16.0` means 172.16.0.0/24, as in the Rust ippool. */
function parseNetwork(text: string): Cidr | undefined {
  const cidr = parseCidr(/^\d+\.\d+\.\d+$/.test(text) ? `${text}.0/24` : text);
  if (!cidr) return undefined;
  const [largest, smallest] = PREFIX_LENGTHS[cidr.family];
  return cidr.prefixLength >= largest && cidr.prefixLength <= smallest - 2 ? cidr : undefined;
}

/** Explains why {@link parseNetwork} refuses a value. */
function networkRule(value: unknown): string {
  const network = typeof value === 'string' ? enclosingNetwork(value) : undefined;
  if (network && formatCidr(network) !== value) return `has host bits set: the network is ${formatCidr(network)}`;
  return 'must be three octets such as 172.16.0, or a CIDR from /8 to /30 such as 10.1.0.0/16, or from /8 to /126 such as fd00:1::/64';
}

function parseSubnetLength(text: string): number | undefined {
  const length = upTo(SUBNET_LENGTHS.longest)(text);
  return length !== undefined && length >= SUBNET_LENGTHS.shortest ? length : undefined;
}

function parseSpan(text: string): number | undefined {
  const seconds = parseDuration(text);
  return seconds !== undefined && seconds <= 365 * DAY_SECONDS ? seconds : undefined;
}

function parsePattern(text: string): RegExp | undefined {
  try {
    return text === '' ? undefined : new RegExp(text, 'u');
  } catch {
    return undefined;
  }
}

function parseTarget(text: string): string | undefined {
  return parseRange(text) ? text : parseHostName(text);
}

/** `*` is refused, because it would let every web page that a user visits call the service. */
function parseOrigin(text: string): string | undefined {
  return URL.parse(text)?.origin === text ? text : undefined;
}

function parseUrl(text: string): string | undefined {
  return /^https?:\/\//.test(text) && URL.canParse(text) ? text : undefined;
}

function parseRedis(text: string): string | undefined {
  return /^rediss?:\/\//.test(text) && URL.canParse(text) ? text : undefined;
}

function parseSecureUrl(text: string): string | undefined {
  const url = parseUrl(text);
  if (url === undefined) return undefined;
  const { protocol, hostname } = new URL(url);
  return protocol === 'https:' || /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(hostname) ? url : undefined;
}

function parsePublicUrl(text: string): string | undefined {
  const url = parseSecureUrl(text);
  if (url === undefined) return undefined;
  const { href, origin, pathname } = new URL(url);
  return href === `${origin}${pathname}` ? url : undefined;
}

function parseRoles(text: string): ReadonlyMap<string, Role> | undefined {
  const roles = new Map<string, Role>();
  for (const pair of text.split(',')) {
    const [, group, name = ''] = /^\s*(.+)=([^=]+?)\s*$/.exec(pair) ?? [];
    const role = parseRole(name);
    if (group === undefined || role === undefined) return undefined;
    roles.set(group, role);
  }
  return roles;
}

function parseSocketPath(text: string): string | undefined {
  return Buffer.byteLength(text) <= SOCKET_PATH_BYTES ? parsePath(text) : undefined;
}

function parseEtcdPrefix(text: string): string | undefined {
  return /^\/[\w./-]*$/.test(text) && !INSIDE_A_CLUSTER.test(text) ? text : undefined;
}

function parseDnsServer(text: string): { host: string; port: number } | undefined {
  if (parseAddress(text)) return { host: text, port: 53 };
  const [, bracketed, plain = '', digits = '53'] = /^(?:\[(.+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const isValid = bracketed === undefined ? isHostName(plain) : parseAddress(bracketed)?.family === 6;
  const port = Number(digits);
  return isValid && port >= 1 && port <= MAX_PORT ? { host: bracketed ?? plain, port } : undefined;
}

function parseZones(text: string): string[] | undefined {
  const zones = text === 'none' ? undefined : entries(dnsName)(text); // a zone is required
  return zones && [...new Set(zones)];
}

function parseMetricsPort(text: string): { host: string; port: number } | 'off' | undefined {
  if (text === 'off') return text;
  const [, named = '127.0.0.1', digits = ''] = /^(?:(.+):)?(\d+)$/.exec(text) ?? [];
  const host = parseHost(named.replace(/^\[(.*)\]$/, '$1'));
  const port = upTo(MAX_PORT)(digits);
  return host === undefined || port === undefined ? undefined : { host, port };
}

function readSecret(file: string): string | undefined {
  const text = readSettingsText(file, 'admin-token-file').trim();
  return /^[\w~+/=-]{32,256}$/.test(text) ? text : undefined;
}

/** server/http/requests/templates.ts validates the templates. @throws PoolError `usage` if the file cannot be read, or is not JSON */
function readTemplates(file: string): Readonly<Record<string, unknown>> | undefined {
  const value = readJson(readSettingsText(file, 'templates'), file);
  return isObject(value) ? value : undefined;
}

/** Whether only this machine can connect to a host. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|127\.[\d.]+|::1)$/i.test(host);
}
