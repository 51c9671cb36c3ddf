import type { OwnAddress } from '../../../../base/linux/own-addresses.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import { forgetNeighbor, readNeighbors } from '../../../../base/linux/neighbors.ts';
import { probe } from './probe.ts';

const POLL_MS = 200;
/** The limit of the wait for answers (8 s). By default, the kernel gives up on an address after 3 s. */
const MAX_POLLS = 40;
/** The states of entries that were configured statically. The kernel never sends a request for such an entry. */
const CONFIGURED: ReadonlySet<string> = new Set(['PERMANENT', 'NOARP']);

/**
 * Sends an ARP request or a neighbor solicitation for each address, and waits for the answers. The kernel would not ask for a neighbor
 * that it knows, so its entry is removed first, which needs CAP_NET_ADMIN. Packets to that neighbor wait for the answer.
 *
 * @param from this host's address in their subnet
 * @returns the MAC that answers at each address, or null if none does. An address that cannot be asked for is left out
 * @throws Error if `ip` fails, or a firewall drops the probes
 */
export async function ask(from: OwnAddress, ips: readonly string[]): Promise<Map<string, string | null>> {
  for (const device of from.devices) for (const ip of ips) await forgetNeighbor(ip, device);
  const asked = await probe(from, ips, await readNeighbors());
  for (let polls = 1; ; polls++) {
    await sleep(POLL_MS);
    const entries = (await readNeighbors()).filter(
      ({ ip, device }) => asked.includes(ip) && from.devices.includes(device),
    );
    if (polls < MAX_POLLS && entries.some(({ state }) => state === 'INCOMPLETE')) continue;
    const configured = entries.flatMap(({ ip, state }) => (CONFIGURED.has(state) ? ip : []));
    const answerAt = (ip: string) => entries.find((entry) => entry.ip === ip && entry.mac)?.mac ?? null;
    return new Map(asked.filter((ip) => !configured.includes(ip)).map((ip) => [ip, answerAt(ip)]));
  }
}
