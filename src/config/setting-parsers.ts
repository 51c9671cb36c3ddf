import { readFileSync } from 'node:fs';
import { isObject, readJson } from '../input/json.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
import { readSettingsText } from './input-file.ts';
import { DURATION_RULE, parseDuration } from './duration.ts';
import { type Cidr, enclosingNetwork, formatCidr, parseCidr } from '../net/cidr.ts';
import { parseRange, type Range } from '../net/range.ts';
import { SUBNET_LENGTHS } from '../net/subnets.ts';
import { PREFIX_LENGTHS } from '../pool/decide/network-validation.ts';
import { STRATEGY_NAMES, type StrategyName } from '../pool/space/strategy.ts';

// Parsers of settings. Each returns undefined (or NaN, for a number) for a text that it refuses.

/** `172.16.0` means 172.16.0.0/24, as in the Rust ippool. */
export function parseNetworkSetting(text: string): Cidr | undefined {
  const cidr = parseCidr(/^\d+\.\d+\.\d+$/.test(text) ? `${text}.0/24` : text);
  if (!cidr) return undefined;
  const [largest, smallest] = PREFIX_LENGTHS[cidr.family];
  return cidr.prefixLength >= largest && cidr.prefixLength <= smallest - 2 ? cidr : undefined;
}

/** Explains why {@link parseNetworkSetting} refuses a value. */
export function networkRule(value: unknown): string {
  const network = typeof value === 'string' ? enclosingNetwork(value) : undefined;
  if (network && formatCidr(network) !== value) return `has host bits set: the network is ${formatCidr(network)}`;
  return 'must be three octets such as 172.16.0, or a CIDR from /8 to /30 such as 10.1.0.0/16, or from /8 to /126 such as fd00:1::/64';
}

/**
 * Parses the excluded ranges; `none` clears the list. An empty text is invalid, because `--exclude "$LIST"` passes one when the variable is
 * not set.
 */
export function parseExclusions(text: string): Range[] | undefined {
  if (text === 'none') return [];
  const ranges = text.split(',').map((part) => parseRange(part.trim()));
  return ranges.every((range) => range !== undefined) ? ranges : undefined;
}

export type DefaultGateway = 'first' | 'last' | 'none';

export function parseDefaultGateway(text: string): DefaultGateway | undefined {
  return text === 'first' || text === 'last' || text === 'none' ? text : undefined;
}

export function parseSubnetLength(text: string): number | undefined {
  const length = wholeNumber(text, SUBNET_LENGTHS.longest);
  return length >= SUBNET_LENGTHS.shortest ? length : undefined;
}

export function parseStrategy(text: string): StrategyName | undefined {
  return STRATEGY_NAMES.find((name) => name === text);
}

/** The maximum of --cooldown, --sticky, and --deleted-retention, in seconds. */
const YEAR = 365 * DAY_SECONDS;

export const SPAN_RULE = `${DURATION_RULE}; at most 365d`;

export function parseSpan(text: string): number | undefined {
  const seconds = parseDuration(text);
  return seconds !== undefined && seconds <= YEAR ? seconds : undefined;
}

export function parseHost(text: string): string | undefined {
  return /^[\w.:%-]+$/.test(text) ? text : undefined;
}

export function parseHosts(text: string): string[] | undefined {
  if (text === 'none') return [];
  const hosts = text.split(',').map((host) => host.trim());
  return hosts.every((host) => /^[\w.-]+$/.test(host)) ? hosts : undefined;
}

export function parseListSetting(text: string): string[] | undefined {
  if (text === 'none') return [];
  const parts = text.split(',').map((part) => part.trim());
  return parts.every((part) => part !== '') ? parts : undefined;
}

export function parsePattern(text: string): RegExp | undefined {
  try {
    return text === '' ? undefined : new RegExp(text, 'u');
  } catch {
    return undefined;
  }
}

export const TARGETS_RULE = 'must be host names, addresses, ranges, and CIDRs, separated by commas, or none';

export function parseTargets(text: string): string[] | undefined {
  if (text === 'none') return [];
  const targets = text.split(',').map((target) => target.trim());
  return targets.every((target) => /^[\w.-]+$/.test(target) || parseRange(target)) ? targets : undefined;
}

export const ORIGINS_RULE = 'must be origins such as https://console.example.com, separated by commas, or none';

/** `*` is refused, because it would let every web page that a user visits call the service. */
export function parseOrigins(text: string): string[] | undefined {
  if (text === 'none') return [];
  const origins = text.split(',').map((origin) => origin.trim());
  return origins.every((origin) => URL.canParse(origin) && new URL(origin).origin === origin) ? origins : undefined;
}

export function parseEndpoints(text: string): string[] | undefined {
  const urls = text.split(',').map((part) => parseUrl(part.trim()));
  return urls.every((url) => url !== undefined) ? urls : undefined;
}

export function parseUrl(text: string): string | undefined {
  return /^https?:\/\//.test(text) && URL.canParse(text) ? text : undefined;
}

export function parsePath(text: string): string | undefined {
  return text === '' || text.includes('\0') ? undefined : text;
}

/** The maximum length of a path in the kernel's sockaddr_un, in bytes, without the terminating NUL. */
const SOCKET_PATH_BYTES = 107;

export const SOCKET_RULE = `must be a path of at most ${SOCKET_PATH_BYTES} bytes`;

export function parseSocketPath(text: string): string | undefined {
  const path = parsePath(text);
  return path !== undefined && Buffer.byteLength(path) <= SOCKET_PATH_BYTES ? path : undefined;
}

export function parseNodeId(text: string): string | undefined {
  return /^[\w.-]{1,64}$/.test(text) ? text : undefined;
}

/**
 * The names of our keys below an etcd prefix; see store/replicated/names.ts. A prefix with such a segment could lie inside another
 * cluster's prefix, and that cluster would mistake the keys for its own.
 */
const KEYS = ['archive', 'filter', 'index', 'join', 'log', 'node', 'snapshot', 'state'] as const;
const INSIDE_A_CLUSTER = new RegExp(`/(${KEYS.join('|')})(/|$)`);

export const ETCD_PREFIX_RULE = `must be a path such as /ippool/v1/, without a segment named ${KEYS.join(', ').replace(/, (\w+)$/, ' or $1')}`;

export function parseEtcdPrefix(text: string): string | undefined {
  return /^\/[\w./-]*$/.test(text) && !INSIDE_A_CLUSTER.test(text) ? text : undefined;
}

/** A whole number from 0 to `max`; otherwise NaN. */
export function wholeNumber(digits: string, max: number): number {
  return /^\d{1,15}$/.test(digits) && Number(digits) <= max ? Number(digits) : Number.NaN;
}

/** Whether only this machine can connect to a host. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|127\.[\d.]+|::1)$/i.test(host);
}

/** @throws PoolError `usage` if the file cannot be read, or is not JSON */
export function readObject(file: string): Readonly<Record<string, unknown>> | undefined {
  const value = readJson(readSettingsText(file, 'templates'), file);
  return isObject(value) ? value : undefined;
}

export function readPem(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}
