import type { Account, AccountRequest } from '../api/schemas/accounts.ts';
import type { Transport } from './transport.ts';

const PATH = '/api/v1/accounts';

/** Cloud accounts, projects, and hypervisor clusters, which networks name in `account`. */
export class AccountsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Account[]> {
    return this.#transport.json('GET', PATH);
  }

  get(key: string): Promise<Account> {
    return this.#transport.json('GET', `${PATH}/${encodeURIComponent(key)}`);
  }

  /** Adds an account, or replaces what is known about it. */
  set(request: AccountRequest): Promise<Account> {
    return this.#transport.json('POST', PATH, { body: request });
  }

  /** Networks keep its key. */
  async remove(key: string): Promise<void> {
    await this.#transport.json('DELETE', `${PATH}/${encodeURIComponent(key)}`);
  }
}
