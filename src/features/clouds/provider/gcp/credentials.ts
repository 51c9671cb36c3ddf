import type * as Library from 'google-auth-library';
import { ProviderError } from '../../../../base/provider-error.ts';
import { tryParseJson } from '../../../../base/try-parse-json.ts';
import { loadOptional } from '../optional-package.ts';
import type { ProviderContext } from '../provider.ts';
import type { GcpSettings } from './settings.ts';

/** The OAuth scopes, which limit a token regardless of its account's roles. A write token is requested only to send a change. */
export const SCOPES = {
  read: ['https://www.googleapis.com/auth/compute.readonly', 'https://www.googleapis.com/auth/pubsub'],
  write: ['https://www.googleapis.com/auth/compute'],
} as const;

const load = () => loadOptional('google-auth-library', 'google-auth-library@11') as typeof Library;

/** What the library throws when a request for a token fails. */
interface TokenError {
  readonly code?: unknown;
  readonly response?: { readonly status?: number };
}

/** The credentials of one provider for some scopes. The library keeps and renews their token. */
export class GcpCredentials {
  readonly #settings: GcpSettings;
  readonly #context: ProviderContext;
  readonly #scopes: readonly string[];
  #current: { readonly secret: string | undefined; readonly auth: Library.GoogleAuth } | undefined;

  constructor(settings: GcpSettings, context: ProviderContext, scopes: readonly string[]) {
    this.#settings = settings;
    this.#context = context;
    this.#scopes = scopes;
  }

  /** The headers that authorize a request: its token, and the project whose quota it uses. */
  async headers(): Promise<Record<string, string>> {
    const client = await this.#client();
    return Object.fromEntries(await client.getRequestHeaders().catch(refuse));
  }

  /** Returns the email address of the service account, if the credentials include it. */
  async describe(): Promise<string> {
    const client = await this.#client();
    if (client instanceof load().JWT && client.email) return client.email;

    const { client_email } = await (await this.#auth()).getCredentials().catch(refuse);
    return client_email ?? 'Application Default Credentials';
  }

  async #client(): Promise<Library.AuthClient> {
    return (await this.#auth()).getClient().catch(() => {
      // Discard this instance, because the library would otherwise never look for the metadata server again.
      this.#current = undefined;
      const remedy =
        'give the machine a service account, set GOOGLE_APPLICATION_CREDENTIALS, or name a secret in settings.credentials';
      throw new ProviderError('denied', `No Google Cloud credentials found: ${remedy}`);
    });
  }

  async #auth(): Promise<Library.GoogleAuth> {
    const { GoogleAuth, JWT } = load();
    const { credentials: name, projects } = this.#settings;
    const secret = name === undefined ? undefined : await this.#context.readSecret(name);
    if (this.#current && this.#current.secret === secret) return this.#current.auth;
    // Always pass a project, because the library would otherwise run gcloud to find one.
    const options = { scopes: [...this.#scopes], projectId: projects[0] ?? '' };
    if (secret === undefined) {
      this.#current = { secret, auth: new GoogleAuth(options) };
    } else {
      // Accept only a service account key. Other kinds of credentials can name URLs, files, and commands, which the library would use.
      const { client_email: email, private_key: key, private_key_id: keyId } = keyIn(secret, name ?? '');
      const authClient = new JWT({ email, key, keyId, scopes: options.scopes });
      // The client signs its own tokens, so it need not request one. https://google.aip.dev/auth/4111
      authClient.useJWTAccessWithScope = true;
      this.#current = { secret, auth: new GoogleAuth({ ...options, authClient }) };
    }
    return this.#current.auth;
  }
}

function keyIn(secret: string, name: string): Record<'client_email' | 'private_key' | 'private_key_id', string> {
  const { client_email, private_key, private_key_id } = (tryParseJson(secret) ?? {}) as Readonly<
    Record<string, unknown>
  >;
  if (typeof client_email === 'string' && typeof private_key === 'string' && typeof private_key_id === 'string') {
    return { client_email, private_key, private_key_id };
  }
  throw new ProviderError('denied', `The secret ${name} must be the key of a service account, as JSON`);
}

/** The message of the library is left out: it may quote the request for a token. */
function refuse(error: unknown): never {
  const { code, response: { status } = {} } = error as TokenError;
  const isUnreachable = typeof code === 'string' && /^E[A-Z_]+$/.test(code) && !code.startsWith('ERR_');
  if (isUnreachable || (status !== undefined && (status >= 500 || status === 429))) {
    throw new ProviderError('transient', `Could not get a token from Google at the moment (${status ?? String(code)})`);
  }
  throw new ProviderError(
    'denied',
    'Could not get a token with these credentials: check that they are complete and not revoked',
  );
}
