// What "A complete list" in docs/guides/reclaim.md promises, checked against what the VMs of site.ts really have.
import assert from 'node:assert/strict';
import { OPERATOR } from './service.ts';
import type { SentList, Site } from './site.ts';

const HOUR = 3_600_000;

const idOf = (entry) => entry.vm_id ?? entry;
const keyOf = ({ vm_id, ip }) => `${vm_id} ${ip}`;

export class Checks {
  readonly #site: Site;
  /** How often each case has occurred, in all runs. */
  readonly #counts: Map<string, number>;
  /** The latest list that the running service has received under each name. */
  readonly #latest = new Map<string, SentList & { at: number; isRefused: boolean }>();

  constructor(site: Site, counts: Map<string, number>) {
    this.#site = site;
    this.#counts = counts;
  }

  /** The service has started again. */
  forget(): void {
    this.#latest.clear();
  }

  /** Sends a list, and checks what it does. */
  async around(list: SentList, send: () => Promise<object>) {
    const { service, faults, now, steps } = this.#site;
    const before = service.allocations;
    const from = service.events.length;
    const response = await send();
    const events = service.events.slice(from);
    const { restored, conflicts, not_restored, isRefused } = response;
    for (const { type, vm_id, ip, missing_since } of events) {
      steps.push(`  ${type} ${vm_id} ${ip} ${missing_since ? 'marked' : ''}`);
    }
    if (isRefused || conflicts.length + not_restored.length > 0) steps.push(`  ${JSON.stringify(response)}`);
    for (const [name, { length }] of Object.entries({ restored, conflicts, not_restored })) this.#count(name, length);
    this.#count('refused', Number(isRefused));

    for (const event of events) this.#checkChange(list, event, before, isRefused);
    for (const entry of list.live.filter(({ ip }) => ip)) await this.#checkEntry(list, entry, response, from);
    const known = new Set(service.allocations.map(idOf));
    for (const id of list.live.map(idOf).filter((word) => word.startsWith('id-'))) {
      if (!known.has(id)) assert.ok(response.without_address.includes(id), `${id} is not said to have no address`);
    }
    if (faults.size === 0) {
      assert.deepEqual([restored, conflicts, not_restored], [[], [], []], 'a healthy site needed a repair');
      assert.deepEqual(await service.cases.hostLists.conflicts(OPERATOR), [], 'a healthy site raised an alarm');
    }
    // A refused list must not replace that of the host whose name it uses.
    this.#latest.set(`${list.host} ${isRefused && list.sender.name}`, { ...list, at: now, isRefused });
    if (events.length > 0 && restored.length === 0 && !events.some(({ type }) => type === 'ip_released')) {
      const { length } = service.events;
      await send();
      assert.equal(service.events.length, length, 'a repeated list has written something');
    }
    return response;
  }

  #checkChange(list: SentList, event, before, isRefused: boolean): void {
    const { vms, faults, now } = this.#site;
    if (event.type === 'ip_updated') {
      return assert.deepEqual(Object.keys(event.before), ['missing_since'], 'a list has changed an allocation');
    }
    if (event.type === 'ip_allocated') return this.#checkRepair(list, event, isRefused);
    if (event.reason === 'expired') return;
    this.#count('released', 1);
    const names = ({ live }: SentList) => live.some((entry) => [event.vm_id, event.hostname].includes(idOf(entry)));
    assert.ok(!names(list), `${event.vm_id} was released by a list that names it`);
    for (const other of this.#latest.values()) {
      if (other.host !== list.host && now - other.at < HOUR && other === this.#newestOf(other.host)) {
        assert.ok(!names(other), `${event.vm_id} was released, although the latest list of ${other.host} names it`);
      }
    }
    const listed = before.filter(({ vm_id }) => list.live.some((entry) => idOf(entry) === vm_id));
    const isForeign = listed.length > 0 && listed.every(({ host }) => host !== list.host);
    assert.ok(!isForeign, `${event.vm_id} was released by the list of another host's VMs`);

