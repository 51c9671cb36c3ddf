import type { Logger } from 'pino';
import type { DnsmasqSettings } from '../config/dnsmasq-settings.ts';
import { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import type { RenumberingTable } from '../plan/renumbering/table.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import type { Delivered } from '../store/delivered.ts';
import { DnsmasqEntries, type DnsmasqEntriesOptions } from './dnsmasq-entries.ts';

/** How long a response waits for dnsmasq; milliseconds. The hook script gives up on a request after 5 s. */
const WAIT_MS = 3000;
/** How often failed work is retried, and a restart of dnsmasq is looked for; milliseconds. */
const RETRY_MS = 2000;
/** How often the files are compared with the pool; milliseconds. */
const REPAIR_MS = 60_000;

const SLOW = `dnsmasq has not confirmed the change within ${WAIT_MS / 1000} s. Repeat the request to wait again`;

type Log = Pick<Logger, 'info' | 'warn'>;

/** @throws PoolError as {@link Dnsmasq.open} */
export async function openDnsmasqSync(
  { dir, vrf }: DnsmasqSettings,
  pool: AddressSpace,
  renumberings: RenumberingTable,
  log: Log,
): Promise<DnsmasqSync> {
  return new DnsmasqSync(await Dnsmasq.open(dir), { pool, renumberings, vrf }, log);
}

/** Keeps dnsmasq in step with the pool, for `serve --dnsmasq`. */
export class DnsmasqSync {
  readonly #dnsmasq: Pick<Dnsmasq, 'files' | 'sync' | 'repair' | 'close'>;
  readonly #entries: DnsmasqEntries;
  readonly #log: Log;
  /** Undefined: not running. Until the pool is loaded, a sync would remove the files of running guests. */
  #timers: NodeJS.Timeout[] | undefined;
  #scheduled: NodeJS.Immediate | undefined;
  #loggedProblem: string | undefined;
  #loggedNetworks: string | undefined;

  constructor(dnsmasq: Pick<Dnsmasq, 'files' | 'sync' | 'repair' | 'close'>, options: DnsmasqEntriesOptions, log: Log) {
    this.#dnsmasq = dnsmasq;
    this.#entries = new DnsmasqEntries(options, dnsmasq.files);
    this.#log = log;
  }

  /** Repairs the files. Call it once the pool is loaded. */
  async start(): Promise<void> {
    this.#timers = [
      setInterval(() => void this.#sync(), RETRY_MS).unref(),
      setInterval(() => this.#dnsmasq.repair(), REPAIR_MS).unref(),
    ];
    await this.served();
  }

  /**
   * Takes note of a delivery that has been applied, and leaves the work to a later turn of the event loop. It is not a listener of
   * the feed, which would call it only after the request that must wait for it has continued.
   */
  add({ events }: Delivered): void {
    if (!this.#entries.note(events) || !this.#timers) return;
    this.#scheduled ??= setImmediate(() => void this.#sync());
  }

  /** Waits a limited time until dnsmasq serves everything that is durable. @returns a warning if it does not */
  readonly served = async (): Promise<string | undefined> => {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<string>((resolve) => (timer = setTimeout(resolve, WAIT_MS, SLOW)));
    const problem = await Promise.race([this.#sync(), late]);
    clearTimeout(timer);
    return problem && `DHCP and DNS may be out of date. ${problem}`;
  };

  async close(): Promise<void> {
    if (this.#scheduled) void this.#sync();
    for (const timer of this.#timers ?? []) clearInterval(timer);
    this.#timers = undefined;
    await this.#dnsmasq.close();
  }

  async #sync(): Promise<string | undefined> {
    clearImmediate(this.#scheduled);
    this.#scheduled = undefined;
    if (!this.#timers) return undefined;
    this.#entries.update();
    this.#logNetworks();
    const problem = await this.#dnsmasq.sync();
    if (problem !== this.#loggedProblem) {
      if (problem === undefined) this.#log.info('dnsmasq is up to date');
      else this.#log.warn(problem);
    }
    this.#loggedProblem = problem;
    return problem;
  }

  #logNetworks(): void {
    const networks = this.#entries.served.join(', ');
    if (networks === this.#loggedNetworks) return;
    this.#loggedNetworks = networks;
    const remedy = 'To add a network of its VRF, run: ippool network update NETWORK --unique-mac';
    if (networks === '') this.#log.warn(`dnsmasq serves no network. ${remedy}`);
    else this.#log.info(`dnsmasq serves ${networks}. ${remedy}`);
  }
}
