// Warns when a command releases the addresses of a guest that still runs. The guest keeps using them, but loses its DNS name at once.
import { randomUUID } from 'node:crypto';
import { isGuestRunning } from '../../api/wording/chain-words.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { commandLine, connectionFlagsOf } from '../advice/command-line.ts';
import type { Context } from '../command.ts';
import type { Input } from '../parse/input.ts';

/** Whether an agent reports that a VM's guest runs. Ask before the release. A failure must not prevent the release, so it counts as no. */
export async function askIfGuestRuns(client: Client, vmId: string, vrf: string | undefined): Promise<boolean> {
  const chain = await client.vms.why(vmId, { vrf }).catch(() => undefined);
  return chain !== undefined && isGuestRunning(chain);
}

/** @param undoLine the command that gives the addresses back */
export function warnOfRunningGuest({ out }: Context, vmId: string, undoLine: string | undefined): void {
  const remedy = undoLine === undefined ? 'declare the VM again with all its addresses' : `run: ${undoLine}`;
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
        warnOfRunningGuest(context, guest.vmId, await this.#undoLine(context.input, guest));
      }
    }
  }

  /** Undefined for a floating address, which is meant to leave a running guest, and for an address that no agent can report. */
  async #runningGuestOf({ vm_id: vmId, vrf, host, floating }: NetworkAllocation): Promise<Guest | undefined> {
    if (vmId === null || host === undefined || floating) return undefined;
    const key = `${vrf} ${vmId}`;
    if (!this.#guests.has(key)) {
      const isRunning = await askIfGuestRuns(this.#client, vmId, vrf);
      this.#guests.set(key, isRunning ? { vmId, vrf, requestId: randomUUID(), released: [] } : undefined);
    }
    return this.#guests.get(key);
  }

  /** Returns the command that undoes the release, if there is one. */
  async #undoLine(input: Input, { vmId, vrf, released }: Guest): Promise<string | undefined> {
    const lineOf = (words: string, operands: string[], flags: Input['flags']) =>
      commandLine(words, { operands, flags: { ...flags, ...connectionFlagsOf(input) } });

    // A VM can be restored only if it has no address left.
    const preview = await this.#client.vms.restore(vmId, { vrf, dry_run: true }).catch(() => undefined);
    if (preview) return lineOf('vm restore', [vmId], { vrf: vrf === DEFAULT_VRF ? input.flags.vrf : vrf });

    // The address of a linked VM is held under the guest's UUID, so `allocate` would be refused.
    if (released.some(({ linked_uuid }) => linked_uuid)) return undefined;
    return released.map((each) => lineOf('allocate', [], flagsFor(each))).join(' && ');
  }
}

/** The flags of `allocate` that bring back an allocation's DHCP and DNS entries. */
function flagsFor({ vm_id, network_id, ip, nic, mac, host, hostname, aliases }: NetworkAllocation): Input['flags'] {
  const flags = { vm: vm_id, network: network_id, ip, nic, mac, host, hostname, aliases: aliases?.join() };
  return Object.fromEntries(Object.entries(flags).flatMap(([name, value]) => (value ? [[name, value]] : [])));
}
