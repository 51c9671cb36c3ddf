import type { DomainDefinition } from '../../provider/libvirt/definition.ts';
import type { Agent, LocalVm, Served } from '../agent.ts';
import { Activity } from '../hooks/activity.ts';
import { Expiring } from '../hooks/expiring.ts';
import { hasNic } from '../hooks/nics.ts';
import { FORCE_MINUTES, refusalOf } from '../hooks/refusal.ts';
import { localVmOf } from './nics.ts';

/*
 * The order in which libvirt calls its hooks (qemu_process.c and qemu_migration.c). Only the capitalized ones reach the agent.
 *
 *     start                          PREPARE  PORT-CREATED…  start  started
 *     restore             restore    PREPARE  PORT-CREATED…  start  started
 *     incoming migration  MIGRATE    PREPARE  PORT-CREATED…  start  started   (the memory is copied; no hook follows)
 *     offline migration   MIGRATE
 *     hot-plug                                PORT-CREATED                    (only for a NIC in a libvirt network)
 *     any stop            stopped    port-deleted…  RELEASE
 *
 * A stop may also be a refused start, an aborted incoming migration, or the end of an outgoing one. A port is also deleted when
 * a NIC merely changes. So a hook never releases anything: that is left to reconciler.ts and deletions.ts.
 */

/**
 * How long after the end of `migrate` a `prepare` counts as part of that migration. libvirt may have to create disks between the two, and
 * calls no hook if it fails there.
 */
const MIGRATION_MS = 30_000;
const PLUG_MS = 60_000;
const HOOK = '/etc/libvirt/hooks/qemu.d/ippool';

interface Migration {
  readonly name: string;
  /** It has only defined the domain, so the next `prepare` is an ordinary start. */
  isOffline: boolean;
}

/** Answers the hooks of libvirt, and remembers what reconciliation must not disturb. It never calls libvirt, which would deadlock. */
export class HookCalls {
  readonly activity = new Activity();
  readonly #agent: Agent;
  /** By UUID. `prepare` does not say whether it belongs to a migration. */
  readonly #migrations = new Expiring<Migration>(MIGRATION_MS);
  /** By UUID and MAC, the NICs that are being plugged in. The XML of a domain shows them only afterwards. */
  readonly #plugs = new Expiring<true>(PLUG_MS);
  readonly #forced = new Expiring<true>(FORCE_MINUTES * 60_000);

  constructor(agent: Agent) {
    this.#agent = agent;
  }

  async migrate(domain: DomainDefinition): Promise<Served | undefined> {
    const migration = { name: domain.name, isOffline: false };
    this.#migrations.set(domain.uuid, migration);
    try {
      // Even an offline migration is reported, so that the source hands the VM over instead of releasing it when it is undefined.
      const served = await this.#serve(domain, (vm) => this.#agent.receive(vm));
      // The wait for the service and dnsmasq may have outlasted the entry.
      this.#migrations.set(domain.uuid, migration);
      return served;
    } catch (error) {
      this.#migrations.delete(domain.uuid);
      throw error;
    }
  }

  prepare(domain: DomainDefinition): Promise<Served | undefined> {
    return this.#serve(domain, (vm) => this.#start(vm, () => this.#agent.start(vm)));
  }

  /** @param domain with only the new interface */
  portCreated(domain: DomainDefinition): Promise<Served | undefined> {
    return this.#serve(domain, (vm) => {
      const known = this.#agent.get(vm.id);
      const isLive = known?.state === 'running' || known?.state === 'incoming';
      if (isLive && vm.nics.every((nic) => hasNic(known.nics, nic))) return undefined; // `prepare` has served it
      for (const { mac } of vm.nics) this.#plugs.set(`${vm.id} ${mac}`, true);
      // `start` would take this NIC for the only one. `prepare` sees no NIC of a network that forwards to a bound bridge.
      const add = () => this.#agent.addNic(vm);
      return isLive ? add() : this.#start(vm, add);
    });
  }

  async release({ uuid }: DomainDefinition): Promise<void> {
    this.#migrations.delete(uuid);
    await this.activity.track(uuid, () => this.#agent.stopped(uuid));
  }

  /** Lets the next start of a domain take it from another host. */
  force(uuid: string): void {
    this.#forced.set(uuid, true);
  }

  /** Call it for a `Defined` event. Before a `prepare`, that is the end of an offline migration. */
  defined(name: string): void {
    for (const migration of this.#migrations.values()) migration.isOffline ||= migration.name === name;
  }

  /** Whether a migration has been announced, so that libvirt may not show the domain as active yet. */
  isExpected(uuid: string): boolean {
    return this.#migrations.get(uuid) !== undefined;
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

  /** @param serve unless the start is forced or belongs to a migration */
  async #start(vm: LocalVm, serve: () => Promise<Served>): Promise<Served> {
    if (this.#migrations.get(vm.id)?.isOffline === false) return this.#agent.receive(vm);
    this.#migrations.delete(vm.id);
    // The target of a pending migration may start the VM beside the source, so that migration must end first.
    if (this.#agent.get(vm.id)?.state === 'incoming') await this.#agent.stopped(vm.id);
    const force = this.#forced.get(vm.id) ?? false;
    this.#forced.delete(vm.id);
    return force ? this.#agent.start(vm, { force }) : serve();
  }

  /** @returns undefined if there is nothing to do */
  async #serve(
    domain: DomainDefinition,
    serve: (vm: LocalVm) => Promise<Served> | undefined,
  ): Promise<Served | undefined> {
    const vm = localVmOf(domain, this.#agent.settings.bindings);
    if (vm.nics.length === 0) return undefined;
    return this.activity
      .track(vm.id, () => serve(vm))
      .catch((error: unknown) => {
        throw refusalOf(error, { force: `${HOOK} force ${vm.id}`, remove: 'undefine' });
      });
  }
}
