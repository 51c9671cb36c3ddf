import type { Static, TSchema } from 'typebox';
import { Check } from 'typebox/schema';
import { ProviderError } from './error.ts';

/**
 * Returns a response if it has the members that a provider reads. Otherwise, the response of something else, such as a proxy,
 * could pass for an empty list.
 *
 * @param source who has responded, for the error
 * @throws ProviderError `denied`, which shows nothing of the response
 */
export function withShape<Schema extends TSchema>(schema: Schema, response: unknown, source: string): Static<Schema> {
  if (Check(schema as TSchema, response)) return response as Static<Schema>;
  throw new ProviderError(
    'denied',
    `The response from ${source} has an unexpected format: check its address and version`,
  );
}
