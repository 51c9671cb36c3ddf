/*
 * The life of some guests on a healthy site. The run knows only what each guest has, and none of ippool's rules. After each step, no two
 * guests share an address, each still has its own, and a deleted one has left none. Every rightful call must succeed.
 */
import assert from 'node:assert/strict';
import { Random } from '../random.ts';
import { type Guest, hasUuid, ipsOf, networksOf, type Nic, type Realm, type Segment } from './guest.ts';
import { HOSTS, ipsIn, Site } from './site.ts';
import { ADDITIONS, declare, DELETIONS, flags, hookSettings, REMOVALS, RENAMINGS, startAsLibvirt } from './ways.ts';

/** So few that namesakes are common. */
const IDS = ['web', '100'];
const MAX_GUESTS = 6;
const MAX_NICS = 3;

/** The steps of one seed. Odd seeds have host tokens. */
export class Run {
  readonly site: Site;
  readonly #random: Random;
  readonly #count: (name: string) => void;
  #serial = 0;

  constructor(seed: number, count: (name: string) => void) {
    this.site = new Site(seed % 2 === 1);
    this.#random = new Random(seed);
    this.#count = count;
  }

  async run(steps: number): Promise<void> {
    try {
      await this.site.open();
      for (let step = 0; step < steps; step++) {
        await this.#step();
        await this.site.check();
      }

      for (const guest of this.site.guests) {
        await this.#boot(guest);
        await this.#delete(guest);
        await this.site.check();
      }
    } finally {
      this.site.close();
    }
  }

