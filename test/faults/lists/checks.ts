/*
 * The outcomes under "Lists of VMs" in docs/concepts/guarantees.md, checked against what the guests of site.ts really have. The checks know
 * none of ippool's rules. Each comment that begins with "Exception" stands for a sentence there or in
 * docs/reference/recovery-limits.md.
 */
import assert from 'node:assert/strict';
import type { Guest, Host, SentList, Site } from './site.ts';

const HOUR = 3_600_000;

export const problemsIn = ({ conflicts, not_restored }) => [...conflicts, ...not_restored];
const isOf = ({ id, entry }: Guest, { vm_id, ip }) => vm_id === id && ip === entry.ip;

export class Checks {
  readonly #site: Site;
  /** How often each case has occurred, in all runs. */
  readonly #counts: Map<string, number>;
  /** For each host, the guests with a recorded address that its latest list has named. */
  readonly #named = new Map<Host, { at: number; guests: Guest[] }>();

  constructor(site: Site, counts: Map<string, number>) {
    this.#site = site;
    this.#counts = counts;
  }

  /** Exception: a node forgets the lists when it restarts. */
  forget(): void {
    this.#named.clear();
  }

  /** Sends a list or an offer, and checks what must hold after each one. */
  async around(list: SentList, send: () => Promise<object>) {
    const { service, faults, now, steps } = this.#site;
    const from = service.events.length;
    const response = await send();

    const events = service.events
      .slice(from)
      .filter(({ type, reason }) => type.startsWith('ip_') && reason !== 'expired');
    for (const { type, vm_id, ip, host, missing_since } of events) {
      steps.push(`  ${type} ${vm_id} ${ip} ${host} ${missing_since ? 'marked' : ''}`);
    }
    if (response.isRefused || problemsIn(response).length > 0) steps.push(`  ${JSON.stringify(response)}`);
    for (const name of ['restored', 'moved', 'spared', 'conflicts', 'not_restored']) {
      if (response[name]?.length > 0) this.#count(name);
    }

    if (list.isOffer) {
      for (const event of events) if (event.type !== 'ip_allocated') this.#checkOutdated(list, event);
      // Exception: an offer protects no address whose release or expiry the history shows.
      for (const guest of list.guests) {
        if (guest.isRunning && !this.#wasReleased(guest)) await this.#checkKeptFromNewVms(guest);
      }
    } else {
      // Exception: two hosts with one name replace each other's lists.
      for (const host of this.#named.keys()) if (host.name === list.host) this.#named.delete(host);
      this.#named.delete(list.sender);
      const guests = list.guests.filter((guest) => this.#recordOf(guest) ?? events.some((each) => isOf(guest, each)));
      if (list.host === list.sender.name) this.#named.set(list.sender, { at: now, guests });
    }

    for (const event of events) {
      if (event.type === 'ip_released') this.#checkRelease(event);
      if (event.type === 'ip_allocated') this.#checkRepair(list, event);
    }
    if (faults.size === 0) await this.#checkHealthy(list, response, events);
    return response;
  }

  /** A list releases nothing on a host of which it names no VM. With `sparesMost`, it releases at most half of a host. */
  async aroundWrongList(ids: readonly string[], { sparesMost = false }, send: () => Promise<unknown>): Promise<void> {
    const { service } = this.#site;
    const before = service.allocations;
    const named = before.filter(({ vm_id }) => ids.includes(vm_id)).map(({ host }) => host);
    const from = service.events.length;
    await send();

    const released = service.events.slice(from).filter(({ reason }) => reason === 'reconciled');
    for (const { vm_id, ip } of released) {
      const { host } = before.find((each) => each.vm_id === vm_id && each.ip === ip);
      assert.ok(named.includes(host), `${vm_id} was released, although the list names no VM of ${host}`);

      const isMost = released.length * 2 > before.filter((each) => each.host === host).length;
      assert.ok(!(sparesMost && isMost), `most of ${host} was released`);
    }
  }

  /** An offer may only release a record in favor of one of its entries, and that of a running guest only if both have its address. */
  #checkOutdated(list: SentList, event): void {
    const isReplaced = list.live.some(({ vm_id, ip }) => ip === event.ip || vm_id === event.vm_id);
    assert.ok(event.type === 'ip_released' && isReplaced, 'an offer has changed an allocation');
    const runs = this.#site.running.some((guest) => isOf(guest, event));
    const isShared = list.guests.some(({ id, entry }) => id !== event.vm_id && entry.ip === event.ip);
    assert.ok(!runs || isShared, `an offer has released the address of ${event.vm_id}, which runs`);
  }

  #checkRelease(event): void {
    this.#count('released');
    for (const [host, { at, guests }] of this.#named) {
      // Exception: a node forgets a list after an hour.
      const isNamed = this.#site.now - at < HOUR && guests.some((guest) => guest.isRunning && isOf(guest, event));
      assert.ok(!isNamed, `${event.vm_id} was released, although it runs and ${host.name} lists it`);
    }
  }

  #checkRepair(list: SentList, event): void {
    const entry = list.live.find(
      ({ vm_id, ip, nic = '' }) => vm_id === event.vm_id && ip === event.ip && nic === event.nic,
    );
    if (!entry) return;
    assert.equal(event.mac, entry.mac ?? undefined);

    // Exception: in a file, allocated_at must not come from a clock that is ahead.
    if (entry.running || list.sender.clockError > 0) return;
    const { release } = list.guests.find((guest) => isOf(guest, event)) ?? {};
    assert.ok(!this.#site.service.events.includes(release), `a file has undone the release of ${event.vm_id}`);
  }

  async #checkHealthy(list: SentList, response, events): Promise<void> {
    const { service, running } = this.#site;
    assert.deepEqual([...problemsIn(response), ...(await service.alarms())], [], 'a healthy site raised an alarm');

    // Exception: a list that a start, a deletion, or a migration has overtaken is not true.
    if (list.isOvertaken) return;
    for (const event of events) {
      const isLeak = event.type !== 'ip_allocated' && !running.some((guest) => isOf(guest, event));
      const endsMark = event.type === 'ip_updated' && event.before.missing_since && !('host' in event.before);
      assert.ok(isLeak || endsMark, `a healthy site has written ${event.type} for ${event.vm_id}`);
    }
  }

