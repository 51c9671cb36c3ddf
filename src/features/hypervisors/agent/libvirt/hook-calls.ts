import { randomUUID } from 'node:crypto';
import type { DomainDefinition } from '../../../../base/linux/libvirt/definition.ts';
import { waitWhile } from '../../../../base/timing/retry.ts';
import type { Agent, LocalVm, Served } from '../agent.ts';
import { HookActivity } from '../hooks/activity.ts';
import { asAttempt } from '../hooks/attempt.ts';
import { Expiring } from '../hooks/expiring.ts';
import { hasNic } from '../hooks/nics.ts';
import { domainPortsOf, localVmOf } from './nics.ts';

/*
 * The order in which libvirt calls its hooks (qemu_process.c and qemu_migration.c). The capitalized ones reach the agent.
 *
 *     start, revert                  PREPARE  PORT-CREATED…  start  started
 *     restore             RESTORE    PREPARE  PORT-CREATED…  start  started
 *     incoming migration  MIGRATE    PREPARE  PORT-CREATED…  start  started   (the memory is copied; no hook follows)
 *     offline migration   MIGRATE
 *     hot-plug                                PORT-CREATED                    (only for a NIC in a libvirt network)
 *     any stop            stopped    port-deleted…  RELEASE
 *
 * With a port filter, `start` reaches the agent too: it is the first hook that names the taps.
 *
 * A stop may also be a refused start, an aborted incoming migration, or the end of an outgoing one. A port is also deleted when
 * a NIC merely changes. So a hook never releases anything: that is left to reconciler.ts and deletions.ts.
 */

/**
 * How long after `migrate` or `restore` the agent waits for `prepare`. libvirt may have to create disks between the two, and calls no hook
 * if it fails there.
 */
const ANNOUNCEMENT_MS = 30_000;
const PLUG_MS = 60_000;
/** How long a start after an offline migration waits for the source host to hand the VM over. */
const HANDOVER_MS = 5000;
const POLL_MS = 50;
export const HOOK = '/etc/libvirt/hooks/qemu.d/ippool';

interface Migration {
  readonly name: string;
  readonly ticket: string;
  /** The version of the definition that this host had when the migration began, if that is known. */
  readonly storedVersion: string | undefined;
  /** Whether the migration has only defined the domain, so that the next `prepare` is an ordinary start. */
  isOffline: boolean;
}

/**
 * Answers libvirt's hooks, and tracks the starts and migrations in progress, which reconciliation must not disturb. It never calls libvirt,
 * which would deadlock.
 */
export class LibvirtHookCalls {
  readonly activity = new HookActivity();
  readonly #agent: Agent;
  /** The announced incoming migrations, by UUID. */
  readonly #migrations = new Expiring<Migration>(ANNOUNCEMENT_MS);
  /** The UUIDs of the domains that are between `restore` and `prepare`. */
  readonly #restores = new Expiring<true>(ANNOUNCEMENT_MS);
  /** The same UUIDs, but they do not expire: no hook follows if libvirt fails between the two. */
  readonly #unprepared = new Set<string>();
  /** The NICs that are being hot-plugged, by UUID and MAC. A domain's XML shows them only afterwards. */
  readonly #plugs = new Expiring<true>(PLUG_MS);
  /** The forced domains that have passed `prepare`, by UUID. Their `port-created` calls follow, and must pass even without an address. */
  readonly #forcedVms = new Expiring<LocalVm>(PLUG_MS);

  constructor(agent: Agent) {
    this.#agent = agent;
  }

