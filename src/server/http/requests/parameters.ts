import type { Parameter } from '../../../api/operations/parameter.ts';
import { PoolError } from '../../../base/errors.ts';

/** Parsed values by parameter name. Parameters that the request omits have no entry. */
type Values = Readonly<Record<string, unknown>>;

const NONE: Values = Object.freeze({});

/** Makes a parser of the decoded path parameters of an endpoint. It throws PoolError `invalid_request`. */
export function pathParser(parameters: readonly Parameter[]): (texts: Readonly<Record<string, string>>) => Values {
  const declared = parameters.filter(({ in: place }) => place === 'path');
  if (declared.length === 0) return () => NONE;
  return (texts) => Object.fromEntries(declared.map(({ name, type }) => [name, type.parse(name, texts[name] ?? '')]));
}

/**
 * Makes a parser of the query strings of an endpoint. It throws PoolError `invalid_request` for a parameter that is
 * malformed or appears more than once.
 *
 * @param refuseUnknown throws unless an unknown parameter may be ignored
 */
export function queryParser(
  parameters: readonly Parameter[],
  refuseUnknown: (name: string, values: Values) => void,
): (querystring: string) => Values {
  const declared = new Map(parameters.filter(({ in: place }) => place === 'query').map((one) => [one.name, one]));
  return (querystring) => {
    if (querystring === '') return NONE;
    const values: Record<string, unknown> = {};
    const unknown: string[] = [];
    for (const [name, text] of new URLSearchParams(querystring)) {
      const parameter = declared.get(name);
      if (!parameter) {
        unknown.push(name);
        continue;
      }
      if (name in values) throw new PoolError('invalid_request', `${name} appears more than once`, { field: name });
      if (parameter.type.hasPlus && text.includes(' ')) refusePlus(name, querystring);
      values[name] = parameter.type.parse(name, text);
    }
    for (const name of unknown) refuseUnknown(name, values);
    return values;
  };
}

/** Refuses a value with an unescaped `+`, which is decoded as a space and so would match nothing. */
function refusePlus(name: string, querystring: string): void {
  if (!querystring.split('&').some((part) => part.startsWith(`${name}=`) && part.includes('+'))) return;
  const text = `${name} is invalid: a + in a URL is a blank; write %2B for a +, or %20 for a blank`;
  throw new PoolError('invalid_request', text, { field: name });
}
