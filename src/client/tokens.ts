import type { NewToken, Tenant, TenantRequest, Token, TokenRequest } from '../api/schemas/tokens.ts';
import type { Transport } from './transport.ts';

const PATH = '/api/v1/tokens';
const TENANTS = '/api/v1/tenants';

/** Tokens, by id or name, and the tenants that they belong to. A secret is in the response that creates it, and nowhere else. */
export class TokensClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Token[]> {
    return this.#transport.json('GET', PATH);
  }

  create(request: TokenRequest): Promise<NewToken> {
    return this.#transport.json('POST', PATH, { body: request });
  }

  /** @param graceSeconds for how long the old secret is still accepted */
  rotate(token: string, graceSeconds = 0): Promise<NewToken> {
    return this.#transport.json('POST', `${pathOf(token)}/rotate`, { body: { grace_seconds: graceSeconds } });
  }

  tenants(): Promise<Tenant[]> {
    return this.#transport.json('GET', TENANTS);
  }

  setTenant(request: TenantRequest): Promise<Tenant> {
    return this.#transport.json('POST', TENANTS, { body: request });
  }

  async removeTenant(name: string): Promise<void> {
    await this.#transport.json('DELETE', `${TENANTS}/${encodeURIComponent(name)}`);
  }

  async revoke(token: string): Promise<void> {
    await this.#transport.json('DELETE', pathOf(token));
  }
}

function pathOf(token: string): string {
  return `${PATH}/${encodeURIComponent(token)}`;
}
