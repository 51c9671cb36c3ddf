// https://learn.microsoft.com/entra/identity-platform/v2-oauth2-client-creds-grant-flow
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { tryParseJson } from '../../../../base/try-parse-json.ts';
import { type Explanation, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';

export const RESOURCE_MANAGER = 'https://management.azure.com';
export const AzureOriginUrl = Type.String({ pattern: '^https://[A-Za-z0-9.-]+(?::\\d{1,5})?/?$' });
/**
 * The format of the secret that holds a service principal. The endpoint URLs are part of the secret: if they were settings, an admin could
 * send the client secret to any server.
 */
const Principal = Type.Object({
  tenantId: Type.String({ pattern: '^[A-Za-z0-9][A-Za-z0-9.-]*$' }),
  clientId: Type.String(),
  clientSecret: Type.String(),
  activeDirectoryEndpointUrl: Type.Optional(AzureOriginUrl),
  resourceManagerEndpointUrl: Type.Optional(AzureOriginUrl),
});
const Token = Type.Object({ access_token: Type.String(), expires_in: Type.Number() });

/** A token is renewed this long before it expires. */
const MARGIN_MS = 5 * MINUTE_MS;

/** The token and connection settings for a request to the Azure Resource Manager. */
export interface Access {
  /** A description, for operators, of the identity that ippool has in Azure. */
  readonly who: string;
  /** The origin of the Resource Manager, without a trailing slash. The token must not be sent anywhere else. */
  readonly origin: string;
  readonly token: string;
  readonly ca: string | undefined;
}

/** A source of tokens. */
export interface AzureCredentials {
  /** @throws ProviderError, or the signal's reason if it is aborted */
  access(signal: AbortSignal): Promise<Access>;
  /** Discards the cached token after Azure has rejected it. */
  forget(): void;
}

/** The service principal of one provider, and its current token. */
export class ServicePrincipal implements AzureCredentials {
  readonly #name: string;
  readonly #caName: string | undefined;
  readonly #context: ProviderContext;
  #current: (Omit<Access, 'ca'> & { readonly secret: string; readonly until: number }) | undefined;

  /** `name` and `caName` are the names of secrets. */
  constructor(name: string, caName: string | undefined, context: ProviderContext) {
    this.#name = name;
    this.#caName = caName;
    this.#context = context;
  }

  /**
   * Returns the cached token, or requests a new one if it is about to expire or the secret has changed.
   *
   * @throws ProviderError, or the reason of the signal
   */
  async access(signal: AbortSignal): Promise<Access> {
    const name = this.#name;
    const caName = this.#caName;
    const secret = await this.#context.readSecret(name);
    const ca = caName === undefined ? undefined : await this.#context.readSecret(caName);
    const now = this.#context.now();
    if (this.#current?.secret === secret && now < this.#current.until) return { ...this.#current, ca };

    const principal = tryParseJson(secret);
    if (!Check(Principal, principal)) {
      const form = 'JSON with tenantId, clientId, and clientSecret, and any URL in it must begin with https://';
      throw new ProviderError('denied', `The secret ${name} must be ${form}`);
    }
    const { tenantId, clientId, clientSecret: client_secret } = principal;
    const authority = originOf(principal.activeDirectoryEndpointUrl ?? 'https://login.microsoftonline.com');
    const origin = originOf(principal.resourceManagerEndpointUrl ?? RESOURCE_MANAGER);
    const form = { grant_type: 'client_credentials', client_id: clientId, client_secret, scope: `${origin}/.default` };
    const request = { body: new URLSearchParams(form), ca, environment: this.#context.environment, signal, explain };
    const { body } = await requestJson(`${authority}/${tenantId}/oauth2/v2.0/token`, request);
    const { access_token: token, expires_in } = withShape(Token, body, authority);
    const who = `service principal ${clientId}`;
    this.#current = { who, origin, token, secret, until: now + expires_in * 1000 - MARGIN_MS };
    return { who, origin, token, ca };
  }

  forget(): void {
    this.#current = undefined;
  }
}

export const originOf = (url: string): string => url.replace(/\/$/, '').toLowerCase();

/** Only the number of the error is shown: its description may quote the request. */
function explain(status: number, body: unknown): Explanation {
  if (status === 429 || status >= 500) return {};
  const [code] = /^AADSTS\d+/.exec(String((body as { error_description?: unknown } | null)?.error_description)) ?? [];
  return { failure: 'denied', message: `could not get a token for the service principal (${code ?? 'no reason'})` };
}
