import { GUEST_LIMITS, type GuestAddress } from '../../api/schemas/guests.ts';
import type { Seen } from '../../api/schemas/sightings.ts';
import { Client, type Host } from '../../client/client.ts';
import type { HostsClient } from '../../client/hosts.ts';
import { packageVersion } from '../../base/process/version.ts';
import { BRIDGES, type DemoVm } from './site.ts';

/** Sends the requests of an agent, for a hypervisor that does not exist. All VMs on it are running. */
export class DemoAgent {
  /** Simulates address conflicts: maps an address to the MAC of another device that answers for it. */
  readonly strangers = new Map<string, string>();
  isRunning = true;
  readonly #host: string;
  readonly #client: Client;
  readonly #hosts: HostsClient;
  /** The networks in the last response. The next report sends them back, which tells the service that the host has followed a resize. */
  #networks: Host['networks'] = [];

  constructor(server: string, host: string) {
    this.#host = host;
    this.#client = new Client({ server, actor: host });
    this.#hosts = this.#client.hosts.as({ version: packageVersion(), machine: [] });
  }

  async register(confirmed: string[] = []): Promise<void> {
    const { networks } = await this.#hosts.report(this.#host, {
      bindings: BRIDGES.map((names) => ({ networks: [...names] })),
      confirmed,
      reports_guests: true,
      subnets: this.#networks.map(({ vrf, cidr }) => ({ vrf, cidr, needs: [] })),
    });
    this.#networks = networks;
  }

  /** @returns the IDs of the VM's allocations */
  async start({ id, name, nics }: DemoVm): Promise<string[]> {
    const { vm } = await this.#hosts.declareVm(this.#host, id, { reason: 'start', hostname: name, nics });
    return vm.nics.flatMap(({ addresses }) => addresses.map(({ allocation_id }) => allocation_id));
  }

  async delete({ id }: DemoVm): Promise<void> {
    const { held } = await this.#hosts.releaseVm(this.#host, id);
    await this.register(held.map((hold) => hold.id));
  }

  /** Confirms up to 100 holds, and reports the guests as leased and seen. A host that was declared dead stays silent. */
  async report(): Promise<void> {
    if (!this.isRunning) return;
    const { status, holds = [] } = await this.#hosts.get(this.#host);
    if (status === 'dead') return;
    await this.register(holds.slice(0, 100).map(({ id }) => id));
    const seen: Seen[] = [];
    for await (const { nics } of this.#client.vms.list({ host: this.#host })) {
      for (const { mac, addresses } of nics) {
        if (mac !== null) {
          seen.push(...addresses.map(({ vrf, ip }): Seen => ({ vrf, ip, mac, source: 'lease', age: 5 })));
        }
      }
    }
    const leased = seen.map(({ vrf, ip, mac }): GuestAddress => ({ vrf, ip, mac, guest: 'running', lease: 'current' }));
    while (leased.length > 0) {
      await this.#hosts.reportGuests(this.#host, { addresses: leased.splice(0, GUEST_LIMITS.addresses) });
    }
    for (const [ip, mac] of this.strangers) seen.push({ vrf: 'default', ip, mac, source: 'neighbor', age: 0 });
    await this.#hosts.reportSightings(this.#host, { seen });
  }
}
