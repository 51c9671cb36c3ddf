import { describe } from '../checks.ts';
import type { Nic } from '../profile.ts';
import type { Site, Spot } from '../site.ts';

const TICK_MS = 500;
/** How long a working agent may take to block an address, even if a request is lost; milliseconds. */
const BLOCK_MS = 45_000;

/**
 * Sends a packet from each address of each guest through an enforcing port filter. A static guest also writes its first address to its
 * disk, and uses it after every later boot, whoever has it then.
 */
export class Traffic {
  readonly #site: Site;
  /** Since when the filter has dropped each right use, or passed each wrong one although the agent could know better; milliseconds. */
  #wrongSince = new Map<string, number>();
  readonly #counted = new Set<string>();

  constructor(site: Site) {
    this.#site = site;
  }

  async run(): Promise<void> {
    for (;;) {
      await this.#site.stage.wait(TICK_MS);
      const before = this.#wrongSince;
      this.#wrongSince = new Map();
      for (const spot of this.#site.guests) {
        for (const [nic, lease] of spot.guest.leases) {
          if (lease && spot.domain.vm.isStatic && !this.#site.disks.has(nic)) this.#site.disks.set(nic, lease.ip);
          for (const ip of new Set([lease?.ip, this.#site.disks.get(nic)])) if (ip) this.#send(spot, nic, ip, before);
        }
      }
    }
  }

  #send(spot: Spot, nic: Nic, ip: string, before: ReadonlyMap<string, number>): void {
    const { stage, service, guests, contact } = this.#site;
    const { machine, domain } = spot;
    const { uuid, name } = domain.vm;
    const lease = domain.qemu!.guest!.leases.get(nic);
    const isLeased = lease?.ip === ip;
    const passes = machine.kernel!.send(domain.qemu!, nic, ip);
    const use = `${describe(spot)} uses ${ip}`;
    const noteWrong = () => {
      const key = `${use}: ${passes}`;
      this.#wrongSince.set(key, before.get(key) ?? stage.time.now);
      return this.#wrongSince.get(key)!;
    };
    const grant = service.ledger.grants.get(ip);
    if (grant?.vmId === uuid || service.ledger.holds.some((hold) => hold.ip === ip && hold.vmId === uuid)) {
      // A guest may lease its address from another host, before its own host has learned of that address.
      if (isLeased && !passes && (lease.server === machine || contact.hasWritten(machine, noteWrong()))) {
        stage.fail('cut off', `${use}, which is its own, but the filter drops it`, ip, name);
      }
      const runsTwice = guests.some((other) => other.domain !== domain && other.domain.vm === domain.vm);
      if (isLeased) this.#count(use, runsTwice ? 'VM that runs twice' : 'own address', passes);
      return;
    }
    this.#count(use, isLeased ? this.#exceptionFor(ip) : 'address on the disk', passes);
    if (!passes || !grant || !this.#canKnow(spot, ip)) return;
    if (stage.time.now - noteWrong() > BLOCK_MS) {
      stage.fail('not blocked', `${use}, which belongs to another VM`, ip, name);
    }
  }

  /** An agent also permits every address that its own dnsmasq gives to the guest. */
  #canKnow({ machine: { run, link, libvirt, host, cache }, domain: { vm } }: Spot, ip: string): boolean {
    const { ledger } = this.#site.service;
    if (!link.isWorking || !run?.agent?.isConnected || !libvirt.daemon?.isWatchedBy(run.process)) return false;
    if (ledger.awaited.length + ledger.disputes.length > 0) return false;
    const isServed = cache.recordOf(vm.uuid)?.dhcp.some((entry) => entry.ip === ip);
    return !isServed && ledger.grantsOf(vm.uuid).some((grant) => grant.host === host);
  }

  #exceptionFor(ip: string): string {
    const { stage, exceptions } = this.#site;
    const line = stage.lines.findLast(({ text }) => text.endsWith(`: ${ip} may be shared`));
    return line && exceptions.mayShare(ip)
      ? line.text.split(':')[0]!
      : 'lease that the pool lacks or has under another ID';
  }

  #count(use: string, kind: string, passes: boolean): void {
    const what = `filter: ${kind}: ${passes ? 'passes' : 'blocked'}`;
    if (!this.#counted.has(use + what)) this.#site.stage.count(what);
    this.#counted.add(use + what);
  }
}
