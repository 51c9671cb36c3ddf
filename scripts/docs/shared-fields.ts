import type { Endpoint } from '../../src/api/endpoints.ts';
import { AREAS, endpointsOf } from './api-areas.ts';
import { fieldNames, type Schema } from './schema.ts';

/** A section repeats fewer fields than this, because following a link would cost the reader more. */
const MIN_SHARED_FIELDS = 8;

interface ResponseFields {
  readonly endpoint: Endpoint;
  readonly names: readonly string[];
}

const includesAll = (names: readonly string[], part: readonly string[]) => part.every((name) => names.includes(name));

/**
 * The responses whose fields the reference spells out, shortest first. None has all the fields of another, so a link never leads to a
 * further link. A call whose responses differ is left out, because a link could not say which one it means.
 */
const SPELLED_OUT = AREAS.flatMap(endpointsOf)
  .flatMap((endpoint): ResponseFields[] => {
    const [names = [], ...others] = Object.values<Schema | null>(endpoint.operation.responses).map((schema) =>
      fieldNames(schema ?? {}),
    );
    const isUniform = others.every((other) => other.join() === names.join());
    return isUniform && names.length >= MIN_SHARED_FIELDS ? [{ endpoint, names }] : [];
  })
  .toSorted((a, b) => a.names.length - b.names.length)
  .filter(({ names }, index, all) => all.findIndex((other) => includesAll(names, other.names)) === index);

/** Returns the longest response of another call whose fields are all among `names`. */
export function sharedFieldsOf(endpoint: Endpoint, names: readonly string[]): ResponseFields | undefined {
  return SPELLED_OUT.findLast((other) => other.endpoint.id !== endpoint.id && includesAll(names, other.names));
}
