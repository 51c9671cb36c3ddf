// Warns when a command releases the addresses of a guest that still runs. The guest keeps using them, but loses its DNS name at once.
import { randomUUID } from 'node:crypto';
import { isGuestRunning } from '../../api/wording/chain-words.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { commandLine, connectionFlagsOf } from '../advice/command-line.ts';
import type { Context } from '../command.ts';
import type { SearchArea } from '../find/find-allocation.ts';
import type { Input } from '../parse/input.ts';
import { formatSpan } from '../views/allocation.ts';

const ASK_TIMEOUT_MS = 5000;

/** Whether an agent reports that a VM's guest runs. Ask before the release. A failure must not prevent the release, so it counts as no. */
export async function askIfGuestRuns(client: Client, vmId: string, vrf: string | undefined): Promise<boolean> {
  const chain = await client.vms.why(vmId, { vrf, timeout: ASK_TIMEOUT_MS }).catch(() => undefined);
  return chain !== undefined && isGuestRunning(chain);
}

/** @param line the command that gets the addresses back */
export function warnOfRunningGuest({ out }: Context, vmId: string, line: string): void {
  out.warn(
    `The guest of VM ${vmId} still runs, but has lost DHCP and DNS for what was released. To undo that, run: ${line}`,
  );
}

interface Guest {
  readonly vmId: string;
  readonly vrf: string;
  /** All releases of a guest share this ID, because `vm restore` undoes only the last request. */
  readonly requestId: string;
  readonly released: NetworkAllocation[];
}

/** Releases allocations, and collects those of running guests for a warning at the end. */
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

  /**
   * Releases a VM, or its part in a network or on a NIC, with one request. Returns the addresses that the VM had at that moment.
   *
   * @param all the allocations with that ID, as they were listed before
   */
  async releaseVm(
    vmId: string,
    { network, vrf, nic }: SearchArea & { readonly nic: string | undefined },
    all: readonly NetworkAllocation[],
  ): Promise<string[]> {
    const guests = new Map<NetworkAllocation, Guest | undefined>();
    for (const allocation of all) guests.set(allocation, await this.#runningGuestOf(allocation));

    // A domain's UUID would spare the addresses that a user has entered under the VM's own ID.
    const id = all.find(({ linked_uuid }) => linked_uuid)?.vm_id ?? vmId;
    const isPart = (network ?? nic) !== undefined;
    const { released = [] } = await this.#client.ip.release(id, {
      network: network ?? '*',
      nic: isPart ? (nic ?? '*') : undefined,
      vrf,
    });

    return released.map(({ network_id, ip }) => {
      const allocation = all.find((one) => one.network_id === network_id && one.ip === ip);
      if (!allocation) return ip;
      guests.get(allocation)?.released.push(allocation);
      return formatSpan(allocation);
    });
  }

  async warn(context: Context): Promise<void> {
    for (const guest of this.#guests.values()) {
      if (guest && guest.released.length > 0) {
        warnOfRunningGuest(context, guest.vmId, await this.#undoLineOf(context.input, guest));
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

  async #undoLineOf(input: Input, { vmId, vrf, released }: Guest): Promise<string> {
    // A VM that has an address left must be told which ones to bring back.
    const left = await this.#client.allocations.page({ vm_id: vmId, vrf }, { limit: 1 }).catch(() => undefined);
    const ip = left?.rows.length === 0 ? undefined : released.map((each) => each.ip).join();
    return commandLine('vm restore', { operands: [vmId], flags: { ip, vrf, ...connectionFlagsOf(input) } });
  }
}
