import type { Account, AccountRequest } from '../api/schemas/accounts.ts';
import type { Merging, Transport } from './transport.ts';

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

  /** Creates an account, or replaces all of its fields. */
  set(request: AccountRequest, options?: Merging): Promise<Account> {
    return this.#transport.json('POST /api/v1/accounts', { query: { ...options }, body: request });
  }

  /** Removes an account. Networks that refer to it keep its key. */
  async remove(key: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/accounts/{account}', { params: { account: key } });
  }
}