    const vm = vms.find(({ id, entry, isRunning }) => isRunning && id === event.vm_id && entry.ip === event.ip);
    if (!vm) return;
    // What remains: no list with the VM has arrived in time. The VM's entry must then bring the address back.
    const hasLostMoves = faults.has('restores') || faults.has('lost folder');
    const isUnheard = (vm.hasMovedSilently || hasLostMoves) && faults.size > 0;
    assert.ok(isUnheard || faults.has('cut lists') || faults.has('copied timer'), `the running ${vm.id} was released`);
    this.#count('released while running', 1);
  }

  #newestOf(host: string) {
    return [...this.#latest.values()].filter((list) => list.host === host).sort((a, b) => b.at - a.at)[0];
  }

  /** A repair takes an entry of this list, or of an earlier one whose address this list has freed. */
  #checkRepair(list: SentList, event, isRefused: boolean): void {
    const isListed = [{ ...list, isRefused }, ...this.#latest.values()].some((each) => {
      // The repairs of a list that is refused as another host's get that host.
      const hasHost = each.host === event.host || (each.isRefused && !this.#site.hasTokens);
      const isSame = (entry) =>
        keyOf(entry) === keyOf(event) && entry.mac === event.mac && entry.hostname === event.hostname;
      return hasHost && each.live.some(isSame);
    });
    assert.ok(isListed, `${keyOf(event)} is in no list`);
  }

  async #checkEntry(list: SentList, entry, response, from: number): Promise<void> {
    const { service, vms, now } = this.#site;
    const has = (findings) => findings.find((each) => keyOf(each) === keyOf(entry));
    const owner = service.allocations.find(({ ip }) => ip === entry.ip);
    const isTrue = vms.some((vm) => vm.isRunning && vm.entry === entry);
    if (!isTrue) {
      const since = Date.parse(entry.allocated_at);
      const end = Date.parse(entry.expires_at);
      const isEnd = (event) =>
        event.type === 'ip_released' &&
        keyOf(event) === keyOf(entry) &&
        event.at > since &&
        event.reason !== 'reconciled';
      // After a restore, the pool may end a lease that the entry has since renewed or replaced.
      const isOutdated = (event) => event.reason && (entry.expires_at ? end > now : event.allocated_at < since);
      const ended = service.events.slice(0, from).find((event) => isEnd(event) && !isOutdated(event));
      if (!ended) return;
      this.#count('stale', 1);
      const findings = [response.restored, response.conflicts, response.not_restored].filter(has);
      return assert.deepEqual(findings, [], `the stale entry ${keyOf(entry)} counted as more than an ID`);
    }
    if (owner?.vm_id === entry.vm_id) return;
    if (!owner) {
      const causes = ['address_mismatch', 'host_mismatch', 'address_taken'];
      return assert.ok(causes.includes(has(response.not_restored)?.code), `${keyOf(entry)} was not brought back`);
    }
    const conflict = has(response.conflicts);
    assert.ok(conflict, `${keyOf(entry)} belongs to ${owner.vm_id}, and the response does not say so`);
    if (owner.host === list.host) assert.equal(conflict.owner, owner.vm_id);
    const alarms = await service.cases.hostLists.conflicts(OPERATOR);
    assert.equal(has(alarms)?.owner, owner.vm_id, `status does not name both VMs with ${entry.ip}`);
  }

  /** Every leak has ended, every running VM has its address, and the alarm is over. */
  async atEnd(): Promise<void> {
    const { service, vms } = this.#site;
    const real = vms.filter(({ isRunning }) => isRunning).map(({ entry }) => keyOf(entry));
    // A lease outlasts its guest by a few minutes.
    const recorded = service.allocations.filter((each) => !each.expires_at || real.includes(keyOf(each)));
    assert.deepEqual(recorded.map(keyOf).sort(), real.sort());
    assert.deepEqual(await service.cases.hostLists.conflicts(OPERATOR), []);
  }

  #count(name: string, count: number): void {
    if (count > 0) this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }
}
