/*
 * The life of some domains of libvirt, as its calls show it to the hook. The run knows only what each guest has. A guest takes the addresses
 * that are on record after its first start, and keeps them until it is deleted.
 */
import assert from 'node:assert/strict';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Random } from '../random.ts';
import { type Guest, ipsOf, type Nic } from './guest.ts';
import { HOSTS, Site } from './site.ts';
import { domainOf, flags, hookSettings, startAsLibvirt } from './ways.ts';

interface Domain extends Guest {
  name: string;
  /** The hosts whose libvirt defines it. A transient domain has none. */
  readonly definedOn: Set<string>;
  isSaved: boolean;
  /** Whether a user has allocated its addresses. */
  readonly isImported: boolean;
}

const MAX_DOMAINS = 6;

export const DOMAIN_CASES = [
  ...['defined', 'transient'].flatMap((kind) => [`create a ${kind} domain`, `import a ${kind} domain`]),
  'start',
  'shut down',
  'shut down while the server is down',
  'save',
  'save and wake without a reason',
  'fail to wake',
  'wake',
  'wake on another host',
  'rename',
  'undefine while it runs or is saved',
  'undefine',
  'undefine a copy on another host',
  'give its name to another domain',
  'migrate',
  'migrate while the source cannot report',
  'fail to migrate',
  'fail to start on another host',
  'move cold',
  'reboot',
  'abandon a start',
  'take the floating address',
];

/** The steps of one seed. Odd seeds have host tokens. */
export class DomainRun {
  readonly site: Site;
  readonly #random: Random;
  readonly #count: (name: string) => void;
  #serial = 0;

  constructor(seed: number, count: (name: string) => void) {
    this.site = new Site(seed % 2 === 1);
    this.#random = new Random(seed);
    this.#count = count;
  }

