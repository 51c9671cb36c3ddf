import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import type { Flag } from '../parse/flag.ts';
import type { Input } from '../parse/input.ts';

/** Creates a `--provider` flag whose value must be an existing provider. The command fails for any other name. */
export function providerFlag(help: string): Flag {
  return { name: 'provider', kind: 'text', namesProvider: 'existing', help };
}

/**
 * Creates the `--provider` flag of a rule or a policy. The provider need not exist yet, because rules and policies are often set first so
 * that they apply to the first sync.
 */
export function futureProviderFlag(help: string): Flag {
  return { ...providerFlag(help), namesProvider: 'future' };
}

/**
 * Checks that the providers named in flags exist. A misspelled name would match nothing, which looks like a clean result.
 *
 * @throws ApiError `provider_not_found`
 */
export async function checkProviders(
  client: Client,
  flags: readonly Flag[],
  input: Input,
  warn: (text: string) => void,
): Promise<void> {
  for (const flag of flags) {
    const name = flag.namesProvider && input.text(flag.name);
    if (name === undefined) continue;
    try {
      await client.providers.get(name);
    } catch (error) {
      const code = error instanceof ApiError ? error.code : undefined;
      // A limited token may use the flag, but may not learn which providers exist.
      if (code === 'forbidden') continue;
      if (code !== 'provider_not_found' || flag.namesProvider === 'existing') throw error;
      warn(`Provider ${name} does not exist, so this has no effect until you add it. See ippool provider list`);
    }
  }
}
