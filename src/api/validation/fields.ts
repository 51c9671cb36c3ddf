import { parseTime } from '../values/time.ts';
import { type Address, parseAddress } from '../../base/net/address.ts';
import { type Cidr, enclosingNetwork, formatCidr, parseCidr } from '../../base/net/cidr.ts';
import { parseMac } from '../../base/net/mac.ts';
import { parseRange, type Range, RANGE_RULE } from '../../base/net/range.ts';
import { invalid, PoolError } from '../../base/errors.ts';
import { identifierFault } from './identifier-fault.ts';
import { VM_ID_RULE, VmId } from '../schema.ts';
import { checker } from './validate.ts';

// Parsers of text whose rules a schema cannot express. Their errors name the field and the remedy.

const checkVmId = checker(VmId);

export { invalid };

/** Creates the error for a field that a request lacks. */
export function missing(field: string, remedy: string): PoolError {
  return new PoolError('invalid_request', `${field} is missing: ${remedy}`, { field });
}

/** @throws PoolError `invalid_request` that suggests the enclosing network when host bits are set */
export function cidrField(field: string, text: string): Cidr {
  const cidr = parseCidr(text);
  if (cidr) return cidr;
  const enclosing = enclosingNetwork(text);
  if (enclosing) throw invalid(field, `it has host bits set: the network is ${formatCidr(enclosing)}`);
  throw invalid(field, 'it must be a network such as 10.1.0.0/16 or fd00:1::/64');
}

export function addressField(field: string, text: string): Address {
  const address = parseAddress(text);
  if (address) return address;
  throw invalid(field, 'it must be an address such as 10.1.0.1 or fd00:1::1');
}

export function rangeField(field: string, text: string): Range {
  const range = parseRange(text);
  if (range) return range;
  throw invalid(field, `it must be ${RANGE_RULE}`);
}

export function rangesField(field: string, texts: readonly string[]): Range[] {
  return texts.map((text) => rangeField(field, text));
}

export function isVmId(text: string): boolean {
  return 'value' in checkVmId(text);
}

export function vmIdField(field: string, text: string): string {
  if (isVmId(text)) return text;
  throw invalid(field, `${identifierFault(text, isVmId)}; it must be ${VM_ID_RULE}`);
}

/** Returns the MAC address in lower case with colons. */
export function macField(field: string, text: string): string {
  const mac = parseMac(text);
  if (mac !== undefined) return mac;
  throw invalid(field, 'it must be a unicast MAC address such as 52:54:00:12:34:56');
}

/** Parses a time with an offset, or a date, to milliseconds since 1970; see {@link parseTime}. */
export function timeField(field: string, text: string): number {
  const at = parseTime(text);
  if (typeof at === 'number') return at;
  throw invalid(field, at.message);
}