  get #domains(): Domain[] {
    return this.site.guests;
  }

  async run(steps: number): Promise<void> {
    try {
      await this.site.open();
      for (let step = 0; step < steps; step++) {
        await this.#step();
        await this.site.check();
      }
    } finally {
      this.site.close();
    }
  }

  #step(): Promise<void> {
    const domains = this.#domains;
    if (domains.length === 0 || this.#random.below(2 * MAX_DOMAINS) < MAX_DOMAINS - domains.length) {
      return this.#create();
    }

    const domain = this.#random.pick(domains);
    const { isRunning, isSaved, definedOn, host } = domain;
    const other = this.#random.pick(HOSTS.filter((each) => each !== host));
    const isDefined = definedOn.has(host);
    const isOff = !isRunning && !isSaved;
    const steps: [weight: number, isPossible: boolean, take: () => Promise<void>][] = [
      [4, isOff, () => this.#start(domain)],
      [4, isRunning, () => this.#shutDown(domain)],
      [2, isRunning, () => this.#save(domain)],
      [1, isRunning, () => this.#saveWithoutReason(domain)],
      [1, isSaved, () => this.#failToWake(domain)],
      [4, isSaved, () => this.#wake(domain, isDefined || this.#isOneIn(2) ? host : other)],
      [2, isOff && definedOn.size === 1, () => this.#rename(domain)],
      [2, isDefined, () => this.#undefine(domain)],
      [3, definedOn.has(other), () => this.#undefineCopy(domain, other)],
      [3, isRunning, () => this.#migrate(domain, other)],
      [1, isRunning, () => this.#failToMigrate(domain, other)],
      [3, true, () => this.#failToStart(domain, other)],
      [3, isOff, () => this.#moveCold(domain, other)],
      [1, true, () => this.#reboot(host)],
      [3, isOff, () => this.#abandonStart(domain, other)],
      [1, isDefined, () => this.#takeFloatingIp(domain)],
    ];
    return this.#random.pick(
      steps.flatMap(([weight, isPossible, take]) => Array(isPossible ? weight : 0).fill(take)),
    )();
  }

  #isOneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #begin(what: string, { id, host }: Domain): void {
    this.site.steps.push(`${id} on ${host}: ${what}`);
    this.#count(what);
  }

  #fileOf({ name }: Domain, host: string): string {
    return join(this.site.domainsOf(host), `${name}.xml`);
  }

  #define(domain: Domain, host: string): void {
    writeFileSync(this.#fileOf(domain, host), domainOf(domain)[1]);
    domain.definedOn.add(host);
  }

  #removeDefinition(domain: Domain, host: string): void {
    rmSync(this.#fileOf(domain, host), { force: true });
    domain.definedOn.delete(host);
  }

  /** Makes one of libvirt's calls, which may fail. */
  #call(domain: Domain, host: string, operation: string, reason = '-') {
    const args = [domain.name, operation, operation === 'release' ? 'end' : 'begin', reason];
    return this.site.tryHook(host, args, ...domainOf(domain));
  }

  async #whileDown(calls: () => Promise<unknown>): Promise<void> {
    this.site.service.isDown = true;
    await calls();
    this.site.service.isDown = false;
  }

  /** Makes a host call for another reason: its timer runs, or another of its domains restarts. */
  async #callAgain(host: string): Promise<void> {
    const other = this.#domains.find((each) => each.host === host && !each.isRunning && !each.isSaved);
    if (other && this.#isOneIn(2)) await this.#start(other);
    else await this.site.hook(host, ['offer']);
  }

  async #create(name = `vm${++this.#serial}`, host = this.#random.pick(HOSTS), isDefined = !this.#isOneIn(3)) {
    const { site } = this;
    const realm = site.realms[0];
    const nics: Nic[] = ['lan', 'storage'].slice(this.#random.below(2)).map((segment, index) => ({
      name: `eth${index}`,
      mac: `52:54:00:00:00:${(++this.#serial).toString(16).padStart(2, '0')}`,
      ips: new Map([[segment, `${realm.networks[segment].prefix}${100 + this.#serial}`]]),
    }));
    const id = `abcdef00-0000-4000-8000-${String(this.#serial).padStart(12, '0')}`;
    const isImported = this.#isOneIn(3);
    const domain = { id, name, realm, host, nics, lastDevice: 0, isImported, definedOn: new Set(), isSaved: false };
    this.#begin(`${isImported ? 'import' : 'create'} a ${isDefined ? 'defined' : 'transient'} domain`, domain);

    const rows = nics.map(({ name, mac, ips }) => ({
      vm_id: id,
      nic: name,
      mac,
      ip: [...ips.values()][0],
      vrf: realm.vrf,
    }));
    if (isImported) await site.import(realm, rows);
    if (isDefined) this.#define(domain, host);
    await startAsLibvirt(site, domain, host);
    domain.isRunning = true;
    site.guests.push(domain);
    if (isImported) return;

    for await (const { mac, ip } of site.service.client.allocations.list({ vm_id: id })) {
      const { ips } = nics.find((nic) => nic.mac === mac);
      ips.set([...ips.keys()][0], ip);
    }
  }

  async #start(domain: Domain): Promise<void> {
    this.#begin('start', domain);
    await startAsLibvirt(this.site, domain, domain.host);
    domain.isRunning = true;
  }

  async #shutDown(domain: Domain): Promise<void> {
    const { host } = domain;
    const isUnheard = this.#isOneIn(4);
    this.#begin(isUnheard ? 'shut down while the server is down' : 'shut down', domain);

    const release = () => this.#call(domain, host, 'release', this.#random.pick(['shutdown', 'destroyed', '-']));
    await (isUnheard ? this.#whileDown(release) : release());
    domain.isRunning = false;
    if (!domain.definedOn.has(host)) await this.#end([domain], () => (isUnheard ? this.#callAgain(host) : undefined));
    else if (isUnheard) await this.#callAgain(host);
  }

  /** These domains no longer exist. After `notice`, only the addresses that a user has allocated are left, and the user releases those. */
  async #end(domains: readonly Domain[], notice: () => Promise<void> | undefined): Promise<void> {
    const { site } = this;
    const others = this.#domains.filter((each) => !domains.includes(each));
    site.guests = others;
    await notice();

    const kept = domains.filter(({ isImported }) => isImported);
    const floating = domains.filter(({ isImported, floatingIp }) => !isImported && floatingIp);
    site.guests = [...others, ...kept, ...floating.map((each) => ({ ...each, nics: [] }))];
    await site.check();

    site.guests = others;
    for (const domain of [...kept, ...floating]) await site.command(domain.realm, 'release', '--vm', domain.id);
    for (const domain of domains) for (const host of domain.definedOn) this.#removeDefinition(domain, host);
  }

  async #save(domain: Domain): Promise<void> {
    this.#begin('save', domain);
    await this.#call(domain, domain.host, 'release', 'saved');
    Object.assign(domain, { isRunning: false, isSaved: true });
  }

  /** libvirt names no reason before 10.5. The strategy `lowest` would give the guest any lower address that is free. */
  async #saveWithoutReason(domain: Domain): Promise<void> {
    this.#begin('save and wake without a reason', domain);
    await this.#call(domain, domain.host, 'release');
    await startAsLibvirt(this.site, domain, domain.host, 'restore');
  }

  async #failToWake(domain: Domain): Promise<void> {
    this.#begin('fail to wake', domain);
    for (const operation of ['restore', 'prepare']) await this.#call(domain, domain.host, operation);
    await this.#call(domain, domain.host, 'release', 'failed');
  }

  async #wake(domain: Domain, host: string): Promise<void> {
    this.#begin(host === domain.host ? 'wake' : 'wake on another host', domain);
    await startAsLibvirt(this.site, domain, host, 'restore');
    Object.assign(domain, { host, isRunning: true, isSaved: false });
  }

  async #rename(domain: Domain): Promise<void> {
    this.#begin('rename', domain);
    const former = this.#fileOf(domain, domain.host);
    domain.name = `vm${++this.#serial}`;
    renameSync(former, this.#fileOf(domain, domain.host));
    await this.#callAgain(domain.host);
  }

  async #undefine(domain: Domain): Promise<void> {
    const { host, name } = domain;
    const isOff = !domain.isRunning && !domain.isSaved;
    this.#begin(isOff ? 'undefine' : 'undefine while it runs or is saved', domain);
    this.#removeDefinition(domain, host);
    if (!isOff) return this.#callAgain(host);

    const isReplaced = domain.definedOn.size === 0 && this.#isOneIn(2);
    if (isReplaced) this.#count('give its name to another domain');
    await this.#end([domain], () => (isReplaced ? this.#create(name, host, true) : this.#callAgain(host)));
  }

  async #undefineCopy(domain: Domain, host: string): Promise<void> {
    this.#begin('undefine a copy on another host', domain);
    this.#removeDefinition(domain, host);
    await this.#callAgain(host);
  }

  /** A host's token needs a handover for a guest that runs. */
  async #beginMigration(domain: Domain, target: string): Promise<void> {
    const { site } = this;
    const settings = { ...hookSettings(domain, domain.nics[0]), IPPOOL_NIC: '', IPPOOL_HYPERVISOR: target };
    if (site.hasHostTokens) await site.hook(domain.host, ['migrate-begin', domain.id], settings);
    await startAsLibvirt(site, domain, target, 'migrate');
  }

  async #migrate(domain: Domain, target: string): Promise<void> {
    const source = domain.host;
    const isUnheard = this.#isOneIn(3);
    this.#begin(isUnheard ? 'migrate while the source cannot report' : 'migrate', domain);
    await this.#beginMigration(domain, target);
    if (this.#isOneIn(3)) {
      await this.#failToStart(
        domain,
        HOSTS.find((host) => host !== source && host !== target),
      );
    }

    if (!this.#isOneIn(3)) this.#define(domain, target);
    if (this.#isOneIn(2)) this.#removeDefinition(domain, source);
    const release = () => this.#call(domain, source, 'release', 'migrated');
    await (isUnheard ? this.#whileDown(release) : release());
    domain.host = target;

    if (this.#isOneIn(2)) await this.#failToStart(domain, source);
    if (isUnheard) await this.#callAgain(source);
  }

  async #failToMigrate(domain: Domain, target: string): Promise<void> {
    this.#begin('fail to migrate', domain);
    await this.#beginMigration(domain, target);
    await this.#call(domain, target, 'release', 'failed');
  }

  /** A mistaken start, which fails on the lock of the disk if the hook lets it pass. */
  async #failToStart(domain: Domain, host: string): Promise<void> {
    this.#begin('fail to start on another host', domain);
    if (this.#isOneIn(2)) this.#define(domain, host);
    await this.#call(domain, host, 'prepare');
    await this.#call(domain, host, 'release', 'failed');
  }

  async #moveCold(domain: Domain, target: string): Promise<void> {
    this.#begin('move cold', domain);
    const source = domain.host;
    this.#define(domain, target);
    domain.host = target;
    await this.#start(domain);

    if (this.#isOneIn(2)) await this.#undefineCopy(domain, source);
  }

  /** The host loses power. Its transient domains are gone, unless they are saved. */
  async #reboot(host: string): Promise<void> {
    this.#count('reboot');
    this.site.reboot(host);
    const ended = this.#domains.filter((each) => each.host === host && each.isRunning);
    for (const domain of ended) domain.isRunning = false;
    await this.#end(
      ended.filter(({ definedOn }) => !definedOn.has(host)),
      () => this.#callAgain(host),
    );
  }

  /** One host gives up a start during a stall, and another starts the domain. The first host's requests are read last. */
  async #abandonStart(domain: Domain, other: string): Promise<void> {
    const { service } = this.site;
    const [first, second] = this.#isOneIn(2) ? [domain.host, other] : [other, domain.host];
    this.#begin('abandon a start', domain);

    service.isStalled = true;
    const { code } = await this.#call(domain, first, 'prepare');
    assert.equal(code, 1);
    service.isStalled = false;

    this.#define(domain, second);
    domain.host = second;
    await this.#start(domain);
    await this.#whileDown(() => this.#call(domain, first, 'release', 'failed'));
    await service.runStalled();

    await this.#undefineCopy(domain, first);
    const [{ host, migrating_to }] = await Array.fromAsync(
      service.client.allocations.list({ ip: ipsOf(domain)[0], vrf: 'default' }),
    );
    assert.deepEqual([host, migrating_to ?? undefined], [second, undefined], 'the abandoned start has moved the guest');
  }

  async #takeFloatingIp(domain: Domain): Promise<void> {
    this.#begin('take the floating address', domain);
    const { name: network, prefix } = domain.realm.networks.storage;
    const ip = `${prefix}99`;
    const host = this.site.hasHostTokens ? domain.host : undefined;
    await this.site.command(
      domain.realm,
      'allocate',
      '--floating',
      ...flags({ vm: domain.id, nic: 'vip', network, ip, host }),
    );
    for (const each of this.#domains) each.floatingIp = each === domain ? ip : undefined;
  }
}