  #step(): Promise<void> {
    const { guests } = this.site;
    if (this.#random.below(2 * MAX_GUESTS) < MAX_GUESTS - guests.length || guests.length === 0) return this.#create();

    const guest = this.#random.pick(guests);
    const named = guest.nics.filter(({ mac }) => mac !== undefined);
    const withoutIpv6 = guest.nics.filter(({ ips }) => ips.has('lan') && !ips.has('lan6'));
    const freeHosts = this.#hostsWithout(guest.id);
    const canMove = freeHosts.length > 0;
    // The operator leaves the NICs alone while their network is being renumbered.
    const isSettled = guest.realm.next === undefined;

    const steps: [weight: number, isPossible: boolean, take: () => Promise<void>][] = [
      [3, true, () => this.#boot(guest)],
      [1, guest.isRunning, () => this.#stop(guest)],
      [4, isSettled && guest.nics.length < MAX_NICS, () => this.#addNic(guest)],
      [3, isSettled && withoutIpv6.length > 0, () => this.#add(guest, this.#random.pick(withoutIpv6), 'lan6')],
      [3, isSettled && named.length > 0, () => this.#rename(guest, this.#random.pick(named))],
      [1, isSettled && guest.nics.length > 1, () => this.#removeNic(guest, this.#random.pick(named))],
      [3, canMove, () => this.#migrate(guest, this.#random.pick(freeHosts))],
      [2, canMove, () => this.#moveCold(guest, this.#random.pick(freeHosts))],
      [2, canMove && guest.isRunning && !hasUuid(guest), () => this.#reuseId(guest, this.#random.pick(freeHosts))],
      [2, isSettled && guest.floatingIp === undefined, () => this.#restartReleasing(guest)],
      [
        1,
        canMove && guest.isRunning && !this.site.hasHostTokens,
        () => this.#takeOver(guest, this.#random.pick(freeHosts)),
      ],
      [2, true, () => this.#takeFloatingIp(guest)],
      [isSettled ? 1 : 5, !guest.realm.isTenant, () => this.#renumber(guest.realm)],
      [2, true, () => this.#sendList(this.#random.pick(HOSTS))],
      [2, true, () => this.#delete(guest)],
    ];
    return this.#random.pick(
      steps.flatMap(([weight, isPossible, take]) => Array(isPossible ? weight : 0).fill(take)),
    )();
  }

  #begin(what: string, { id, realm, host }: Guest): void {
    this.site.steps.push(`${id} of ${realm.name}, on ${host}: ${what}`);
    this.#count(what);
  }

  #choose<Way>(what: string, guest: Guest, ways: Record<string, Way>, except: string[] = []): Way {
    const name = this.#random.pick(Object.keys(ways).filter((each) => !except.includes(each)));
    this.#begin(`${what} by ${name}`, guest);
    return ways[name];
  }

  /** A hypervisor has each ID only once. */
  #hostsWithout(id: string): string[] {
    return HOSTS.filter((host) => !this.site.guests.some((guest) => guest.id === id && guest.host === host));
  }

  async #create(): Promise<void> {
    const { guests, realms } = this.site;
    const realm = this.#random.pick(realms.filter(({ next }) => next === undefined));
    const unused = IDS.filter((id) => !guests.some((guest) => guest.id === id && guest.realm === realm));
    const uuid = `abcdef00-0000-4000-8000-${String(++this.#serial).padStart(12, '0')}`;
    const id = this.#random.pick([...unused.filter((each) => this.#hostsWithout(each).length > 0), uuid]);

    const nic = this.#random.below(3) === 0 ? { name: '', mac: undefined, ips: new Map() } : this.#newNic(0);
    const guest = {
      id,
      realm,
      host: this.#random.pick(this.#hostsWithout(id)),
      isRunning: false,
      nics: [nic],
      lastDevice: 0,
    };
    for (const other of guests) {
      if (other.id === id) this.#count(other.realm.vrf === realm.vrf ? 'one ID in two tenants' : 'one ID in two VRFs');
    }
    guests.push(guest);
    await this.#add(guest, nic, 'lan');
  }

  #newNic(device: number): Nic {
    const name = this.#random.pick([`eth${device}`, `net${device}`]);
    return { name, mac: this.#newMac(), ips: new Map() };
  }

  #newMac(): string {
    return `52:54:00:00:00:${(++this.#serial).toString(16).padStart(2, '0')}`;
  }

  #addNic(guest: Guest): Promise<void> {
    const nic = this.#newNic(++guest.lastDevice);
    guest.nics.push(nic);
    return this.#add(guest, nic, this.#random.pick(['lan', 'storage']));
  }

  /** Gives a NIC an address. The guest takes the one address in the output that it did not have. */
  async #add(guest: Guest, nic: Nic, segment: Segment): Promise<void> {
    const had = ipsOf(guest);
    const isNew = had.length === 0;
    const what = isNew ? 'create' : segment === 'lan6' ? 'add IPv6' : 'add a NIC';
    // Exception: a call with neither a name nor a MAC means the first declared NIC in its network, so only a declaration can mean another.
    const isAmbiguous = nic.name === '' && nic.mac === undefined && guest.nics.some(({ ips }) => ips.has(segment));
    const add = isAmbiguous
      ? ADDITIONS['PUT /vms']
      : this.#choose(what, guest, ADDITIONS, nic.name === '' ? [] : ['POST /ip/allocate']);

    const { name: network, prefix } = guest.realm.networks[segment];
    // A host's token starts only the VMs that are recorded for its host.
    const host = isNew && (this.site.hasHostTokens || this.#random.below(2) === 0) ? guest.host : undefined;
    guest.isPlaced ||= host !== undefined;
    const unusedIp = `${prefix}${100 + ++this.#serial}`;
    const output = await add(this.site, { guest, nic, segment, network, host, unusedIp });

    const added = [...new Set(ipsIn(output))].filter((ip) => !had.includes(ip));
    assert.ok(added.length === 1 && added[0].startsWith(prefix), `expected a new address in ${network}: ${added}`);
    nic.ips.set(segment, added[0]);
  }

  async #rename(guest: Guest, nic: Nic): Promise<void> {
    nic.name = `enp${++this.#serial}`;
    await this.#choose('rename a NIC', guest, RENAMINGS)(this.site, guest, nic);
  }

  async #removeNic(guest: Guest, nic: Nic): Promise<void> {
    await this.#choose('remove a NIC', guest, REMOVALS)(this.site, guest, nic);
    guest.nics = guest.nics.filter((each) => each !== nic);
  }

  /** Starts a guest, also after a crash, of which its host has told nobody. */
  async #boot(guest: Guest): Promise<void> {
    const isLibvirt = this.#usesLibvirt(guest);
    this.#begin(isLibvirt ? 'boot under libvirt' : 'boot', guest);
    if (isLibvirt) await startAsLibvirt(this.site, guest, guest.host);
    else for (const nic of guest.nics) await this.#callForNic(guest, nic, guest.host, 'start');
    guest.isRunning = true;
  }

  #usesLibvirt(guest: Guest): boolean {
    return hasUuid(guest) && guest.nics.every(({ mac }) => mac !== undefined) && this.#random.below(2) === 0;
  }

  async #callForNic(guest: Guest, nic: Nic, host: string, verb: string): Promise<void> {
    const output = await this.site.hook(host, [verb, guest.id], hookSettings(guest, nic));
    assert.deepEqual(ipsIn(output), [...nic.ips.values()], `${verb} has printed other addresses than the NIC has`);
  }

  async #stop(guest: Guest): Promise<void> {
    this.#begin('stop', guest);
    await this.site.hook(guest.host, ['stop', guest.id], hookSettings(guest, guest.nics[0]));
    guest.isRunning = false;
    guest.isPlaced = true;
  }

  /** The hosts call the hook once for the guest, whatever NICs it has. */
  async #migrate(guest: Guest, target: string): Promise<void> {
    const { site } = this;
    if (!guest.isRunning) await this.#boot(guest);
    this.#begin('migrate', guest);

    const nic = this.#random.pick(guest.nics);
    if (site.hasHostTokens) {
      const [network] = networksOf(guest, nic.ips.keys());
      const handover = { vm_id: guest.id, network, nic: nic.name, mac: nic.mac, host: target, migrating: true };
      await site.api(guest.host, 'POST /allocations', handover);
    }
    if (this.#usesLibvirt(guest)) await startAsLibvirt(site, guest, target, 'migrate');
    else await this.#callForNic(guest, nic, target, 'migrate-begin');

    await site.hook(guest.host, ['stop', guest.id], hookSettings(guest, nic));
    await this.#callForNic(guest, nic, target, 'migrate-end');
    guest.host = target;
  }

  async #moveCold(guest: Guest, target: string): Promise<void> {
    if (guest.isRunning) await this.#stop(guest);
    if (this.site.hasHostTokens && this.#random.below(2) === 0) return this.#handOver(guest, target);

    const isAssigned = this.site.hasHostTokens || this.#random.below(3) === 0;
    this.#begin(isAssigned ? 'move cold by ippool vm move' : 'move cold by hook', guest);
    if (isAssigned) {
      await this.site.command(guest.realm, 'vm', 'move', guest.id, '--to', target, '--force', '--vrf', guest.realm.vrf);
    }
    guest.host = target;
    await this.#boot(guest);
  }

  /** Moves a stopped guest as the refusal of a host's token advises. */
  async #handOver(guest: Guest, target: string): Promise<void> {
    this.#begin('move cold by a handover', guest);
    const nic = this.#random.pick(guest.nics);
    const settings = { ...hookSettings(guest, nic), IPPOOL_HYPERVISOR: target };
    await this.site.hook(guest.host, ['migrate-begin', guest.id], settings);
    await this.#callForNic(guest, nic, target, 'migrate-end');
    guest.host = target;
    await this.#boot(guest);
  }

