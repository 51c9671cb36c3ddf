import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { AttachedPort } from '../../../../../src/features/hypervisors/agent/guests/ports.ts';
import type { Routes } from '../../../../../src/features/hypervisors/agent/hooks/socket.ts';
import type {
  DomainEnding,
  LibvirtDomains,
  Snapshot,
} from '../../../../../src/features/hypervisors/agent/libvirt/domains.ts';
import type { LibvirtEventListener } from '../../../../../src/features/hypervisors/agent/libvirt/events.ts';
import { lastBootIn } from '../../../../../src/features/hypervisors/agent/libvirt/last-boot.ts';
import { connectLibvirt } from '../../../../../src/features/hypervisors/agent/libvirt/libvirt.ts';
import { missedStopsIn } from '../../../../../src/features/hypervisors/agent/libvirt/missed-stops.ts';
import { parseDomain } from '../../../../../src/base/linux/libvirt/definition.ts';
import { eventually } from '../../../../support/until.ts';
import { Hypervisor, withoutProcess } from '../site.ts';
import { domainXml, interfaceXml, macOf, uuidOf } from './xml.ts';

interface Domain {
  xml: string;
  state: 'running' | DomainEnding;
  snapshots: Snapshot[];
}

/** The domain `vmN`, whose NICs on the bound bridge have these numbers. */
export const xmlOf = (number: number, nics = [number]): string =>
  domainXml(uuidOf(number), `vm${number}`, ...nics.map((nic) => interfaceXml(macOf(nic), "bridge='br0'")));

/** A real agent beside a stand-in for libvirt, which calls the hooks and sends the events in the order in which libvirt does. */
export class LibvirtHost {
  readonly hv: Hypervisor;
  /** By number. A test may change them without an event. */
  readonly domains = new Map<number, Domain>();
  /** The numbers of the domains without a definition. */
  readonly transient = new Set<number>();
  /** The bridge of each libvirt network, by name. */
  readonly networks = new Map<string, string>();
  /** The taps that the agent finds on the host. */
  readonly ports: AttachedPort[] = [];
  bootId = 'first';
  /** The version of every stored definition. Undefined: the agent cannot find their files. */
  storedVersion: string | undefined;
  hasOutdatedHook = false;
  #routes: Routes = {};
  #stopWatching: (() => Promise<void>) | undefined;
  #listener: LibvirtEventListener | undefined;
  #disconnect: ((reason: string) => void) | undefined;
  #isLibvirtdRunning = true;

  constructor(t: TestContext, name: string, server: string, token?: string) {
    t.after(() => this.#stopWatching?.());
    this.hv = new Hypervisor(t, name, server, {
      token,
      hasHypervisor: true,
      dnsmasqOf: withoutProcess,
      ports: () => this.ports,
    });
  }

  /** Starts the agent, or restarts it. */
  async startAgent(service: 'reachable' | 'unreachable' = 'reachable'): Promise<this> {
    await this.stopAgent();
    await (service === 'reachable' ? this.hv.start() : this.hv.cutOff());
    const { routes, watch } = connectLibvirt(
      this.hv.agent,
      { warn: () => undefined },
      {
        domains: this.#queries(),
        bootId: this.bootId,
        lastBoot: lastBootIn(this.hv.settings.state_dir),
        follow: (listener) => this.#follow(listener),
        missedStops: missedStopsIn(this.hv.settings.state_dir),
        storedVersion: () => this.storedVersion,
      },
    );
    const stop = new AbortController();
    const watching = watch(stop.signal);
    this.#routes = routes;
    this.#stopWatching = () => {
      stop.abort();
      this.#disconnect?.('The agent has stopped');
      return watching;
    };
    return this;
  }

  async stopAgent(): Promise<void> {
    await this.#stopWatching?.();
    await this.hv.stop();
  }

  stopLibvirtd(): void {
    this.#isLibvirtdRunning = false;
    this.#disconnect?.('libvirtd has stopped');
  }

  startLibvirtd(): void {
    this.#isLibvirtdRunning = true;
  }

