/*
 * This folder publishes the names of VMs on the site's DNS server, by signed dynamic updates (RFC 2136). `SiteDns` does this only on
 * the leader. `ZoneNames` follows the pool's events and tells each `SyncedZone` which records it should have. A `SyncedZone` compares these
 * with a copy from a zone transfer, plans the update of each name that differs (ownership.ts), and sends the updates through `DnsServer`
 * (server.ts). message.ts encodes the messages, and tsig.ts signs them.
 */

import { setMaxListeners } from 'node:events';
import type { DnsStatus } from '../../../api/schemas/dns.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Delivered } from '../../../core/store/delivered.ts';
import { type NamesOptions, ZoneNames } from './names.ts';
import type { DnsServer } from './server.ts';
import { SyncedZone, type ZoneOptions } from './zone.ts';

/** How long changes are collected before they are sent; milliseconds. */
const TICK_MS = 200;
/** How long shutdown waits for the last changes to be sent, in milliseconds. The next start sends the rest. */
const FINISH_MS = 1000;

export interface SiteDnsOptions
  extends
    Pick<NamesOptions, 'pool' | 'renumberings' | 'tenants' | 'vrf'>,
    Pick<ZoneOptions, 'owner' | 'barrier' | 'clock' | 'log'> {
  readonly server: ZoneOptions['server'] & Pick<DnsServer, 'address'>;
  readonly zones: readonly string[];
  /** Whether this node does the work that only one node of a cluster may do. */
  readonly isLeader: () => boolean;
}

/** The state that a node keeps while it is the leader. */
interface Term {
  readonly names: ZoneNames;
  readonly zones: readonly SyncedZone[];
  readonly end: AbortController;
}

/** Keeps the zones of the site's DNS server in step with the pool. It works in the background, and no request waits for it. */
export class SiteDns {
  readonly #options: SiteDnsOptions;
  #term: Term | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SiteDnsOptions) {
    this.#options = options;
  }

  get status(): DnsStatus {
    const zones = this.#term?.zones.map(({ status }) => status) ?? [];
    return { server: this.#options.server.address, active: this.#term !== undefined, zones };
  }

  /** Call it once the pool is loaded. */
  start(): void {
    this.#timer = setInterval(() => void this.sync(), TICK_MS).unref();
    void this.sync();
  }

  /** Queues the events of a delivery that has been applied. */
  add({ events }: Delivered): void {
    this.#term?.names.note(events);
  }

  /** Runs the pending updates and comparisons of each zone, independently of the other zones. Never rejects. */
  async sync(): Promise<void> {
    if (!this.#options.isLeader()) {
      this.#resign();
      return;
    }
    const { names, zones, end } = (this.#term ??= this.#begin());
    try {
      await names.settle();
    } catch (error) {
      if (end.signal.aborted) return;
      this.#options.log.warn(`could not read the names for DNS; will retry: ${(error as Error).message}`);
      this.#resign();
      return;
    }
    await Promise.all(zones.map((zone) => zone.run()));
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    const term = this.#term;
    if (!term) return;
    // Sync twice, because the first call may only join a run that began before the last change.
    void this.sync()
      .then(() => (term.end.signal.aborted ? undefined : this.sync()))
      .then(() => this.#resign());
    await sleep(FINISH_MS, term.end.signal);
    this.#resign();
  }

  #begin(): Term {
    const { server, owner, log, zones: list } = this.#options;
    const end = new AbortController();
    const { signal } = end;
    setMaxListeners(0, signal); // each zone's connection adds a listener
    const slicer = () => new TimeSlicer(() => signal.aborted);
    const settle = () => names.settle();
    const tenantAt = (ip: string) => names.tenantAt(ip);
    const zones = list.map(
      (name) => new SyncedZone(name, { ...this.#options, settle, tenantAt, signal, slicer: slicer() }),
    );
    const names: ZoneNames = new ZoneNames({ ...this.#options, zones, slicer: slicer() });
    log.info(`updating ${list.join(', ')} on the DNS server ${server.address} as the owner ${owner}`);
    return { names, zones, end };
  }

  #resign(): void {
    this.#term?.end.abort();
    this.#term = undefined;
  }
}
