/*
 * This folder makes a dnsmasq serve DHCP and DNS for a list of addresses, each a `DnsmasqEntry` (`entry.ts`). It never starts dnsmasq.
 *
 * `Files` (`files.ts`) turns the entries into files, after `mac-claims.ts` and `name-claims.ts` have resolved competing MACs and names.
 * `Dnsmasq.sync` writes the changed files, reloads dnsmasq if necessary, confirms with a DNS query that it has read them (`datagrams.ts`),
 * and releases stale leases. `Keeper` (`keeper.ts`) schedules and retries the syncs.
 */

import { accessSync, closeSync, constants, existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { lockFolder } from '../../../base/process/folder.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import {
  type Configuration,
  configurationOf,
  isDynamicIn,
  isStaticFor,
  needsUntaggedOptions,
  resolverFamiliesOf,
  staticHostsOf,
  systemConfiguration,
} from './configuration.ts';
import {
  barrier,
  drainDhcp,
  hasTentativeAddress,
  isIn,
  keepsOldNames,
  NoAnswer,
  sendDhcpRelease,
  versionIn,
} from './datagrams.ts';
import { type DnsmasqEntry, type DnsmasqSubnet, type OwnSettings, routedGatewayOf } from './entry.ts';
import { type DnsmasqChange, Files, unwritable } from './files.ts';
import { createDnsmasqFolder, readIfExists } from './folder.ts';
import { devicesIn, readOwnAddresses, spansSubnet } from '../../../base/linux/own-addresses.ts';
import { allowsLabels } from './lease-labels.ts';
import { type DnsmasqLease, parseExpiries, parseLeases } from './leases.ts';
import { findServers, Listeners, NO_ANSWERS, type QueriedAddress } from './listeners.ts';
import { LocalNames } from './local-names.ts';
import type { MacConflict } from './mac-claims.ts';
import { bootsByHttp } from './options.ts';
import { defaultPidFile, findDnsmasq, reload } from './process.ts';
import { type DnsmasqPin, pinsOf } from './static-hosts.ts';
import { requireLinux } from '../../../base/process/platform.ts';

/** How long a pass waits for dnsmasq between two files, in milliseconds. It is short, because a VM's start may wait for the next pass. */
const CATCH_UP_MS = 500;

/** Where a running dnsmasq got its ranges: from our current configuration file, an earlier version of it, or another program's files. */
type Source = 'current' | 'outdated' | 'foreign';

/** What this host needs before it serves all of a subnet: another netmask on the bridge, or a restart of dnsmasq. */
interface Coverage {
  readonly cidr: string;
  readonly needs: ('netmask' | 'restart')[];
}

/** One reading of the lease file. */
interface LeaseFile {
  readonly text: string;
  readonly leases: readonly DnsmasqLease[];
  /** The expiry of each lease, by address. */
  readonly expiries: ReadonlyMap<string, string>;
}

/** Keeps an externally managed dnsmasq in step with a list of entries. Change {@link files}, and then call {@link sync}. */
export class Dnsmasq {
  readonly files: Pick<Files, 'get' | 'nameFaultAt' | 'set' | 'replace' | 'configPath'>;
  readonly listeners: Pick<Listeners, 'unreached' | 'withoutDns' | 'whyUnreached'>;
  readonly #files: Files;
  readonly #localNames: LocalNames;
  readonly #listeners: Listeners;
  readonly #own: OwnSettings;
  readonly #pidFile: string;
  readonly #leasesFile: string;
  readonly #lock: number;
  readonly #restartCommand: string | undefined;
  /** The addresses whose leases are out of date, each with its former MAC. An address stays here until dnsmasq has applied the change. */
  readonly #changed = new Map<string, string | undefined>();
  #needsReload = false;
  /** Whether a name has been removed or replaced since the last reload. */
  #hasDroppedName = false;
  #staticConflicts: readonly MacConflict[] = [];
  /** Whether dnsmasq has confirmed everything, and its leases have been checked since. */
  #isSettled = false;
  /** The subnets at dnsmasq's last confirmation. A subnet that has been removed since then may still have leases to release. */
  #formerSubnets: readonly DnsmasqSubnet[] = [];
  /** A subnet in which dnsmasq answered at its last confirmation. */
  #answeredIn: DnsmasqSubnet | undefined;
  /** The CIDRs of the subnets whose ranges the running dnsmasq has read. */
  #loaded: ReadonlySet<string> = new Set();
  #pid: number | undefined;
  #version = NaN;
  /** Counts the changes of the files. */
  #changes = 0;
  #lastRead: { readonly pid: number; readonly configuration: Configuration } | undefined;
  #lastLeases: LeaseFile | undefined;
  #isBehind = true;
  #isServing = false;
  #isSilent = false;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<string | undefined> | undefined;

