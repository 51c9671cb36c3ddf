import type { TSchema } from 'typebox';
import { formatAddress } from '../../base/net/address.ts';
import { isVrfName, VRF_RULE } from '../../base/net/vrf.ts';
import { readSearch, type SearchTerms } from '../../base/net/search-text.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { addressField, cidrField, rangeField, invalid, macField, timeField, vmIdField } from '../validation/fields.ts';
import { identifierFault } from '../validation/identifier-fault.ts';
import { isDay } from '../values/time.ts';
import { Vrf } from '../schemas/networks.ts';
import { VmId } from '../schema.ts';

// The parameters of operations. These definitions both parse requests and describe the parameters in the OpenAPI document.

/** The type of a parameter: how its text is described and parsed. */
export interface ParameterType<Value> {
  /** Describes the text in the OpenAPI document. */
  readonly schema: TSchema | object;
  /** @throws PoolError `invalid_request` that names the parameter and the rule */
  readonly parse: (name: string, text: string) => Value;
  /** Set if values may contain `+` but rarely a space. A query string decodes `+` as a space, so an unescaped `+` is then refused. */
  readonly hasPlus?: boolean;
}

export interface Parameter<
  Name extends string = string,
  Place extends 'path' | 'query' | 'header' = 'path' | 'query' | 'header',
  Value = unknown,
> {
  readonly name: Name;
  readonly in: Place;
  readonly description: string;
  readonly type: ParameterType<Value>;
}

export const TEXT: ParameterType<string> = { schema: { type: 'string' }, parse: (_, text) => text };
/** A name to filter by. An empty value is refused, because it usually comes from an unset shell variable, and would match too much. */
export const NAME: ParameterType<string> = {
  schema: { type: 'string', minLength: 1 },
  parse(name, text) {
    if (text === '') throw invalid(name, 'it is empty; omit it, or set the variable that it comes from');
    return text;
  },
};
/** A part of a text to search for. A single character would match almost everything. */
export const SEARCH_TEXT: ParameterType<string> = {
  schema: { type: 'string', minLength: 2, maxLength: 128 },
  parse(name, text) {
    const trimmed = text.trim();
    if (trimmed.length >= 2 && trimmed.length <= 128) return trimmed;
    throw invalid(name, 'it must have 2 to 128 characters');
  },
};
/** The text of a search box. */
export const SEARCH_TERMS: ParameterType<SearchTerms> = {
  schema: { type: 'string', minLength: 1, maxLength: 128 },
  parse(name, text) {
    if (text.trim() !== '' && text.length <= 128) return readSearch(text);
    throw invalid(name, 'it must have 1 to 128 characters');
  },
};
/** An ID, or a part of an ID, to filter by. */
export const ID_TEXT: ParameterType<string> = { ...NAME, hasPlus: true };
export const VM_ID_PARAMETER: ParameterType<string> = { schema: VmId, parse: vmIdField };
/** Milliseconds since 1970. */
export const TIME: ParameterType<number> = { schema: { type: 'string', format: 'date-time' }, parse: timeField };
/** A moment, or a whole day in UTC: its first and last millisecond since 1970. */
export const TIME_OR_DAY: ParameterType<{ readonly first: number; readonly last: number }> = {
  schema: TEXT.schema,
  parse(name, text) {
    const first = timeField(name, text);
    return { first, last: isDay(text) ? first + DAY_MS - 1 : first };
  },
};
export const CIDR = { schema: TEXT.schema, parse: cidrField } as const;
/** An address, a range, or a CIDR. */
export const RANGE = { schema: TEXT.schema, parse: rangeField } as const;
/** Addresses separated by commas, each in its canonical form. */
export const ADDRESSES: ParameterType<string[]> = {
  schema: TEXT.schema,
  parse(name, text) {
    const addresses = text.split(',').map((each) => addressField(name, each));
    return [...new Set(addresses.map(({ family, value }) => formatAddress(family, value)))];
  },
};
export const MAC: ParameterType<string> = { schema: TEXT.schema, parse: macField };

export const VRF: ParameterType<string> = {
  schema: Vrf,
  parse(name, text) {
    if (isVrfName(text)) return text;
    throw invalid(name, `${identifierFault(text, isVrfName)}; it must be ${VRF_RULE}`);
  },
};

/** A flag without a value, `?force`, is true. */
export const FLAG: ParameterType<boolean> = {
  schema: { type: 'boolean' },
  parse(name, text) {
    if (text === 'false' || text === '0') return false;
    if (text === '' || text === 'true' || text === '1') return true;
    throw invalid(name, 'it must be true or false');
  },
};

/** A whole number of at most nine digits. */
export function integer(minimum: number, maximum: number): ParameterType<number> {
  return {
    schema: { type: 'integer', minimum, maximum },
    parse(name, text) {
      const value = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
      if (value >= minimum && value <= maximum) return value;
      throw invalid(name, `it must be a whole number from ${minimum} to ${maximum}`);
    },
  };
}

/** IDs separated by commas. */
export function idList(maximum: number): ParameterType<string[]> {
  return {
    schema: TEXT.schema,
    parse(name, text) {
      const ids = text.split(',');
      if (ids.length <= maximum && !ids.includes('')) return ids;
      throw invalid(name, `it must be 1 to ${maximum} IDs, separated by commas`);
    },
  };
}

export function oneOf<const Value extends string>(...values: readonly Value[]): ParameterType<Value> {
  return {
    schema: { enum: values },
    parse(name, text) {
      const value = values.find((known) => known === text);
      if (value !== undefined) return value;
      throw invalid(name, `it must be one of ${values.join(', ')}`);
    },
  };
}

/** Some of the values, separated by commas. */
export function someOf<const Value extends string>(values: readonly Value[]): ParameterType<Value[]> {
  const one = oneOf(...values);
  return { schema: TEXT.schema, parse: (name, text) => text.split(',').map((part) => one.parse(name, part)) };
}

export function path<Name extends string, Value>(
  name: Name,
  description: string,
  type: ParameterType<Value>,
): Parameter<Name, 'path', Value> {
  return { name, in: 'path', description, type };
}

export function query<Name extends string, Value>(
  name: Name,
  description: string,
  type: ParameterType<Value>,
): Parameter<Name, 'query', Value> {
  return { name, in: 'query', description, type };
}

/** Declares a header, mainly for the OpenAPI document. Its value is not parsed here: middleware and handlers read headers themselves. */
export function header<Name extends string>(name: Name, description: string): Parameter<Name, 'header', string> {
  return { name, in: 'header', description, type: TEXT };
}