  /** With `IPPOOL_RELEASE=stop`, a guest uses whatever its next start prints. Only a declared one must get the same addresses. */
  async #restartReleasing(guest: Guest): Promise<void> {
    const { site } = this;
    await this.#boot(guest);
    const isDeclared = this.#random.below(2) === 0;
    this.#begin(`restart ${isDeclared ? 'a declared guest ' : ''}with a stop that releases`, guest);
    if (isDeclared) await declare(site, guest);

    const settingsOf = (nic: Nic) => ({ ...hookSettings(guest, nic), IPPOOL_RELEASE: 'stop' });
    const settings = settingsOf(guest.nics[0]);
    if (this.#random.below(2) === 0) {
      await site.hook(guest.host, ['stop', guest.id], settings);
    } else {
      this.#begin('repeat a stop that has failed', guest);
      await site.tryHook(guest.host, ['stop', guest.id], { ...settings, IPPOOL_TOKEN: 'x'.repeat(32) });
      await site.tryHook(guest.host, ['offer'], settings);
    }

    for (const nic of guest.nics) {
      const ips = ipsIn(await site.hook(guest.host, ['start', guest.id], settingsOf(nic)));
      if (isDeclared) assert.deepEqual(ips, [...nic.ips.values()], 'a declared NIC has got other addresses');
      for (const [index, segment] of [...nic.ips.keys()].entries()) nic.ips.set(segment, ips[index]);
    }
  }

  /** The guest's host has crashed, and reports no stop. */
  async #takeOver(guest: Guest, target: string): Promise<void> {
    this.#begin('start elsewhere after a crash', guest);
    const settings = { ...hookSettings(guest, guest.nics[0]), IPPOOL_TAKE_OVER: '1' };
    await this.site.hook(target, ['start', guest.id], settings);
    guest.host = target;
    await this.#boot(guest);
  }

  /** Another host has a different guest with the ID of a running one. Its user gives up, and deletes it. */
  async #reuseId(guest: Guest, host: string): Promise<void> {
    await this.#boot(guest);
    this.#begin('another host uses its ID', guest);

    const [nic] = guest.nics;
    const settings = hookSettings(guest, { ...nic, mac: nic.mac && this.#newMac() });
    const { stdout } = await this.site.tryHook(host, ['start', guest.id], settings);
    const shared = ipsIn(stdout).filter((ip) => ipsOf(guest).includes(ip));
    assert.deepEqual(shared, [], `the guests of ${guest.host} and ${host} share an address`);
    await this.site.hook(host, ['destroy', guest.id], settings);
  }

  async #takeFloatingIp(guest: Guest): Promise<void> {
    const { realm } = guest;
    const holder = this.site.guests.find((each) => each.realm === realm && each.floatingIp !== undefined);
    this.#begin(holder && holder !== guest ? 'take over the floating address' : 'take the floating address', guest);

    const { name: network, prefix } = realm.networks.storage;
    const ip = `${prefix}99`;
    const host = this.site.hasHostTokens ? guest.host : undefined;
    await this.site.command(realm, 'allocate', '--floating', ...flags({ vm: guest.id, nic: 'vip', network, ip, host }));
    if (holder) holder.floatingIp = undefined;
    guest.floatingIp = ip;
  }

  /** Begins the renumbering of a realm's `lan`, or ends it. Other steps come in between. */
  async #renumber(realm: Realm): Promise<void> {
    const { site } = this;
    const { name } = realm.networks.lan;
    const guests = site.guests.filter((guest) => guest.realm === realm);
    const nics = guests.flatMap((guest) => guest.nics).filter(({ ips }) => ips.has('lan'));
    site.steps.push(`renumber ${name}`);

    if (realm.next === undefined) {
      realm.next = { name: `lan-${++this.#serial}`, prefix: `10.100.${this.#serial}.` };
      await site.addNetwork(realm, realm.next);
      await site.command(realm, 'renumber', 'start', name, '--to', realm.next.name);
      await site.runRenumberings();
      const pairs = JSON.parse(await site.command(realm, 'renumber', 'addresses', name));
      for (const nic of nics) nic.nextIp = pairs.find(({ old_ip }) => old_ip === nic.ips.get('lan')).new_ip;
      return;
    }

    for (const { id } of guests.filter((guest) => guest.nics.some((nic) => nics.includes(nic)))) {
      await site.command(realm, 'renumber', 'confirm', name, '--vm-id', id);
    }
    await site.runRenumberings();
    await site.command(realm, 'renumber', 'delete', name);

    for (const nic of nics) {
      nic.ips.set('lan', nic.nextIp);
      nic.nextIp = undefined;
    }
    realm.networks.lan = realm.next;
    realm.next = undefined;
    this.#count('renumber');
  }

  /** A host's clean-up releases what two lists have omitted. */
  async #sendList(host: string): Promise<void> {
    const { site } = this;
    site.steps.push(`${host} lists its guests`);
    this.#count('list');

    const live = site.guests.filter((guest) => guest.host === host).map(({ id }) => id);
    const list = { host, live, complete: true, allow_empty: true, grace_seconds: 0, dry_run: false };
    const caller = site.hasHostTokens ? host : site.realms[0];
    for (let round = 0; round < 2; round++) await site.api(caller, 'POST /reconcile', list);
  }

  async #delete(guest: Guest): Promise<void> {
    if (guest.isRunning) await this.#stop(guest);
    await this.#choose('delete', guest, DELETIONS)(this.site, guest);
    this.site.guests = this.site.guests.filter((each) => each !== guest);
  }
}
