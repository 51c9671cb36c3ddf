import assert from 'node:assert/strict';
import { LIMIT_MS } from '../support/limit.ts';
import { eventually } from '../support/until.ts';
import { Http, type HttpResponse } from './cluster/http.ts';

/** How long a hook waits for each attempt of a release. */
const TIMEOUT_MS = 600;

/**
 * Callers that behave like the hooks of a hypervisor. Each VM makes one call after the other: it stops, times out, retries, and starts
 * again under the same ID.
 */
export class HookCallers {
  readonly #network: string;
  readonly #impatient = new Http(TIMEOUT_MS);
  readonly #patient = new Http(LIMIT_MS);
  /** The address of each VM whose last call was a start that was acknowledged. */
  readonly #running = new Map<string, string>();
  /** One VM for each form of a release. */
  readonly #releasePaths: Readonly<Record<string, (ip: string) => string>>;
  /** The number of attempts that got no response. */
  timeouts = 0;

  constructor(network = 'default') {
    this.#network = network;
    this.#releasePaths = {
      plain: () => `ip/release/plain${network === 'default' ? '' : `?network=${network}`}`,
      generic: (ip) => `ip/release/generic?network=*&host=hv1&ip=${ip}`,
      whole: () => 'vms/whole',
    };
  }

  /** Starts all VMs. Each retries until it has an address. */
  async start(url: string): Promise<void> {
    const starts = Object.keys(this.#releasePaths).map(async (vm) => {
      this.#running.set(vm, await this.#allocate(url, vm));
    });
    await Promise.all(starts);
  }

  /** Stops all VMs. Each makes one attempt at each of these URLs, until it gets a definite response. */
  async stop(...urls: string[]): Promise<void> {
    const stops = [...this.#running].map(async ([vm, ip]) => {
      this.#running.delete(vm);
      for (const url of urls) {
        const response = await this.attempt(url, 'DELETE', this.#releasePaths[vm]!(ip));
        if (response && response.status < 500) return;
      }
    });
    await Promise.all(stops);
  }

  /** Makes a call, and closes its connection if no response comes in time. */
  async attempt(url: string, method: string, path: string): Promise<HttpResponse | undefined> {
    try {
      return await this.#impatient.ask(url, method, `/api/v1/${path}`);
    } catch {
      this.timeouts++;
      return undefined;
    }
  }

  /** Makes a few commits on a server, one after the other, so that it has finished the requests that were waiting there. */
  async settle(url: string): Promise<void> {
    for (const vm of ['bystander-1', 'bystander-2', 'bystander-3']) await this.#allocate(url, vm);
  }

  /** Checks that each VM whose last call was a start, and was acknowledged, still has that address. */
  async check(url: string): Promise<void> {
    const found = new Map<string, string | undefined>();
    for (const vm of this.#running.keys()) {
      found.set(vm, await this.#askForAddress(url, 'GET', `ip/${vm}?network=${this.#network}`));
    }
    assert.deepEqual(found, this.#running);
  }

  close(): void {
    this.#impatient.close();
    this.#patient.close();
  }

  async #allocate(url: string, vm_id: string): Promise<string> {
    const ip = await this.#askForAddress(url, 'POST', 'ip/allocate', { vm_id, host: 'hv1', network: this.#network });
    return ip ?? assert.fail(`${vm_id} was refused`);
  }

  #askForAddress(url: string, method: string, path: string, payload?: object): Promise<string | undefined> {
    return eventually(async () => {
      const { status, body } = await this.#patient.ask(url, method, `/api/v1/${path}`, payload);
      assert.ok(status < 500, JSON.stringify(body));
      return (body as { ip?: string }).ip;
    });
  }
}
