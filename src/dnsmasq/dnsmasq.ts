import { accessSync, closeSync, constants, openSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { PoolError } from '../errors.ts';
import { flock } from '../host/flock.ts';
import { formatAddress } from '../net/address.ts';
import { firstHost } from '../net/cidr.ts';
import { localAddressFor, release, roundTrip } from './datagrams.ts';
import { type Change, Files, unwritable } from './files.ts';
import { createFolder, readIfExists } from './folder.ts';
import { type Lease, parseLeases } from './leases.ts';
import { findDnsmasq, reload } from './process.ts';

/** Keeps a dnsmasq that somebody else runs in step with a list of entries: change {@link files}, and then call {@link sync}. */
export class Dnsmasq {
  readonly files: Pick<Files, 'get' | 'set' | 'replace'>;
  readonly #files: Files;
  readonly #dir: string;
  readonly #lock: number;
  /** The addresses whose leases are out of date, each with its former MAC, until dnsmasq has followed. */
  readonly #changed = new Map<string, string | undefined>();
  #needsReload = false;
  /** Whether dnsmasq has confirmed everything, and its leases have been checked since. */
  #isSettled = false;
  #pid: number | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<string | undefined> | undefined;

  private constructor(dir: string, lock: number) {
    this.#dir = dir;
    this.#lock = lock;
    this.files = this.#files = new Files(dir);
  }

  /** Creates the folder and locks it, but changes none of its files. @throws PoolError `usage`, `data_locked` */
  static async open(path: string): Promise<Dnsmasq> {
    const dir = resolve(path);
    let lock: number;
    try {
      createFolder(dir);
      accessSync(dir, constants.W_OK);
      lock = openSync(dir, 'r');
    } catch (error) {
      throw new PoolError('usage', unwritable(dir, error), { field: '--dnsmasq' }, error);
    }
    if (await flock(lock, 0)) return new Dnsmasq(dir, lock);
    closeSync(lock);
    throw new PoolError('data_locked', `Another ippool process uses ${dir}. Stop it, or use another --dnsmasq folder`);
  }

  /**
   * Resolves when dnsmasq serves everything that was set before this call. Calls that arrive during one pass share the next one,
   * and with it one reload.
   *
   * @returns what has prevented that, with the remedy; undefined: nothing. The next call does the remaining work
   */
  sync(): Promise<string | undefined> {
    this.#next ??= this.#last.then(async () => {
      this.#next = undefined;
      try {
        await this.#pass();
        return undefined;
      } catch (error) {
        return (error as Error).message;
      }
    });
    this.#last = this.#next;
    return this.#next;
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

  async #pass(): Promise<void> {
    await this.#files.write(this.#note);
    const pid = findDnsmasq(this.#dir);
    const { configPath } = this.#files;
    if (pid === undefined) {
      const remedy = `Start it with --conf-file=${configPath}`;
      throw new Error(`dnsmasq is not running: ${join(this.#dir, 'pid')} does not name a dnsmasq process. ${remedy}`);
    }
    // A process that we have not reloaded yet may still know files that were removed before a crash.
    if (pid !== this.#pid || this.#needsReload) {
      this.#isSettled = false;
      reload(pid);
      this.#pid = pid;
      this.#needsReload = false;
    }
    if (!this.#isSettled) await this.#settle();
    if (this.#files.needsRestart) throw new Error(`${configPath} has changed since dnsmasq started. Restart dnsmasq`);
  }

  readonly #note = ({ ip, formerMac, needsReload }: Change): void => {
    this.#isSettled = false;
    this.#needsReload ||= needsReload;
    if (ip !== undefined) this.#changed.set(ip, this.#changed.get(ip) ?? formerMac);
  };

  /** Waits until dnsmasq has read the files, and only then releases stale leases: before, their clients could take them again. */
  async #settle(): Promise<void> {
    const server = await this.#findServer();
    const stale = await this.#staleLeases(server);
    for (const lease of stale) {
      await release(lease);
      await roundTrip(server); // so that the socket of dnsmasq cannot overflow
    }
    // dnsmasq answers a query before it handles a release that has arrived at the same time.
    if (stale.length > 0) await roundTrip(server);
    this.#changed.clear();
    this.#isSettled = true;
  }

  /** An address on which dnsmasq has just answered a query. */
  async #findServer(): Promise<string> {
    const [changed] = this.#changed.keys();
    const others = this.#files.subnets.map(({ cidr }) => formatAddress(cidr.family, firstHost(cidr)));
    for (const ip of changed === undefined ? others : [changed, ...others]) {
      const local = await localAddressFor(ip);
      if (local !== undefined && (await roundTrip(local))) return local;
    }
    const remedy =
      'Give the bridge an address in its network, and start dnsmasq with --interface=BRIDGE and with DNS on';
    throw new Error(`dnsmasq does not listen on any network that ippool serves. ${remedy}`);
  }

  /** The leases of addresses that have changed, and those that another client holds on one of our addresses. */
  async #staleLeases(server: string): Promise<Lease[]> {
    // dnsmasq rewrites the file in place, so one read may miss leases.
    const read = () => readIfExists(join(this.#dir, 'leases')) ?? '';
    const first = read();
    await roundTrip(server);
    const stale = new Map<string, Lease>();
    for (const [ip, mac] of this.#changed) if (mac !== undefined && !ip.includes(':')) stale.set(ip, { ip, mac });
    for (const lease of [...new Set([first, read()])].flatMap(parseLeases)) {
      const mac = this.#files.get(lease.ip)?.mac;
      // An IPv6 lease does not name the MAC of its client.
      const isStale = 'mac' in lease ? mac !== undefined && mac !== lease.mac : this.#changed.has(lease.ip);
      if (isStale) stale.set(lease.ip, lease);
    }
    return [...stale.values()];
  }
}