  /**
   * Checks the outcomes after two rounds of true lists.
   *
   * @param responses those of the second round
   * @param refused the names of the hosts that had a list refused
   */
  async afterTwoRounds(responses: Map<Host, object>, refused: Set<string>): Promise<void> {
    const { service, running } = this.#site;
    const timers = [...responses.values()].flatMap(problemsIn);
    const isNamed = async (id: string, ip: string) =>
      [timers, await service.alarms(id)].every((all) =>
        all.some((each) => each.ip === ip && [each.vm_id, each.owner].includes(id)),
      );

    for (const guest of running) {
      const { id, entry, host } = guest;
      const record = this.#recordOf(guest);
      const isOnHost = (each: Guest) => [record?.host, record?.migrating_to].includes(each.host.name);
      // Exception: a refused list counts as none, so nobody knows what runs on its host.
      if (record && [...refused].some((name) => name !== host.name)) continue;
      // Exception: a list moves no floating address.
      if (record?.floating) continue;

      if (!isOnHost(guest)) {
        assert.ok(await isNamed(id, entry.ip), `${id} runs on ${host.name} with ${entry.ip}, unrecorded and unnamed`);
      }
      // Exception: both sides of a reported migration run the guest.
      for (const other of this.#sharersOf(guest).filter((each) => each.id !== id || !isOnHost(each))) {
        this.#count(other.id === id ? 'one ID twice' : 'shared');
        const alarms = (await service.alarms(id)).filter(({ ip }) => ip === entry.ip);
        assert.ok(alarms.length > 0, `${id} shares ${entry.ip} with ${other.id}, and status does not name it`);
      }
      await this.#checkKeptFromNewVms(guest);
    }
    await this.#checkFloating(isNamed);

    for (const { vm_id, ip, remedy } of timers) {
      const users = running.filter(({ entry, floating }) => entry.ip === ip || floating?.ip === ip);
      assert.ok(!remedy?.startsWith('Stop') || users.length > 1, `the advice stops ${vm_id}, which shares nothing`);
    }
  }

  /** A VM that starts right after its host's true list shares no address with a guest of that host. */
  afterListAndStart(started: Guest | undefined): void {
    const other = started && this.#sharersOf(started).find(({ host }) => host === started.host);
    assert.ok(!other, `${started?.id} has started with the address of ${other?.id}`);
  }

  async #checkKeptFromNewVms(guest: Guest): Promise<void> {
    const { service, running } = this.#site;
    const { id, network, entry } = guest;
    // Exception: a NIC keeps only one unrecorded address from other VMs.
    if (this.#recordOf(guest) || running.some((each) => each !== guest && each.id === id)) return;
    assert.notEqual(await service.nextAddress(network, entry.ip), entry.ip, `a new VM can get that of ${id}`);
  }

  #wasReleased(guest: Guest): boolean {
    return this.#site.service.events.some((event) => event.type === 'ip_released' && isOf(guest, event));
  }

  async #checkFloating(isNamed): Promise<void> {
    const { service, floatingOn: guest } = this.#site;
    if (!guest?.isRunning || !guest.floating) return;
    this.#count('floating');

    // Exception: a list neither moves a floating address, nor undoes a failover that the history shows.
    if (service.allocations.some(({ floating }) => floating)) return;
    if (service.events.some(({ type, from }) => type === 'ip_adopted' && from.vm_id === guest.id)) return;
    assert.ok(await isNamed(guest.id, guest.floating.ip), `the floating address of ${guest.id} is lost and unnamed`);
  }

  /** Returns the other running guests that have a guest's address. */
  #sharersOf(guest: Guest): Guest[] {
    return this.#site.running.filter((other) => other !== guest && other.entry.ip === guest.entry.ip);
  }

  /** The remedies have worked: every running guest has its own address, on its host, every leak has ended, and the alarm is over. */
  async atEnd(): Promise<void> {
    const { service, running } = this.#site;
    assert.deepEqual(await service.alarms(), []);

    for (const guest of running) {
      const record = this.#recordOf(guest);
      assert.ok([record?.host, record?.migrating_to].includes(guest.host.name), `${guest.id} is not on its host`);
    }
    const migrating = service.allocations.filter(({ migrating_to }) => migrating_to);
    for (const { vm_id, ip, network, migrating_to, floating } of service.allocations) {
      // Exception: a list releases no migrating VM, and none whose ID is in a list that covers its network.
      const isListed = running.some(({ id, host }) => id === vm_id && (host.listsOnly ?? network) === network);
      // A floating address that a VM has got during its migration has no `migrating_to` of its own.
      const movesWithVm = floating && migrating.some((each) => each.vm_id === vm_id && each.network === network);
      assert.ok(isListed || migrating_to || movesWithVm, `${ip} of ${vm_id} has leaked`);
    }
  }

  #recordOf(guest: Guest) {
    return this.#site.service.allocations.find((each) => isOf(guest, each));
  }

  #count(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }
}
