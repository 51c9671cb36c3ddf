import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import type { TextLog } from '../../../../base/text-log.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import type { AddressBook } from '../address-book.ts';
import { type Nft, removalOf } from '../../../../base/linux/nft.ts';
import { NftQueue } from '../../../../base/linux/nft-queue.ts';
import { mayBeLive, type ServedEntry, type VmRecord } from '../record.ts';
import type { Segment } from '../segment.ts';
import { DHCP_TABLE, renewalScriptOf } from './ruleset.ts';

/** How often the rules are compared with the guests and with dnsmasq; milliseconds. */
const ROUND_MS = 2000;
/** The rules are renewed after this many rounds, so that several renewals fit into their lifetime; see ruleset.ts. */
const ROUNDS_PER_RENEWAL = 4;

/** The status of a binding with `keep_dhcp`, for `ippool doctor`. */
export interface ReplyFilterStatus {
  /** Why the replies of other servers are not being blocked, or null if they are. */
  readonly problem: string | null;
  /** How many NICs get only the replies of this host. */
  readonly nics: number;
}

interface ReplyFilterOptions {
  readonly nft: Nft;
  readonly book: AddressBook;
  /** Returns the VMs' records, and a counter that increases whenever a record changes. */
  readonly records: () => { readonly all: readonly VmRecord[]; readonly changes: number };
  readonly log: TextLog;
  readonly ownAddresses?: () => readonly string[];
}

/**
 * Blocks the replies of other DHCP servers to the NICs that this host serves, on the bindings with `keep_dhcp`. The rules expire unless
 * they are renewed, so if this host stops answering, its guests can use the other server again. No method throws.
 */
export class ReplyFilter {
  readonly #options: ReplyFilterOptions;
  readonly #segments: readonly Segment[];
  readonly #queue: NftQueue;
  /** The MACs that were last written to the kernel's rules. */
  #written: ReadonlySet<string> = new Set();

  constructor(options: ReplyFilterOptions) {
    this.#options = options;
    this.#segments = options.book.segments.filter(({ binding }) => binding.keep_dhcp);
    this.#queue = new NftQueue(
      () => this.#write(),
      (problem) => options.log.warn(`Other DHCP servers can answer the guests: ${problem}`),
    );
  }

  /** Resolves when the signal is aborted and no nft is running. The rules stay, so they outlast a restart of the agent. */
  async run(signal: AbortSignal): Promise<void> {
    let known: string | undefined;
    for (let round = 0; !signal.aborted; round++) {
      const state = JSON.stringify([this.#options.records().changes, this.#segments.map(({ answered }) => answered)]);
      if (state !== known || round % ROUNDS_PER_RENEWAL === 0) await this.#queue.write();
      known = state;
      await sleep(ROUND_MS, signal);
    }
    await this.#queue.idle();
  }

  /** Waits a limited time until the rules cover the NICs of these VMs, whose guests may be about to ask for their addresses. */
  async admit(records: readonly VmRecord[]): Promise<void> {
    const entries = this.#segments.flatMap((segment) => this.#entriesOf(records, segment));
    // A write that is under way may be removing one of these NICs.
    if (entries.every(({ mac }) => this.#written.has(mac) && !this.#queue.isBusy)) return;
    await this.#queue.writeForStart();
  }

  statusOf(segment: Segment): ReplyFilterStatus {
    const macs = this.#entriesOf(this.#options.records().all, segment).map(({ mac }) => mac);
    return {
      problem: this.#queue.problem ?? null,
      nics: new Set(macs.filter((mac) => this.#written.has(mac))).size,
    };
  }

  /**
   * Returns the entries whose NICs must get only this host's replies. A stopped VM is left out unless it can start without a hook, because
   * a copy with its MAC may be running on another bridge.
   */
  #entriesOf(records: readonly VmRecord[], segment: Segment): ServedEntry[] {
    const { book } = this.#options;
    const entries = records
      .filter((record) => mayBeLive(record) && !record.view.exempt)
      .flatMap(({ id, dhcp }) =>
        dhcp.filter(
          (entry) =>
            !entry.ip.includes(':') &&
            segment.isInRanges(entry) === true &&
            !segment.isLeftToRouter(dhcp, entry) &&
            book.userOf(entry)?.id === id,
        ),
      );
    const answered = entries.length > 0 ? segment.answered : [];
    return entries.filter(({ network }) => answered.includes(network));
  }

  /** @returns the problem, if the rules could not be written */
  async #write(): Promise<string | undefined> {
    try {
      await this.#renew();
      return undefined;
    } catch (error) {
      this.#written = new Set();
      return (error as Error).message;
    }
  }

  async #renew(): Promise<void> {
    const { nft, records, ownAddresses } = this.#options;
    const nics = this.#segments.flatMap((segment) => this.#entriesOf(records().all, segment));
    const script = renewalScriptOf(nics, ownAddresses?.() ?? readOwnAddresses().map(({ ip }) => ip));
    // On failure, recreate the table: one from another release, or one that somebody has edited, may have sets of other types.
    await nft(script).catch(() => nft(removalOf(DHCP_TABLE) + script));
    this.#written = new Set(nics.map(({ mac }) => mac));
  }
}
