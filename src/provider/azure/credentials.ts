// https://learn.microsoft.com/entra/identity-platform/v2-oauth2-client-creds-grant-flow
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { ProviderError } from '../error.ts';
import { parseJson } from '../json.ts';
import { type Explanation, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';
import type { AzureSettings } from './settings.ts';

const Origin = Type.Optional(Type.String({ pattern: '^https://[A-Za-z0-9.-]+(?::\\d{1,5})?/?$' }));
/** The addresses are in the secret, and in no setting, with which an admin could have the secret sent anywhere. */
const Principal = Type.Object({
  tenantId: Type.String({ pattern: '^[A-Za-z0-9][A-Za-z0-9.-]*$' }),
  clientId: Type.String(),
  clientSecret: Type.String(),
  activeDirectoryEndpointUrl: Origin,
  resourceManagerEndpointUrl: Origin,
});
const Token = Type.Object({ access_token: Type.String(), expires_in: Type.Number() });

/** A token is renewed this long before it expires. */
const MARGIN_MS = 5 * 60_000;

/** What a request to the Resource Manager needs. */
export interface Access {
  readonly clientId: string;
  /** Of the Resource Manager, without a slash at its end. The token is for nothing else. */
  readonly origin: string;
  readonly token: string;
  readonly ca: string | undefined;
}

/** The service principal of one provider, and its current token. */
export class Credentials {
  readonly #settings: AzureSettings;
  readonly #context: ProviderContext;
  #current: (Omit<Access, 'ca'> & { readonly secret: string; readonly until: number }) | undefined;

  constructor(settings: AzureSettings, context: ProviderContext) {
    this.#settings = settings;
    this.#context = context;
  }

  /** Requests a token unless it has one for the secret as that is now. @throws ProviderError; the reason of the signal */
  async access(signal: AbortSignal): Promise<Access> {
    const { credentials: name, ca: caName } = this.#settings;
    const secret = await this.#context.readSecret(name);
    const ca = caName === undefined ? undefined : await this.#context.readSecret(caName);
    const now = this.#context.now();
    if (this.#current?.secret === secret && now < this.#current.until) return { ...this.#current, ca };

    const principal = parseJson(secret);
    if (!Check(Principal, principal)) {
      const form = 'JSON with tenantId, clientId, and clientSecret, and any URL in it must begin with https://';
      throw new ProviderError('denied', `The secret ${name} must be ${form}`);
    }
    const { tenantId, clientId, clientSecret: client_secret } = principal;
    const authority = originOf(principal.activeDirectoryEndpointUrl ?? 'https://login.microsoftonline.com');
    const origin = originOf(principal.resourceManagerEndpointUrl ?? 'https://management.azure.com');
    const form = { grant_type: 'client_credentials', client_id: clientId, client_secret, scope: `${origin}/.default` };
    const request = { body: new URLSearchParams(form), ca, signal, explain };
    const { body } = await requestJson(`${authority}/${tenantId}/oauth2/v2.0/token`, request);
    const { access_token: token, expires_in } = withShape(Token, body, authority);
    this.#current = { clientId, origin, token, secret, until: now + expires_in * 1000 - MARGIN_MS };
    return { clientId, origin, token, ca };
  }

  /** For a token that has been refused. */
  forget(): void {
    this.#current = undefined;
  }
}

const originOf = (url: string) => url.replace(/\/$/, '').toLowerCase();

/** Only the number of the error is shown: its description may quote the request. */
function explain(status: number, body: unknown): Explanation {
  if (status === 429 || status >= 500) return {};
  const [code] = /^AADSTS\d+/.exec(String((body as { error_description?: unknown } | null)?.error_description)) ?? [];
  return { failure: 'denied', message: `could not get a token for the service principal (${code ?? 'no reason'})` };
}
