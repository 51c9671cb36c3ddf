import type { NewToken, Tenant, TenantRequest, Token, TokenRequest } from '../api/schemas/tokens.ts';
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

  create(request: TokenRequest): Promise<NewToken> {
    return this.#transport.json('POST /api/v1/tokens', { body: request });
  }

  /** @param graceSeconds for how long the old secret is still accepted */
  rotate(token: string, graceSeconds = 0): Promise<NewToken> {
    return this.#transport.json('POST /api/v1/tokens/{token}/rotate', {
      params: { token },
      body: { grace_seconds: graceSeconds },
    });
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
