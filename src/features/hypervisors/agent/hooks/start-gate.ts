/*
 * This folder has the parts of hook handling that libvirt and Proxmox share. `socket.ts` receives a hook's request on a Unix socket, and
 * the hypervisor's own handler passes each start through `StartGate`, which applies `ippool force` and words refusals (`refusal.ts`).
 * `activity.ts` tells the reconcilers which VMs a hook has touched. `hook-settings.ts` and `dhcp-servers.ts` produce files that the hook
 * scripts read.
 */

import { ApiError } from '../../../../client/client.ts';
import type { TextLog } from '../../../../base/text-log.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import type { AddressBook } from '../address-book.ts';
import { entriesOnRecord } from '../forced/records.ts';
import type { GuestReporter } from '../guests/guest-reporter.ts';
import type { Ownership } from '../ownership.ts';
import type { Records } from '../records.ts';
import type { LocalVm } from '../local-vm.ts';
import type { Served } from '../starts.ts';
import type { AgentFolder } from '../state-folder.ts';
import { Expiring } from './expiring.ts';
import { type HypervisorTerms, refusalOf } from './refusal.ts';

/** How long `ippool force` stays in effect if the VM does not start. The hooks in config/ have the same limit. */
const FORCE_MINUTES = 5;

const NEW_HARDWARE =
  'If this host has new hardware and is not a clone, "ippool force --new-hardware" lets all its known VMs start';

interface Permit {
  /** See {@link HypervisorTerms.vm}. */
  readonly name: string;
  /** The VM's ID, if the hook may have a copy of the permit, which it uses up by itself while the agent does not answer. */
  readonly sharedFor: string | undefined;
}

interface StartGateOptions {
  readonly folder: AgentFolder;
  readonly host: string;
  readonly records: Records;
  readonly book: AddressBook;
  readonly ownership: Ownership;
  readonly guests: GuestReporter;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Handles every start that a hook requests. A forced start always succeeds, and a refusal tells the user how to force the start. */
export class StartGate {
  readonly #options: StartGateOptions;
  /**
   * The VMs whose next start is forced, keyed by {@link HypervisorTerms.vm}. On Proxmox that is the VMID, because copies can share a UUID.
   */
  readonly #forced = new Expiring<Permit>(FORCE_MINUTES * MINUTE_MS);
  /** The time at which a hook began to wait for an unforced start, by VM ID. */
  readonly #waitingSince = new Map<string, number>();

  constructor(options: StartGateOptions) {
    this.#options = options;
  }

  /** Lets the next start of a VM succeed. See {@link Permit} for the parameters. */
  force(name: string, sharedFor?: string): void {
    this.#forced.set(name, { name, sharedFor });
  }

  endForce(name: string): void {
    this.#forced.delete(name);
  }

  /** Call it when the hook has forced a start without the agent, because one permit is for one start. */
  endSharedForce(id: string): void {
    for (const { name, sharedFor } of this.#forced.values()) if (sharedFor === id) this.endForce(name);
  }

  isForced(name: string): boolean {
    const permit = this.#forced.get(name);
    if (permit?.sharedFor === undefined) return permit !== undefined;
    return !this.#options.folder.readForced().some(({ id }) => id === permit.sharedFor);
  }

  /** Returns how many milliseconds a hook has waited for a VM, or undefined if no hook is waiting for an unforced start of it. */
  waitedMs(id: string): number | undefined {
    const since = this.#waitingSince.get(id);
    return since === undefined ? undefined : this.#options.now() - since;
  }

  /** @returns undefined if there was nothing to serve, or if a forced VM starts unserved @throws Error with the refusal */
  async pass(
    vm: LocalVm,
    terms: HypervisorTerms,
    serve: (force: boolean) => Promise<Served | undefined>,
  ): Promise<Served | undefined> {
    const force = terms.vm !== undefined && this.isForced(terms.vm);
    if (force) this.endForce(terms.vm);
    else this.#waitingSince.set(vm.id, this.#options.now());
    const judge = (error: unknown) => (force ? this.#override(vm, error) : this.#refuse(vm, terms, error));
    try {
      const served = await serve(force);
      if (served?.warning !== undefined) this.#options.log.warn(`VM ${vm.hostname ?? vm.id}: ${served.warning}`);
      return served?.failure === undefined ? served : { ...served, failure: judge(new Error(served.failure))?.message };
    } catch (error) {
      const refusal = judge(error);
      if (refusal) throw refusal;
      return undefined;
    } finally {
      this.#waitingSince.delete(vm.id);
    }
  }

  /** Returns the message that `ippool force` prints. @param name the VM as the user knows it */
  forceText(id: string, name: string): string {
    const { records, book, ownership, now } = this.#options;
    const record = records.find(id);
    const ips = record ? entriesOnRecord(record, book, now()).map(({ ip }) => ip) : [];
    return [
      `The next start of ${name} within ${FORCE_MINUTES} minutes takes its addresses from any other host.`,
      ips.length > 0
        ? `If the service is down or refuses, it starts with what this host has on record: ${ips.join(', ')}.`
        : 'Warning: this host has no address on record for it. If the service is down or refuses, it starts without DHCP, and a static or saved guest may still use its old address.',
      ...(ownership.isForeign ? [`${NEW_HARDWARE}.`] : []),
      '',
    ].join('\n');
  }

  /** Answers `ippool force --new-hardware`. @throws PoolError `data_io` */
  async acceptHardware(): Promise<string> {
    const { host, ownership, log } = this.#options;
    if (!ownership.isForeign) return `Nothing was changed: the agent already accepts this machine as host ${host}.\n`;
    log.warn(`An operator has accepted this machine as host ${host}`);
    await ownership.vouch();
    return (
      `The VMs that ${host} has on record can start on this machine.\n` +
      `New VMs and migrations need the service to accept it too. When the service is up, run: ippool host replace ${shellWord(host)}\n`
    );
  }

  #override(vm: LocalVm, error: unknown): undefined {
    this.#options.log.warn(`VM ${vm.id} starts by force, despite this problem: ${(error as Error).message}`);
  }

  #refuse(vm: LocalVm, terms: HypervisorTerms, error: unknown): Error {
    const hint = this.#options.ownership.isForeign ? NEW_HARDWARE : this.#forgetHint(vm, terms, error);
    const refusal = refusalOf(error, terms, hint);
    this.#options.guests.refused(vm, refusal.message);
    return refusal;
  }

  /** A transient guest that vanishes while the agent is down keeps its MAC, and leaves its user nothing to delete. */
  #forgetHint(vm: LocalVm, { forget }: HypervisorTerms, error: unknown): string | undefined {
    if (forget === undefined || !(error instanceof ApiError) || error.code !== 'mac_taken') return undefined;
    const user = this.#options.records.all.find(
      ({ id, state, dhcp }) => id !== vm.id && state === 'stopped' && dhcp.some(({ mac }) => mac === error.details.mac),
    );
    return user && `If that guest no longer exists, release its MAC with: ${forget} ${user.id}`;
  }
}