  /**
   * Handles the hook `migrate`.
   *
   * @returns a random *ticket*, which is put into the domain's XML so that {@link prepare} recognizes this migration
   */
  async migrate(domain: DomainDefinition, storedVersion?: string): Promise<string> {
    const migration = { name: domain.name, ticket: randomUUID(), storedVersion, isOffline: false };
    this.#migrations.set(domain.uuid, migration);
    try {
      // Even an offline migration is reported, so that the source hands the VM over instead of releasing it when it is undefined.
      await this.#serve(domain, (vm) => this.#agent.starts.receive(vm));
      // Set the entry again, because it may have expired during the wait for the service and dnsmasq.
      this.#migrations.set(domain.uuid, migration);
      return migration.ticket;
    } catch (error) {
      this.#migrations.delete(domain.uuid);
      throw error;
    }
  }

  /** Refuses a saved guest whose addresses are no longer its own. A `force` also applies to the `prepare` that follows. */
  async restore(domain: DomainDefinition, hasManagedSave: boolean): Promise<void> {
    this.#migrations.delete(domain.uuid);
    await this.#serve(domain, async (vm, force) => {
      if (force) this.force(vm.id);
      const options = { force, resumes: true, isFromFile: !hasManagedSave };
      const served = await this.#start(vm, () => this.#agent.starts.start(vm, options));
      this.#restores.set(vm.id, true);
      this.#unprepared.add(vm.id);
      return served;
    });
  }

  /** Refuses the call of a hook from 0.1.0, which passes on neither tickets nor `restore`. */
  refuseOutdated(domain: DomainDefinition): Promise<unknown> {
    const text =
      'A libvirt hook of this host is from ippool 0.1.0, and cannot check resumes and migrations. ' +
      'Delete your own copy of it in /etc/libvirt/hooks, and run ippool setup libvirt';
    return this.#serve(domain, () => Promise.reject(new Error(text)));
  }

  /** @param ticket the ticket in the domain's XML, if it has one */
  async prepare(domain: DomainDefinition, ticket?: string): Promise<Served | undefined> {
    const { uuid } = domain;
    const migration = this.#migrations.get(uuid);
    if (migration?.isOffline === false && ticket !== migration.ticket) this.#migrations.delete(uuid);
    try {
      // A guest that resumes was already checked by `restore`.
      return await this.#serve(domain, (vm, force) =>
        this.#attempt(vm, () => this.#agent.starts.start(vm, { force, resumes: false })).finally(() => {
          if (force) this.#forcedVms.set(uuid, vm);
        }),
      );
    } finally {
      this.#restores.delete(uuid);
      this.#unprepared.delete(uuid);
    }
  }

  /** Handles the hook `port-created`. @param domain a definition with only the new interface */
  portCreated(domain: DomainDefinition): Promise<Served | undefined> {
    return this.#serve(domain, (vm, force) => {
      if (vm.nics.every((nic) => hasNic(this.#forcedVms.get(vm.id)?.nics ?? [], nic))) return undefined;
      const known = this.#agent.vms.get(vm.id);
      const isLive = known?.state === 'running' || known?.state === 'incoming';
      if (isLive && vm.nics.every((nic) => hasNic(known.nics, nic))) return undefined; // `prepare` has served it
      for (const { mac } of vm.nics) this.#plugs.set(`${vm.id} ${mac}`, true);
      // Use `addNic`, because `start` would treat this NIC as the VM's only one. A NIC may first appear here during a start, since
      // `prepare` does not see the NICs of a libvirt network that forwards to a bound bridge.
      if (isLive) return this.#agent.starts.addNic(vm);
      return this.#attempt(vm, () => (force ? this.#agent.starts.start(vm, { force }) : this.#agent.starts.addNic(vm)));
    });
  }

  /** Filters the ports of a domain before its guest can send anything. */
  start(domain: DomainDefinition): Promise<void> {
    const { filter, settings } = this.#agent;
    return this.activity.track(domain.uuid, () =>
      filter?.setPorts(new Map([[domain.uuid, domainPortsOf(domain, settings.bindings)]])),
    );
  }

  /** @param mayHaveLeft see `stopped` in ../known-vms.ts */
  async release({ uuid }: DomainDefinition, mayHaveLeft = true): Promise<void> {
    this.#migrations.delete(uuid);
    this.#restores.delete(uuid);
    this.#forcedVms.delete(uuid);
    await this.activity.track(uuid, () => {
      void this.#agent.filter?.setPorts(new Map([[uuid, []]]));
      return this.#agent.vms.stopped(uuid, { mayHaveLeft });
    });
  }

  /** Lets the next start of a domain succeed. */
  force(uuid: string): void {
    this.#agent.gate.force(uuid);
  }

  /**
   * Runs one call as a forced start, for a hook that has stored the permit from `ippool force` itself. The permit is cleared afterwards, so
   * that the next start is not forced if this call had nothing to serve.
   */
  whileForced<T>(uuid: string, call: () => Promise<T>): Promise<T> {
    this.#agent.gate.force(uuid);
    return call().finally(() => this.#agent.gate.endForce(uuid));
  }

  /** Handles a `Defined` event. If it comes before `prepare`, it marks the end of an offline migration. */
  defined(name: string, storedVersion?: string): void {
    for (const migration of this.#migrations.values()) {
      // If the definition has not changed, the event is from before the migration.
      const isLate = storedVersion !== undefined && storedVersion === migration.storedVersion;
      migration.isOffline ||= migration.name === name && !isLate;
    }
  }

  /** Whether a migration or a restore has been announced, so that libvirt may not show the domain as active yet. */
  isExpected(uuid: string): boolean {
    return (this.#migrations.get(uuid) ?? this.#restores.get(uuid)) !== undefined;
  }

  /** Whether no `prepare` has followed the last `restore` of a domain. */
  isUnprepared(uuid: string): boolean {
    return this.#unprepared.has(uuid);
  }

  arrived(uuid: string): void {
    this.#migrations.delete(uuid);
  }

  isPlugging(uuid: string, mac: string): boolean {
    return this.#plugs.get(`${uuid} ${mac}`) !== undefined;
  }

  plugged(uuid: string, mac: string): void {
    this.#plugs.delete(`${uuid} ${mac}`);
  }

  #attempt(vm: LocalVm, serve: () => Promise<Served>): Promise<Served> {
    return this.#start(vm, () => asAttempt(this.#agent.records, vm.id, serve));
  }

  /** Serves a start as an incoming migration if one was announced, and otherwise calls `serve`. */
  async #start(vm: LocalVm, serve: () => Promise<Served>): Promise<Served> {
    if (this.#migrations.get(vm.id)?.isOffline === false) return this.#agent.starts.receive(vm);
    if (this.#migrations.get(vm.id)) await this.#waitForHandover(vm.id);
    this.#migrations.delete(vm.id);
    // The service lets the target of a pending migration run the VM alongside the source, so that migration must be aborted first.
    if (this.#agent.vms.get(vm.id)?.state === 'incoming') await this.#agent.vms.stopped(vm.id);
    return serve();
  }

  /** Waits a limited time until the source of an offline migration has noticed that its domain is gone, and has handed the VM over. */
  async #waitForHandover(uuid: string): Promise<void> {
    const isPending = () => this.#agent.vms.get(uuid)?.vm.migrating_to === this.#agent.settings.host;
    await waitWhile(isPending, HANDOVER_MS, POLL_MS);
  }

  /** @returns undefined if there is nothing to do, or if a forced VM starts unserved */
  async #serve(
    domain: DomainDefinition,
    serve: (vm: LocalVm, force: boolean) => Promise<Served> | undefined,
  ): Promise<Served | undefined> {
    const vm = localVmOf(domain, this.#agent);
    if (vm.nics.length === 0) return undefined;
    const isIncoming = this.#migrations.get(vm.id)?.isOffline === false;
    const terms = { vm: isIncoming ? undefined : vm.id, remove: 'undefine', forget: `${HOOK} forget` };
    return this.#agent.gate.pass(vm, terms, (force) => this.activity.track(vm.id, () => serve(vm, force)));
  }
}
