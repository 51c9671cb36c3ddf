import type { Static, TSchema } from 'typebox';
import { Check } from 'typebox/schema';
import { ProviderError } from '../../../base/provider-error.ts';

/**
 * Checks a response against a schema, and returns it. Without this check, a response from something else, such as a proxy, could be
 * mistaken for an empty list.
 *
 * @param source the name of the server, for the error message
 * @throws ProviderError `denied`, which does not quote the response
 */
export function withShape<Schema extends TSchema>(schema: Schema, response: unknown, source: string): Static<Schema> {
  if (Check(schema as TSchema, response)) return response as Static<Schema>;
  throw new ProviderError(
    'denied',
    `The response from ${source} has an unexpected format: check its address and version`,
  );
}
