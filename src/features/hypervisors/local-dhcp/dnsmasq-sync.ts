import { hostname } from 'node:os';
import { WARNING_LIMITS } from '../../../api/values/warning-limits.ts';
import type { DnsmasqSettings } from '../../../config/dnsmasq-settings.ts';
import { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import { type Fault, faultsOf } from '../dnsmasq/faults.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { Keeper } from '../dnsmasq/keeper.ts';
import type { TextLog } from '../../../base/text-log.ts';
import type { NameFault } from '../dnsmasq/name-claims.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { type DhcpServer, type LocalDhcp, SERVER } from '../holds/dhcp-servers.ts';
import { hostAddressProblems } from '../holds/host-addresses.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { Delivered } from '../../../core/store/delivered.ts';
import { DnsmasqEntries, type DnsmasqEntriesOptions } from './dnsmasq-entries.ts';
import { findGaps, type Gap } from './dnsmasq-gaps.ts';

/** How long a response waits for dnsmasq; milliseconds. The hook script gives up on a request after 5 s. */
const WAIT_MS = 3000;

const SLOW = `dnsmasq has not confirmed the change within ${WAIT_MS / 1000} s. Repeat an allocation to wait again`;
/** The warning for a token with limited scope, which must not learn the server's paths or other users' VMs. */
const GENERIC = 'Ask the operator of ippool, whose log has the cause';

const SCOPE: Scope = { actor: 'ippool', requestId: 'dnsmasq' };

type Target = Pick<
  Dnsmasq,
  'files' | 'listeners' | 'conflicts' | 'expiries' | 'coverage' | 'sync' | 'repair' | 'close'
>;

/** @throws PoolError as {@link Dnsmasq.open} */
export async function openDnsmasqSync(
  { dir, vrf }: DnsmasqSettings,
  state: Omit<DnsmasqEntriesOptions, 'vrf'>,
  log: TextLog,
): Promise<DnsmasqSync> {
  return new DnsmasqSync(await Dnsmasq.open(dir), { ...state, vrf }, log);
}

/** Keeps dnsmasq in step with the pool, for `serve --dnsmasq`. */
export class DnsmasqSync implements LocalDhcp {
  readonly #dnsmasq: Target;
  readonly #keeper: Keeper;
  readonly #entries: DnsmasqEntries;
  readonly #options: DnsmasqEntriesOptions;
  readonly #log: TextLog;
  /** The networks that each request has affected, keyed by the request's scope. */
  readonly #affected = new WeakMap<Scope, { readonly networks: Set<string>; isServed: boolean }>();
  #gaps: readonly Gap[] = [];
  #loggedNetworks: string | undefined;
  #hosts: Pick<Hosts, 'reserveAddresses'> | undefined;
  /** The problems with this machine's addresses, as of the last attempt to reserve them. */
  #addressGaps: readonly Gap[] = [];
  #reserving = Promise.resolve();
  #isReserveQueued = false;

  constructor(dnsmasq: Target, options: DnsmasqEntriesOptions, log: TextLog) {
    this.#dnsmasq = dnsmasq;
    this.#entries = new DnsmasqEntries(options, dnsmasq.files);
    this.#options = options;
    this.#log = log;
    const before = () => {
      this.#entries.update();
      this.#logNetworks();
      // Queue at most one run of `#reserve`, so that the syncs of concurrent requests share one read of the network interfaces.
      if (!this.#isReserveQueued) this.#reserving = this.#reserving.then(() => this.#reserve());
      this.#isReserveQueued = true;
      this.#updateGaps(); // a request whose wait times out needs the gaps too
    };
    this.#keeper = new Keeper(dnsmasq, {
      log,
      waitMs: WAIT_MS,
      slowText: SLOW,
      before,
      after: () => this.#updateGaps(),
    });
  }

  /**
   * Repairs the files. Call this once the pool is loaded.
   *
   * @param hosts reserves this machine's addresses; if undefined, none are reserved
   */
  async start(hosts?: Pick<Hosts, 'reserveAddresses'>): Promise<void> {
    this.#hosts = hosts;
    await this.#keeper.start();
    await this.#reserving;
  }

  /**
   * Queues the events of a delivery that has been applied, and leaves the work to a later turn of the event loop. This is not a
   * listener of the feed, because the feed would call it too late: after the request that must wait for dnsmasq has resumed.
   */
  add({ events }: Delivered): void {
    if (this.#entries.note(events) && this.#keeper.isRunning) this.#keeper.schedule();
  }

  /** Notes the networks that a request has affected. Call it right after the commit, while a removed network still counts as served. */
  readonly noteCommit = (scope: Scope, ids: readonly string[]): void => {
    const affected = this.#affected.get(scope) ?? { networks: new Set<string>(), isServed: false };
    for (const id of ids) affected.networks.add(id);
    affected.isServed ||= ids.some((id) => this.#entries.serves(id));
    this.#affected.set(scope, affected);
  };

  /**
   * If a request has changed a served network or allocated in one, waits a limited time until dnsmasq serves everything that is durable.
   *
   * @returns a warning if dnsmasq does not serve all guests of these networks
   */
  readonly served = async (scope: Scope): Promise<string | undefined> => {
    const affected = this.#affected.get(scope);
    if (!affected) return undefined;
    const problem = affected.isServed ? await this.#keeper.wait() : undefined;
    if (affected.isServed) await this.#reserving;
    const gaps = this.#gaps.filter((gap) => gap.networks.some((id) => affected.networks.has(id)));
    const texts = [...(problem === undefined ? [] : [problem]), ...gaps.map(({ text }) => text)];
    if (texts.length === 0) return undefined;
    const shown = isLimited(scope) ? [GENERIC] : texts.slice(0, WARNING_LIMITS.dnsmasq);
    return ['DHCP and DNS may be out of date', ...shown].join('. ');
  };

  serves(id: string): boolean {
    return this.#entries.serves(id);
  }

  needsOf({ cidrText }: Network): DhcpServer['needs'] {
    return this.#dnsmasq.coverage.find(({ cidr }) => cidr === cidrText)?.needs;
  }

  get faults(): Fault[] {
    const cidrs = this.#entries.served.map(({ cidrText }) => cidrText);
    return faultsOf(this.#dnsmasq, this.#keeper.problem, cidrs);
  }

  nameFaultAt(ip: string, own: readonly string[]): NameFault | undefined {
    return this.#dnsmasq.files.nameFaultAt(ip, own);
  }

  leasedAddresses(): Set<string> {
    return new Set(this.#dnsmasq.expiries().keys());
  }

  async close(): Promise<void> {
    await this.#keeper.close();
  }

  async #reserve(): Promise<void> {
    this.#isReserveQueued = false;
    if (!this.#hosts) return;
    const addresses = readOwnAddresses().map(({ ip }) => ip);
    const { served } = this.#entries;
    const ids = served.map(({ id }) => id);
    // An address that stays unreserved is reported as a gap, and the next sync tries again.
    await this.#hosts.reserveAddresses(SCOPE, { name: SERVER, addresses }, ids).catch(() => undefined);
    this.#addressGaps = served.flatMap((network) =>
      hostAddressProblems(network, { name: hostname(), addresses }, true).map((text) => ({
        networks: [network.id],
        text,
      })),
    );
    this.#updateGaps();
  }

  #updateGaps(): void {
    const logged = new Set(this.#gaps.map(({ text }) => text));
    this.#gaps = [...this.#addressGaps, ...findGaps(this.#entries, this.#dnsmasq, this.#options)];
    for (const { text } of this.#gaps) if (!logged.has(text)) this.#log.warn(text);
  }

  #logNetworks(): void {
    const networks = this.#entries.served.map(({ cidrText }) => cidrText).join(', ');
    if (networks === this.#loggedNetworks) return;
    this.#loggedNetworks = networks;
    const remedy = 'To add a network of its VRF, run: ippool network update NETWORK --unique-mac';
    if (networks === '') this.#log.warn(`dnsmasq serves no network. ${remedy}`);
    else this.#log.info(`dnsmasq serves ${networks}. ${remedy}`);
  }
}
