// Replaces the UUIDs of VMs and the IDs of networks with their names in the commands that ippool suggests to the user.
import type { Client } from '../../client/client.ts';
import { isUuid } from '../../base/uuid.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { isOwnName, vmIdOf } from '../find/find-vm.ts';
import { hasNetworkId, NetworkNamer } from '../output/network-names.ts';

/** Replaces a UUID with a host name only if the suggested command would find the same VM by that name. */
export class AdvisedNames {
  readonly #client: Client;
  readonly #names = new Map<string, string | undefined>();
  #networks: NetworkNamer | undefined;

  constructor(client: Client) {
    this.#client = client;
  }

  async apply(text: string): Promise<string> {
    let result = text;
    // Matches a suggested command that also accepts a host name, and captures the command and its UUID.
    const commands = /\bippool (why|vm move|exemption add|vm set(?= \S+ --ip \S+ --replace)) ([\da-f-]{36})\b/gi;
    for (const [advice, words = '', id = ''] of text.matchAll(commands)) {
      if (!this.#names.has(id)) this.#names.set(id, await this.#safeNameOf(id).catch(() => undefined));
      const name = this.#names.get(id);
      if (name === undefined) continue;
      if (words === 'vm set' && !(await isOwnName(this.#client, id, name).catch(() => false))) continue;
      if (words === 'why' || (await this.#seesAllVms())) {
        result = result.replace(advice, () => `ippool ${words} ${shellWord(name)}`);
      }
    }
    if (!hasNetworkId(result)) return result;
    this.#networks ??= await NetworkNamer.load(this.#client);
    return this.#networks.inMessage(result);
  }

  async #safeNameOf(id: string): Promise<string | undefined> {
    const { hostname, vm_id } = await this.#client.vms.get(id);
    // A name must begin with a letter, or `why` could mistake it for a flag, a VMID, an address, or a MAC.
    if (!isUuid(id) || hostname === null || !/^[a-z][\w.-]*$/i.test(hostname)) return undefined;
    const found = hostname === vm_id ? vm_id : await vmIdOf(this.#client, hostname);
    return found === vm_id ? hostname : undefined;
  }

  /**
   * Whether this token sees all VMs. The test is to list the hosts, which a limited token is not allowed to do. With a limited token, a
   * name is not safe to suggest, because the user might run the command with a more powerful token, for which the name could match another
   * VM.
   */
  #seesAllVms(): Promise<boolean> {
    return this.#client.hosts.list().then(
      () => true,
      () => false,
    );
  }
}
