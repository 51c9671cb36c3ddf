import type { NewToken, Tenant, TenantRequest, Token, TokenRequest } from '../api/schemas/tokens.ts';
import { ApiError, isRefusal, Unreachable } from './errors.ts';
import type { Transport } from './transport.ts';

/** Tokens, selected by ID or name, and their tenants. A secret is returned only once, by the call that creates it. */
export class TokensClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Token[]> {
    return this.#transport.json('GET /api/v1/tokens');
  }

  /** With your own `secret`, it is safe to repeat. */
  create(request: TokenRequest): Promise<NewToken> {
    return withOwnSecret(this.#transport, request.secret ?? undefined, (call) =>
      this.#transport.json('POST /api/v1/tokens', { ...call, body: request }),
    );
  }

  /**
   * @param graceSeconds for how long the old secret is still accepted
   * @param secret the new secret, if you have generated it; the call is then safe to repeat
   */
  rotate(token: string, graceSeconds = 0, secret?: string): Promise<NewToken> {
    return withOwnSecret(this.#transport, secret, (call) =>
      this.#transport.json('POST /api/v1/tokens/{token}/rotate', {
        ...call,
        params: { token },
        body: { grace_seconds: graceSeconds, secret },
      }),
    );
  }

  /** Returns the name of the token that has this secret. Only the console's route tells that. @internal */
  async nameOf(secret: string): Promise<string | undefined> {
    const session = await this.#transport.follow('GET', '/login/session', undefined, {
      Authorization: `Bearer ${secret}`,
    });
    return (session as { readonly actor: string | null }).actor ?? undefined;
  }

  tenants(): Promise<Tenant[]> {
    return this.#transport.json('GET /api/v1/tenants');
  }

  setTenant(request: TenantRequest): Promise<Tenant> {
    return this.#transport.json('POST /api/v1/tenants', { body: request });
  }

  async removeTenant(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/tenants/{tenant}', { params: { tenant: name } });
  }

  async revoke(token: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/tokens/{token}', { params: { token } });
  }
}

interface SecretCall {
  readonly isRepeatable: boolean;
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Sends a request that sets a secret. An earlier attempt may have replaced the caller's own secret, or created the first token. The caller
 * is then refused, and only the new secret can get the result.
 */
async function withOwnSecret(
  transport: Transport,
  secret: string | undefined,
  send: (call: SecretCall) => Promise<NewToken>,
): Promise<NewToken> {
  if (secret === undefined) return send({ isRepeatable: false });
  try {
    return await send({ isRepeatable: true });
  } catch (error) {
    if (!isUnauthorized(error)) throw error;
    return send({ isRepeatable: true, headers: { Authorization: `Bearer ${secret}` } }).catch((second: unknown) => {
      if (isRefusal(second) || isUnauthorized(second)) throw error;
      throw new Unreachable(transport.server, second instanceof Unreachable ? second.cause : second, true);
    });
  }
}

function isUnauthorized(error: unknown): boolean {
  return error instanceof ApiError && error.status === 401;
}
