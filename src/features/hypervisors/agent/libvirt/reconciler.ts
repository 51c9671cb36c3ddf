import type { DomainDefinition } from '../../../../base/linux/libvirt/definition.ts';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import { isUuid } from '../../../../base/uuid.ts';
import type { Agent, KnownVm, LocalNic, VmInspection } from '../agent.ts';
import { Expiring } from '../hooks/expiring.ts';
import { linkable, unlinkedMacs } from '../hooks/links.ts';
import { hasNic } from '../hooks/nics.ts';
import type { ImageName } from '../record.ts';
import type { DomainDeletions } from './deletions.ts';
import type { Definitions, DomainEnding, LibvirtDomains, ListedDomain, NetworkBridge, Snapshot } from './domains.ts';
import type { LibvirtHookCalls } from './hook-calls.ts';
import { MissingDomains } from './missing.ts';
import { DomainNames } from './names.ts';
import { domainPortsOf, hidesBridge, isStillDefined, localVmOf } from './nics.ts';

/** What libvirt has reported about a domain that is defined or running. A field is undefined if it was not read in this pass. */
interface Observed {
  readonly listed: ListedDomain;
  readonly definitions: Definitions | undefined;
  readonly ending: DomainEnding | undefined;
  readonly snapshots: readonly Snapshot[] | undefined;
  /** The host's libvirt networks. Empty unless the addresses of a NIC depend on them, and they could be read. */
  readonly networks: readonly NetworkBridge[];
  /** Whether its guest has started or arrived. */
  readonly isUp: boolean;
  /** Whether the domain runs without a persistent definition. This is read only together with the definitions. */
  readonly isTransient: boolean;
}

interface Outcome {
  /** The names of the domains that need another pass because their hooks ran during this one. A deleted domain's name is undefined. */
  readonly skipped: readonly (string | undefined)[];
  readonly problems: readonly string[];
}

/** A lazy sequence of steps: each is chosen only after the previous step has finished. */
type Steps = Generator<() => Promise<unknown>>;

/**
 * Tells the agent what no hook reports: deletions, renames, saved guests and snapshots, the end of a migration, NICs that were unplugged or
 * plugged into a plain bridge, and whatever happened while the agent was down. It compares states instead of trusting events, because
 * libvirt also sends `Undefined` for a rename, a migration, and a domain that keeps running.
 */
export class LibvirtReconciler {
  readonly names = new DomainNames();
  readonly #agent: Agent;
  readonly #hooks: LibvirtHookCalls;
  readonly #domains: LibvirtDomains;
  readonly #deletions: DomainDeletions;
  readonly #bootId: string;
  readonly #missing: MissingDomains;
  /** The UUIDs of the domains that were active in the last pass. */
  #active: ReadonlySet<string> = new Set();
  /** The UUIDs of the domains that have got a device since the current pass began. */
  readonly #withNewDevice = new Set<string>();
  /** The domains that were reported as defined. The service may hand one to this host before it learns that it has been undefined. */
  readonly #reported = new Expiring<true>(10 * MINUTE_MS);