  /** Sends what the hook sends. @returns what it prints */
  async hook(operation: string, input: string, isForced = false): Promise<string> {
    const hasManagedSave = [...this.domains.values()].some(({ xml, state }) => xml === input && state === 'managed');
    return (this.#routes[`POST /libvirt/${operation}`] ?? assert.fail(operation))(input, {
      isForced,
      hasManagedSave,
      isOutdated: this.hasOutdatedHook,
    });
  }

  async status() {
    return JSON.parse(await (this.#routes['GET /status'] ?? assert.fail())('', {}));
  }

  /** Resolves after a pass that has begun after this call. */
  async reconciled(): Promise<void> {
    const { passes } = (await this.status()).libvirt;
    await eventually(async () => {
      this.event(0, 'Defined');
      assert.ok((await this.status()).libvirt.passes >= passes + 2, 'two passes have ended');
    });
  }

  event(number: number, kind: string, detail = ''): void {
    this.#listener?.event({ name: `vm${number}`, kind, detail });
  }

  /** Starts a domain, and defines it first if it is new. @returns its first address */
  async start(number: number, xml = xmlOf(number)): Promise<string | undefined> {
    const domain = this.domains.get(number) ?? { xml, state: 'unknown', snapshots: [] };
    this.domains.set(number, Object.assign(domain, { xml }));
    if (domain.state === 'managed') await this.hook('restore', xml);
    const variables = await this.hook('prepare', xml).catch(async (error: unknown) => {
      await this.hook('release', xml);
      throw error;
    });
    domain.state = 'running';
    this.event(number, 'Started');
    return /VM_NIC0_IP='(.*)'/.exec(variables)?.[1];
  }

  /** A start that fails after the hook has agreed, as with a missing disk. */
  async failToStart(number: number): Promise<void> {
    const domain = this.domain(number);
    await this.hook('prepare', domain.xml);
    await this.endFailedStart(number);
  }

  async endFailedStart(number: number): Promise<void> {
    const domain = this.domain(number);
    await this.#routes['POST /libvirt/release']!(domain.xml, { isFailedStart: true });
    domain.state = 'unknown';
  }

  /** @param state `undefined` for a transient domain, which is gone afterwards */
  async stop(
    number: number,
    detail: 'Destroyed' | 'Saved' | 'Migrated',
    state: DomainEnding | undefined,
  ): Promise<void> {
    await this.hook('release', this.domain(number).xml);
    if (state) this.domain(number).state = state;
    else this.domains.delete(number);
    this.event(number, 'Stopped', detail);
  }

  destroy(number: number): Promise<void> {
    return this.stop(number, 'Destroyed', 'ended');
  }

  managedSave(number: number): Promise<void> {
    return this.stop(number, 'Saved', 'managed');
  }

  undefine(number: number): void {
    this.domains.delete(number);
    this.event(number, 'Undefined');
  }

  domain(number: number): Domain {
    return this.domains.get(number) ?? assert.fail(`vm${number} is not defined`);
  }

  async #follow(listener: LibvirtEventListener): Promise<string> {
    if (!this.#isLibvirtdRunning) return 'libvirtd is not running';
    this.#listener = listener;
    listener.connected();
    const reason = await new Promise<string>((resolve) => (this.#disconnect = resolve));
    this.#listener = undefined;
    return reason;
  }

  #queries(): LibvirtDomains {
    const all = () => new Map([...this.domains].map(([number, domain]) => [uuidOf(number), domain]));
    const each = async <T>(uuids: readonly string[], valueOf: (domain: Domain) => T) =>
      new Map([...all()].filter(([uuid]) => uuids.includes(uuid)).map(([uuid, domain]) => [uuid, valueOf(domain)]));
    return {
      list: () =>
        each([...all().keys()], ({ xml, state }) => ({ name: parseDomain(xml).name, isActive: state === 'running' })),
      definitions: (uuids) => each(uuids, ({ xml }) => ({ live: parseDomain(xml), persistent: parseDomain(xml) })),
      endings: (uuids) => each(uuids, ({ state }) => (state === 'running' ? 'unknown' : state)),
      snapshots: (uuids) => each(uuids, ({ snapshots }) => snapshots),
      networks: async () => [...this.networks].map(([name, bridge]) => ({ name, bridge })),
      missing: async (uuids) => uuids.filter((uuid) => !all().has(uuid)),
      transient: async () => new Set([...this.transient].map(uuidOf)),
      paused: async () => new Set(),
      arrived: async (uuids) => new Set(uuids),
    };
  }
}
