import type { Account, AccountRequest } from '../api/schemas/accounts.ts';
import type { Transport } from './transport.ts';

/** Cloud accounts, projects, and hypervisor clusters, which networks name in `account`. */
export class AccountsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Account[]> {
    return this.#transport.json('GET /api/v1/accounts');
  }

  get(key: string): Promise<Account> {
    return this.#transport.json('GET /api/v1/accounts/{account}', { params: { account: key } });
  }

  /** Adds an account, or replaces what is known about it. */
  set(request: AccountRequest): Promise<Account> {
    return this.#transport.json('POST /api/v1/accounts', { body: request });
  }

  /** Networks keep its key. */
  async remove(key: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/accounts/{account}', { params: { account: key } });
  }
}