  constructor(
    agent: Agent,
    hooks: LibvirtHookCalls,
    domains: LibvirtDomains,
    deletions: DomainDeletions,
    bootId: string,
  ) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#domains = domains;
    this.#deletions = deletions;
    this.#bootId = bootId;
    this.#missing = new MissingDomains(bootId);
  }

  /** Whether a pass is needed although libvirt has sent no event, for example to confirm a hold or to end a migration. */
  get isAwaited(): boolean {
    return this.#agent.vms.list().some((known) => {
      const { id, state, needsCheck } = known;
      const isAnnounced = state === 'incoming' || (state === 'running' && this.#hooks.isUnprepared(id));
      if (isAnnounced) return !this.#hooks.isExpected(id) && !this.#active.has(id);
      return this.#isLeaving(known) || (this.#missing.has(id) ? this.#missing.hasEnded(known) : needsCheck);
    });
  }

  /**
   * Keeps the current pass from removing the domain's NICs, because the XML that it has read may lack the new device. libvirt calls no hook
   * when a NIC is plugged into a plain bridge. The caller must request another pass.
   */
  deviceAdded(uuid: string): void {
    this.#withNewDevice.add(uuid);
  }

  /**
   * Compares the domains with the agent's records once. Passes must not overlap.
   *
   * @param hasChanged selects, by name, the domains whose NICs, images, and name are compared too
   * @throws Error if libvirt cannot be queried; nothing has been changed then
   */
  pass(hasChanged: (name: string) => boolean): Promise<Outcome> {
    return this.#hooks.activity.watch((touched) => this.#pass(hasChanged, touched));
  }

  async #pass(hasChanged: (name: string) => boolean, touched: ReadonlySet<string>): Promise<Outcome> {
    const agent = this.#agent;
    const inspection = agent.vms.inspect();
    const useUpEvidence = this.#deletions.beginPass();
    this.#withNewDevice.clear();
    const observed = await this.#observe(hasChanged);
    if (agent.filter) await this.#reportPorts(observed, touched);

    const skipped = new Set<string>();
    const problems: string[] = [];
    const take = async (uuid: string, steps: Iterable<() => Promise<unknown>>) => {
      try {
        for (const step of steps) {
          // Stop if a hook has run for this VM. No hook can come between this test and the step, because nothing is awaited in between, and
          // the agent runs the calls for a VM in order.
          if (touched.has(uuid)) break;
          await step();
        }
      } catch (error) {
        problems.push(`${observed.get(uuid)?.listed.name ?? uuid}: ${(error as Error).message}`);
      }
      if (touched.has(uuid)) skipped.add(uuid);
    };

    const defined = [...observed.values()].flatMap(({ definitions }) =>
      definitions ? localVmOf(definitions.live, agent) : [],
    );
    inspection.nics(
      defined.filter(({ id }) => this.#active.has(id)),
      (id) => observed.has(id),
    );
    for (const vm of linkable(agent, defined)) {
      if (!this.#active.has(vm.id)) await take(vm.id, [() => agent.starts.link(vm)]);
    }

    for (const uuid of new Set([...agent.vms.list().map(({ id }) => id), ...observed.keys()])) {
      const domain = observed.get(uuid);
      await take(uuid, domain ? this.#steps(uuid, domain, inspection) : this.#absenceSteps(uuid, inspection));
    }

    const known = agent.vms.list().filter(({ state }) => state !== 'unknown' && state !== 'deleted');
    const missing = known.filter(({ id, state }) => state === 'stopped' && !observed.has(id) && !touched.has(id));
    const { due, kept } = this.#missing.judge(missing, known.length);
    for (const uuid of due) await take(uuid, [() => agent.vms.release(uuid)]);

    this.#reportDefinitions(observed);
    useUpEvidence(skipped);
    inspection.complete(kept);
    return { skipped: [...skipped].map((uuid) => observed.get(uuid)?.listed.name), problems };
  }

  /** Tells the service which stopped domains are not at home here, so that their addresses outlast a transient guest on another host. */
  #reportDefinitions(observed: ReadonlyMap<string, Observed>): void {
    const { vms, reporter, settings } = this.#agent;
    const spare = [...observed].flatMap(([uuid, { listed }]) => {
      const vm = vms.get(uuid)?.vm;
      return listed.isActive || (vm?.host === settings.host && vm.migrating_to === null) ? [] : uuid;
    });

    for (const uuid of spare) this.#reported.set(uuid, true);
    // After a failure, the next periodic report has them.
    if (reporter.setDefined(spare)) reporter.report().catch(() => undefined);
  }

  /** Tells the port filter the ports of active domains. @param touched domains to skip, because a hook has since reported newer ports */
  async #reportPorts(observed: ReadonlyMap<string, Observed>, touched: ReadonlySet<string>): Promise<void> {
    const { filter, settings } = this.#agent;
    const ports = [...observed].flatMap(([uuid, { listed, definitions }]) =>
      listed.isActive && definitions && !touched.has(uuid)
        ? [[uuid, domainPortsOf(definitions.live, settings.bindings)] as const]
        : [],
    );
    await filter?.setPorts(new Map(ports), (uuid) => !this.#active.has(uuid) && !touched.has(uuid));
  }

  async #observe(hasChanged: (name: string) => boolean): Promise<Map<string, Observed>> {
    const domains = this.#domains;
    const listed = await domains.list();
    this.names.replace(listed);
    this.#active = new Set([...listed].flatMap(([uuid, { isActive }]) => (isActive ? [uuid] : [])));

    const select = (test: (domain: ListedDomain, known: KnownVm | undefined, uuid: string) => boolean) =>
      [...listed].flatMap(([uuid, domain]) => (test(domain, this.#agent.vms.get(uuid), uuid) ? [uuid] : []));
    const mayLink =
      unlinkedMacs(this.#agent).size > 0 && select(({ name }, known) => !known && hasChanged(name)).length > 0;
    const definitions = await domains.definitions(
      select(({ name, isActive }, known) => {
        if (!known) return mayLink || (isActive && hasChanged(name));
        return hasChanged(name) || known.needsCheck || known.state !== (isActive ? 'running' : 'stopped');
      }),
    );

    const endings = await domains.endings([...definitions.keys()]);
    const snapshots = await domains.snapshots([...definitions.keys()]);
    const active = select(({ isActive }, _, uuid) => isActive && definitions.has(uuid));
    const up = await domains.arrived(active);
    const transient = await domains.transient(active);

    const { settings, guests } = this.#agent;
    if (settings.bindings.some(({ observe }) => observe)) guests.setPaused(await domains.paused([...this.#active]));
    const needsNetworks = [...definitions.values()].some(({ persistent }) => this.#mayHaveMoved(persistent));
    const networks = needsNetworks ? await domains.networks().catch(() => []) : [];

    const observedOf = (uuid: string, domain: ListedDomain): Observed => ({
      listed: domain,
      definitions: definitions.get(uuid),
      ending: endings.get(uuid),
      snapshots: snapshots.get(uuid),
      networks,
      isUp: up.has(uuid),
      isTransient: transient.has(uuid),
    });
    return new Map([...listed].map(([uuid, domain]) => [uuid, observedOf(uuid, domain)]));
  }

  /** Whether a definition has a served NIC in a libvirt network that may or may not forward to the NIC's bridge. */
  #mayHaveMoved({ uuid, interfaces }: DomainDefinition): boolean {
    const { vms, settings } = this.#agent;
    const isServed = (mac: string | undefined) => vms.get(uuid)?.nics.some((nic) => nic.mac === mac);
    return interfaces.some((each) => hidesBridge(each, settings.bindings) && isServed(each.mac));
  }

  /** Whether a stopped VM is migrating away. If its domain is gone, that was `migrate --undefinesource`, which sends no event. */
  #isLeaving({ state, vm, images }: KnownVm): boolean {
    const isMoving = vm.migrating_to !== null && vm.migrating_to !== this.#agent.settings.host;
    return state === 'stopped' && isMoving && images.length === 0;
  }

  /** The steps for a VM that is neither defined nor running. They release it only if its deletion was seen, or it is migrating away. */
  *#absenceSteps(id: string, inspection: VmInspection): Steps {
    const agent = this.#agent;
    const known = agent.vms.get(id);
    if (!known || known.state === 'deleted' || this.#hooks.isExpected(id)) return;
    // A VM that libvirt has never had may be waiting for its definition, or belong to another hypervisor program.
    const wasHere = (known.wasForgotten && isUuid(id)) || (known.hasRun && this.#reported.get(id) === true);
    const isStranger = known.state === 'unknown' && !wasHere;
    if (isStranger && known.vm.migrating_to !== agent.settings.host) {
      if (known.needsCheck) yield () => inspection.images(id, []);
      return;
    }
    if (known.state !== 'stopped') yield () => agent.vms.stopped(id, { mayHaveLeft: true });
    if (this.#deletions.isDeleted(known) || this.#isLeaving(known)) yield () => agent.vms.release(id);
    // The VM's incoming guest has not arrived, so the VM has no images on this host.
    else if (isStranger) yield () => inspection.images(id, []);
  }

  *#steps(id: string, observed: Observed, inspection: VmInspection): Steps {
    const agent = this.#agent;
    const { listed, definitions, ending, snapshots } = observed;
    const state = agent.vms.get(id)?.state;
    if (observed.isUp && state === 'incoming') this.#hooks.arrived(id);
    else if (this.#hooks.isExpected(id) || (state === 'incoming' && listed.isActive)) return;

    if (state !== undefined) {
      if (listed.isActive && state !== 'running') yield () => agent.vms.running(id);
      // If a guest has stopped without a hook call, and libvirt knows no reason, the host has crashed. Its VMs may start from the cache.
      if (!listed.isActive && state !== 'stopped') {
        yield () => agent.vms.stopped(id, { mayHaveLeft: ending === undefined });
      }
      if (!listed.isActive && ending !== undefined && ending !== 'unknown') {
        yield () => agent.vms.explain(id, ending === 'migrated' ? 'migrated' : 'ended');
      }
      if (definitions) yield () => agent.vms.rename(id, listed.name);
    }

    if (!definitions || !snapshots || (!listed.isActive && ending === undefined)) return;
    // Add new NICs before reporting the images, because the agent may confirm holds after that report, and a NIC that was plugged in again
    // may have leased its old, held address.
    const vm = localVmOf(definitions.live, agent);
    const nics = listed.isActive ? vm.nics.filter((nic) => !hasNic(agent.vms.get(id)?.nics ?? [], nic)) : [];
    if (nics.length > 0) yield () => agent.starts.addNic({ ...vm, nics });
    for (const { mac } of vm.nics) this.#hooks.plugged(id, mac);

    const known = agent.vms.get(id);
    const isStarting = listed.isActive && !observed.isUp;
    if (known) yield () => inspection.images(id, imagesOf(known, ending, snapshots, isStarting), isStarting);
    const bootId = observed.isTransient ? this.#bootId : undefined;
    if (known && known.transientInBoot !== bootId) yield () => agent.vms.setTransient(id, bootId);

    yield* this.#removalSteps(id, definitions, observed);
  }

  /**
   * The steps that release removed NICs. A NIC keeps its addresses while either definition or an image has it, because a NIC that is
   * unplugged with `--live` alone returns at the next start, and a guest resumes with the NICs that it had.
   */
  *#removalSteps(id: string, { live, persistent }: Definitions, { listed, networks }: Observed): Steps {
    const agent = this.#agent;
    const { bindings } = agent.settings;
    const served = () => agent.vms.get(id)?.nics ?? [];
    const isNeeded = (nic: LocalNic) =>
      // A running guest stays on its bridge when its libvirt network changes.
      (listed.isActive && isStillDefined(nic, live, bindings)) ||
      isStillDefined(nic, persistent, bindings, networks) ||
      this.#hooks.isPlugging(id, nic.mac) ||
      agent.vms.get(id)?.images.some(({ addresses }) => addresses.some(({ mac }) => mac === nic.mac));
    const mayBeBack = () => this.#withNewDevice.has(id);
    // Remove a MAC only if none of its NICs is needed. `removeNic` releases all addresses of the MAC, and a NIC that has moved is served in
    // two networks.
    for (const mac of new Set(served().map((nic) => nic.mac))) {
      if (!served().some((nic) => nic.mac === mac && isNeeded(nic))) {
        yield () => agent.vms.removeNic(id, mac, mayBeBack);
      }
    }
  }
}

/** @param ending undefined for a running domain without a managed save */
function imagesOf(
  known: KnownVm,
  ending: DomainEnding | undefined,
  snapshots: readonly Snapshot[],
  isStarting: boolean,
): ImageName[] {
  const images = snapshots.map((snapshot): ImageName => ({ kind: 'snapshot', ...snapshot }));
  if (ending === 'managed') return [{ kind: 'saved' }, ...images];
  // libvirt does not track a user's save file, so the file is assumed to exist until the domain runs again. The reason `saved` alone does
  // not prove a new file, because it also remains after `managedsave-remove`.
  const isNewFile = ending === 'saved' && known.needsCheck;
  const mayNotHaveRun = isStarting || ending === 'saved' || ending === 'unknown';
  const hasFile = isNewFile || (mayNotHaveRun && known.images.some(({ kind }) => kind === 'file'));
  return hasFile ? [{ kind: 'file' }, ...images] : images;
}
