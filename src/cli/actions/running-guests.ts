// Warns when a command releases the addresses of a guest that still runs. The guest keeps using them, but loses its DNS name at once.
import { randomUUID } from 'node:crypto';
import { isGuestRunning } from '../../api/wording/chain-words.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { commandLine, connectionFlagsOf } from '../advice/command-line.ts';
import type { Context } from '../command.ts';
import type { Input } from '../parse/input.ts';

const ASK_TIMEOUT_MS = 5000;

/** Whether an agent reports that a VM's guest runs. Ask before the release. A failure must not prevent the release, so it counts as no. */
export async function askIfGuestRuns(client: Client, vmId: string, vrf: string | undefined): Promise<boolean> {
  const chain = await client.vms.why(vmId, { vrf, timeout: ASK_TIMEOUT_MS }).catch(() => undefined);
  return chain !== undefined && isGuestRunning(chain);
}

/** @param remedy how to get the addresses back */
export function warnOfRunningGuest({ out }: Context, vmId: string, remedy: string): void {
  out.warn(
    `The guest of VM ${vmId} still runs, but has lost DHCP and DNS for what was released. To undo that, ${remedy}`,
  );
}

interface Guest {
  readonly vmId: string;
  readonly vrf: string;
  /** All releases of a guest share this ID, because `vm restore` undoes only the last request. */
  readonly requestId: string;
  readonly released: NetworkAllocation[];
}

/** Releases allocations one by one, and collects those of running guests for a warning at the end. */
export class GuestReleases {
  readonly #client: Client;
  /** By VRF and VM ID. The value is undefined if the guest does not run. */
  readonly #guests = new Map<string, Guest | undefined>();

  constructor(client: Client) {
    this.#client = client;
  }

  async release(allocation: NetworkAllocation): Promise<void> {
    const guest = await this.#runningGuestOf(allocation);
    await this.#client.allocations.release(allocation.id, { requestId: guest?.requestId });
    guest?.released.push(allocation);
  }

  async warn(context: Context): Promise<void> {
    for (const guest of this.#guests.values()) {
      if (guest && guest.released.length > 0) {
        warnOfRunningGuest(context, guest.vmId, await this.#remedyFor(context.input, guest));
      }
    }
  }

  /** Undefined for a floating address, which is meant to leave a running guest. */
  async #runningGuestOf({ vm_id: vmId, vrf, floating }: NetworkAllocation): Promise<Guest | undefined> {
    if (vmId === null || floating) return undefined;
    const key = `${vrf} ${vmId}`;
    if (!this.#guests.has(key)) {
      const isRunning = await askIfGuestRuns(this.#client, vmId, vrf);
      this.#guests.set(key, isRunning ? { vmId, vrf, requestId: randomUUID(), released: [] } : undefined);
    }
    return this.#guests.get(key);
  }

  async #remedyFor(input: Input, { vmId, vrf, released }: Guest): Promise<string> {
    const lineOf = (words: string, operands: string[], flags: Input['flags']) =>
      commandLine(words, { operands, flags: { ...flags, ...connectionFlagsOf(input) } });

    // A VM can be restored only if it has no address left.
    const left = await this.#client.allocations.page({ vm_id: vmId, vrf }, { limit: 1 }).catch(() => undefined);
    if (left?.rows.length === 0) return `run: ${lineOf('vm restore', [vmId], { vrf })}`;

    // The address of a linked VM is held under the guest's UUID, so `allocate` would be refused.
    if (released.some(({ linked_uuid }) => linked_uuid)) return 'declare the VM again with all its addresses';
    const lines = released.map((each) => lineOf('allocate', [], flagsFor(each)));
    return `but without the expiry, description, tags, labels, and other details, run: ${lines.join(' && ')}`;
  }
}

/** The flags of `allocate` that bring back an allocation's DHCP and DNS entries. */
function flagsFor(allocation: NetworkAllocation): Input['flags'] {
  const { vm_id, network_id, ip, end_ip, count, prefix, nic, mac, host, hostname, aliases } = allocation;
  const size = prefix ? { 'prefix-length': prefix.split('/')[1] } : { count: end_ip && String(count) };
  const flags = { vm: vm_id, network: network_id, ip, ...size, nic, mac, host, hostname, aliases: aliases?.join() };
  return Object.fromEntries(Object.entries(flags).flatMap(([name, value]) => (value ? [[name, value]] : [])));
}