  private constructor(dir: string, own: OwnSettings, lock: number, restartCommand: string | undefined) {
    this.#restartCommand = restartCommand;
    this.#own = own;
    this.#pidFile = own.pidFile ?? defaultPidFile(dir);
    this.#leasesFile = own.leasesFile ?? join(dir, 'leases');
    this.#lock = lock;
    this.files = this.#files = new Files(dir, own, {
      ownAddresses: readOwnAddresses,
      leaseEnds: () => this.#leaseEnds(),
      hasOtherServersFile: () => this.#hasOtherServersFile(),
      catchUp: () => this.#catchUp(),
    });
    this.listeners = this.#listeners = new Listeners();
    this.#localNames = new LocalNames(this.#files);
  }

  /**
   * Creates the folder and locks it, but changes none of its files.
   *
   * @param restartCommand starts or restarts this dnsmasq; it only appears in messages
   * @throws PoolError `usage`, `data_locked`
   */
  static async open(path: string, own: OwnSettings = {}, restartCommand?: string): Promise<Dnsmasq> {
    requireLinux('--dnsmasq');

    const dir = resolve(path);
    const lock = await lockFolder(dir, {
      create: () => {
        createDnsmasqFolder(dir);
        accessSync(dir, constants.W_OK);
      },
      unusable: (cause) => new PoolError('usage', unwritable(dir, cause), { field: '--dnsmasq' }, cause),
      locked: () =>
        new PoolError('data_locked', `Another ippool process uses ${dir}. Stop it, or use another --dnsmasq folder`),
    });
    return new Dnsmasq(dir, own, lock, restartCommand);
  }

  /**
   * Resolves when dnsmasq serves everything that was set before this call. Calls that arrive during a pass share the next pass, and so a
   * single reload.
   *
   * @returns undefined on success, or else the problem and its remedy. The next call does the remaining work
   */
  sync(): Promise<string | undefined> {
    this.#next ??= this.#last.then(async () => {
      this.#next = undefined;
      try {
        const problem = await this.#pass();
        this.#isBehind = false;
        this.#isSilent = false;
        return problem;
      } catch (error) {
        this.#isBehind = true;
        this.#isSilent = error instanceof NoAnswer;
        this.#isServing = false;
        return (error as Error).message;
      }
    });
    this.#last = this.#next;
    return this.#next;
  }

  /** Returns, for each subnet, what this host still needs in order to serve all of it. */
  get coverage(): Coverage[] {
    const addresses = readOwnAddresses();
    return this.#files.subnets.map((subnet) => {
      const { cidr } = subnet;
      const hasOnlyGateway = routedGatewayOf(subnet) !== undefined && devicesIn(cidr, addresses).length === 0;
      const needs: Coverage['needs'] = hasOnlyGateway || spansSubnet(cidr, addresses) ? [] : ['netmask'];
      if (!this.#isServing || !this.#loaded.has(formatCidr(cidr))) needs.push('restart');
      return { cidr: formatCidr(cidr), needs };
    });
  }

  /** The MACs that dnsmasq cannot serve properly. */
  get conflicts(): readonly MacConflict[] {
    return [...this.#files.conflicts, ...this.#staticConflicts];
  }

  /** The addresses whose DHCP files could not be written because the disk is full. */
  get unwritten(): readonly string[] {
    return this.#files.unwritten;
  }

  /** Whether the last {@link sync} has failed in a way that may leave dnsmasq serving a removed entry. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Whether a running dnsmasq has confirmed the last {@link sync}, which may still have found a fault in its configuration. */
  get isServing(): boolean {
    return this.#isServing;
  }

  /** Whether the dnsmasq process exists now. */
  get isRunning(): boolean {
    return findDnsmasq(this.#pidFile) !== undefined;
  }

  /** Whether the last {@link sync} has failed only because dnsmasq did not answer in time. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** Whether our configuration file has not been written yet. */
  get isNew(): boolean {
    return !existsSync(this.#files.configPath);
  }

  /** Reads the addresses of the static hosts that do not come from ippool. They are unknown while dnsmasq is not running. */
  pins(): DnsmasqPin[] | undefined {
    try {
      const pid = findDnsmasq(this.#pidFile);
      return pid === undefined ? undefined : pinsOf(staticHostsOf(this.#configurationOf(pid)));
    } catch {
      return undefined; // `sync` reports a PID file that cannot be read
    }
  }

  /** When each lease ends, by address. A lease may be missing while dnsmasq writes its file. */
  expiries(): ReadonlyMap<string, string> {
    return this.#readLeases().expiries;
  }

  /** Returns the IPv4 leases. IPv6 leases are left out, because they have no MAC. */
  leases(): { ip: string; mac: string; expiry: string }[] {
    const { leases, expiries } = this.#readLeases();
    return leases.flatMap((lease) =>
      'mac' in lease ? { ip: lease.ip, mac: lease.mac, expiry: expiries.get(lease.ip) ?? '' } : [],
    );
  }

  /** Makes the next {@link sync} repair the files, and check all leases. */
  repair(): void {
    this.#files.distrust();
    this.#isSettled = false;
  }

  /** Unlocks the folder after the last pass. The files stay, so guests keep renewing their leases. */
  async close(): Promise<void> {
    await this.#last;
    closeSync(this.#lock);
  }

  /**
   * Writes the files, and waits for dnsmasq.
   *
   * @returns why dnsmasq may not serve the current entries. Even then, it no longer serves any entry that was removed.
   */
  async #pass(): Promise<string | undefined> {
    // Subnets that are set during this pass may not be in the files yet.
    const written = this.#files.subnets;
    const changes = this.#changes;
    const running = findDnsmasq(this.#pidFile);
    if (running !== undefined) this.#adaptFilesTo(this.#configurationOf(running));
    const noSpace = await this.#files.write(this.#note, () => this.#readLeases().leases);

    const pid = findDnsmasq(this.#pidFile);
    if (pid === undefined) {
      this.#listeners.noteNotRunning();
      this.#staticConflicts = [];
      this.#isServing = false;
      return `dnsmasq is not running: ${this.#pidFile} does not name a dnsmasq process. ${this.#howToStart()}`;
    }

    const configuration = this.#configurationOf(pid);
    this.#staticConflicts = this.#files.conflictsWith(staticHostsOf(configuration));
    if (pid === this.#pid && this.#changes === changes) {
      this.#needsReload ||= this.#localNames.update(configuration, this.#version);
    }
    // A process that we have not reloaded yet may still know files that were removed before a crash.
    if (pid !== this.#pid || this.#needsReload) this.#reload(pid);
    if (!this.#isSettled && !(await this.#settle(pid))) return this.#pass();

    this.#isServing = true;
    const { ranges } = configuration;
    const source = this.#sourceOf(configuration);
    const isLoaded = ({ cidr }: DnsmasqSubnet) =>
      source === 'foreign' ? ranges.some((range) => isStaticFor(cidr, range)) : source === 'current';
    this.#loaded = new Set(written.filter(isLoaded).map(({ cidr }) => formatCidr(cidr)));

    const fault = this.#misconfiguration(configuration, source);
    return noSpace ?? (fault && `${fault}${this.#howToRestart()}`);
  }

  #adaptFilesTo(configuration: Configuration): void {
    const files = this.#files;
    files.omitDefaultResolvers(resolverFamiliesOf(configuration));
    files.omitTags(files.subnets.filter(({ cidr }) => needsUntaggedOptions(cidr, configuration.ranges)));
    files.allowLabels(allowsLabels(configuration, [files.configPath, files.tagsPath]));
  }

  #howToStart(): string {
    if (this.#restartCommand !== undefined) return `Start it with: ${this.#restartCommand}`;
    return this.#own.pidFile === undefined
      ? `Start it with --conf-file=${this.#files.configPath}`
      : 'Start it with systemctl start dnsmasq, or with virsh net-start NETWORK if it belongs to libvirt';
  }

  #howToRestart(): string {
    return this.#restartCommand === undefined
      ? ', for example with: systemctl restart dnsmasq'
      : ` with: ${this.#restartCommand}`;
  }

  /** Caches the configuration by process ID, because dnsmasq reads it only when it starts. */
  #configurationOf(pid: number): Configuration {
    if (this.#lastRead?.pid !== pid) this.#lastRead = { pid, configuration: configurationOf(pid) };
    return this.#lastRead.configuration;
  }

  /** Whether dnsmasq has a `servers-file` besides ours. It bypasses the cached configuration, because the answer is for the next start. */
  #hasOtherServersFile(): boolean {
    const pid = findDnsmasq(this.#pidFile);
    if (pid === undefined) return this.isNew && systemConfiguration().serverFiles.length > 0;
    return configurationOf(pid).serverFiles.length > (this.isNew ? 0 : 1);
  }

  #sourceOf({ files }: Configuration): Source {
    const { configPath } = this.#files;
    if (this.#own.pidFile !== undefined && !files.includes(configPath)) return 'foreign';
    return this.#hasChangedSinceStart(configPath) ? 'outdated' : 'current';
  }

  #hasChangedSinceStart(path: string): boolean {
    return statSync(path).mtimeMs > statSync(this.#pidFile).mtimeMs;
  }

  #reload(pid: number): void {
    this.#isSettled = false;
    reload(pid);
    this.#pid = pid;
    this.#needsReload = false;
    this.#hasDroppedName = false;
  }

  /** Describes a fault in dnsmasq's configuration, if there is one. Each text ends with the advice to restart dnsmasq. */
  #misconfiguration({ files, ranges }: Configuration, source: Source): string | undefined {
    const { configPath, tagsPath, subnets } = this.#files;
    for (const { cidr } of subnets) {
      const range = ranges.find((each) => isDynamicIn(cidr, each));
      if (range === undefined) continue;
      const cause = `dnsmasq has a dynamic range in ${formatCidr(cidr)} (dhcp-range=${range}), so guests may get other addresses than theirs`;
      return `${cause}. Remove that range, and restart dnsmasq`;
    }
    if (source === 'foreign' && !files.includes(tagsPath) && this.#files.needsTags) {
      return `dnsmasq ignores primary NICs and boot_file_uefi. Add conf-file=${tagsPath} to its configuration, and restart it`;
    }
    // An upgrade may add tags. The running dnsmasq needs them only for HTTP boot.
    if (subnets.some(bootsByHttp) && this.#hasChangedSinceStart(tagsPath)) {
      return `Guests cannot boot by HTTP, because ${tagsPath} has changed since dnsmasq started. Restart dnsmasq`;
    }
    return source === 'outdated' ? `${configPath} has changed since dnsmasq started. Restart dnsmasq` : undefined;
  }

  readonly #note = ({ ip, formerMac, needsReload = false, dropsName = false }: DnsmasqChange): void => {
    this.#isSettled = false;
    this.#changes++;
    this.#needsReload ||= needsReload;
    this.#hasDroppedName ||= dropsName;
    if (ip !== undefined) this.#changed.set(ip, this.#changed.get(ip) ?? formerMac);
  };

  /**
   * Waits until dnsmasq has read the files, and then releases stale leases. If released earlier, their clients could get them again.
   *
   * @returns false if the process has ended before it answered
   */
  async #settle(pid: number): Promise<boolean> {
    const { subnets } = this.#files;
    const cidrs = subnets.map(({ cidr }) => cidr);
    // A tentative address is no fault: dnsmasq will listen on it by itself when a guest starts.
    const idle = cidrs.filter(hasTentativeAddress);
    const hasEnded = () => findDnsmasq(this.#pidFile) !== pid;
    const answers = await findServers([...this.#formerSubnets, ...subnets]).catch((error: unknown) => {
      if (hasEnded()) return NO_ANSWERS;
      throw error;
    });

    const { servers } = answers;
    const unanswered = cidrs.filter((cidr) => !servers.some((server) => server.cidr === cidr));
    if (unanswered.length > 0 && hasEnded()) return false;
    const unreached = unanswered.filter((cidr) => !idle.includes(cidr));
    const closed = this.#listeners.note(pid, answers, unreached);
    this.#answeredIn = subnets.find(({ cidr }) => servers.some((server) => server.cidr === cidr));

    const [first] = servers;
    if (first) {
      this.#version = versionIn(first.answer);
      this.#localNames.distrust();
      if (this.#hasDroppedName && keepsOldNames(first.answer)) this.#reload(pid);
      await drainDhcp(first.ip);
    }
    await this.#releaseStaleLeases([...servers, ...closed]);

    const withoutDhcp = unanswered.filter((cidr) => !closed.some((query) => query.cidr === cidr));
    for (const ip of this.#changed.keys()) if (!withoutDhcp.some((cidr) => isIn(cidr, ip))) this.#changed.delete(ip);
    this.#formerSubnets = subnets;
    this.#isSettled = unanswered.length === 0;
    return true;
  }

  /** @param servers the addresses on which dnsmasq serves DHCP */
  async #releaseStaleLeases(servers: readonly QueriedAddress[]): Promise<void> {
    const [first] = servers;
    if (!first) return;

    const stale = await this.#staleLeases(first.ip);
    for (const lease of stale) {
      const server = servers.find(({ cidr }) => isIn(cidr, lease.ip));
      if (!server) continue;
      await sendDhcpRelease(lease, server.ip);
      await barrier(server.ip); // so that the socket of dnsmasq cannot overflow
    }
    // dnsmasq answers a query before it handles a release that has arrived at the same time.
    if (stale.length > 0) await barrier(first.ip);
  }

  /**
   * Returns the leases of changed addresses, the leases that a client with the wrong MAC holds on one of our addresses, and the leases
   * that keep a label which the files no longer have.
   */
  async #staleLeases(server: string): Promise<DnsmasqLease[]> {
    // dnsmasq rewrites the file in place, so one read may miss leases.
    const first = this.#readLeases();
    await barrier(server);
    const stale = new Map<string, DnsmasqLease>();
    for (const [ip, mac] of this.#changed) if (mac !== undefined && !ip.includes(':')) stale.set(ip, { ip, mac });
    for (const lease of [...new Set([first, this.#readLeases()])].flatMap(({ leases }) => leases)) {
      const mac = this.#files.get(lease.ip)?.mac;
      // An IPv6 lease does not name the MAC of its client.
      const isStale = 'mac' in lease ? mac !== undefined && mac !== lease.mac : this.#changed.has(lease.ip);
      const keepsOldLabel = 'mac' in lease && lease.isLabeled === true && !this.#files.hasLabel(lease.ip);
      if (isStale || keepsOldLabel) stale.set(lease.ip, lease);
    }
    return [...stale.values()];
  }

  /**
   * Returns a lookup for the expiry of an entry's lease. dnsmasq rewrites the lease file in place, so one read may miss leases; this reads
   * it both before and after a round trip to dnsmasq.
   */
  async #leaseEnds(): Promise<(entry: DnsmasqEntry) => number> {
    const first = this.#readLeases();
    // A later step of the pass reports a dnsmasq that does not answer.
    if (this.isRunning) await findServers(this.#files.subnets).catch(() => NO_ANSWERS);
    const readings = [first, this.#readLeases()];
    const leases = new Map(readings.flatMap((each) => each.leases).map((lease) => [lease.ip, lease]));
    const expiries = new Map(readings.flatMap((each) => [...each.expiries]));
    return ({ ip, mac }) => {
      const lease = leases.get(ip);
      return lease && (!('mac' in lease) || lease.mac === mac) ? Number(expiries.get(ip) ?? 0) : 0;
    };
  }

  /** Sends one query, and returns whether dnsmasq has answered it soon. A later step of the pass reports a failure. */
  async #catchUp(): Promise<boolean> {
    if (!this.#isServing || !this.#answeredIn) return false;
    const { servers } = await findServers([this.#answeredIn], CATCH_UP_MS).catch(() => NO_ANSWERS);
    return servers.length > 0;
  }

  /** Always reads the file, but parses it only if it has changed. */
  #readLeases(): LeaseFile {
    const text = readIfExists(this.#leasesFile) ?? '';
    if (this.#lastLeases?.text !== text) {
      this.#lastLeases = { text, leases: parseLeases(text), expiries: parseExpiries(text) };
    }
    return this.#lastLeases;
  }
}
