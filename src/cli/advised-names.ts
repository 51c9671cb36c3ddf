// Puts names in the place of UUIDs in the commands that ippool advises.
import type { Client } from '../client/client.ts';
import { isUuid } from '../pool/uuid.ts';
import { shellWord } from '../shell-quote.ts';
import { vmIdOf } from './find-vm.ts';

/** The commands that take a host name, each with its operand. */
const ADVICE = /\bippool (why|vm move|exemption add) ([\da-f-]{36})\b/gi;

/** A name is used only if the command would find the same VM by it. */
export class AdvisedNames {
  readonly #client: Client;
  readonly #names = new Map<string, string | undefined>();

  constructor(client: Client) {
    this.#client = client;
  }

  async apply(text: string): Promise<string> {
    let result = text;
    for (const [advice, words = '', id = ''] of text.matchAll(ADVICE)) {
      if (!this.#names.has(id)) this.#names.set(id, await this.#safeNameOf(id).catch(() => undefined));
      const name = this.#names.get(id);
      if (name !== undefined && (words === 'why' || (await this.#seesAllVms())))
        result = result.replace(advice, () => `ippool ${words} ${shellWord(name)}`);
    }
    return result;
  }

  async #safeNameOf(id: string): Promise<string | undefined> {
    const { hostname, vm_id } = await this.#client.vms.get(id);
    // `why` would take anything else for a flag, a VMID, an address, or a MAC.
    if (!isUuid(id) || hostname === null || !/^[a-z][\w.-]*$/i.test(hostname)) return undefined;
    const found = hostname === vm_id ? vm_id : await vmIdOf(this.#client, hostname);
    return found === vm_id ? hostname : undefined;
  }

  /** A change may be run with a wider token than this one, for which the name could mean another VM. Only such a token lists hosts. */
  #seesAllVms(): Promise<boolean> {
    return this.#client.hosts.list().then(
      () => true,
      () => false,
    );
  }
}
