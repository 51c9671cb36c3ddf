import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Agent, type LocalVm } from '../../../../src/features/hypervisors/agent/agent.ts';
import { clientOf } from '../../../../src/features/hypervisors/agent/connect.ts';
import type { FilterTable } from '../../../../src/features/hypervisors/agent/filter/nftables.ts';
import type { AttachedPort } from '../../../../src/features/hypervisors/agent/guests/ports.ts';
import type { ImageName } from '../../../../src/features/hypervisors/agent/record.ts';
import type { SegmentDnsmasq } from '../../../../src/features/hypervisors/agent/segment.ts';
import { type AgentSettings, type Binding, withDefaults } from '../../../../src/features/hypervisors/agent/settings.ts';
import type { HostVm } from '../../../../src/api/schemas/hosts.ts';
import { Dnsmasq } from '../../../../src/features/hypervisors/dnsmasq/dnsmasq.ts';
import type { TextLog } from '../../../../src/base/text-log.ts';
import { discard, evidenceFolder } from '../../../support/evidence.ts';
import { eventually } from '../../../support/until.ts';

const log = { info: () => undefined, warn: () => undefined };

export const macOf = (number: number) => `52:54:00:00:00:${number.toString(16).padStart(2, '0')}`;

/** A table that accepts all rules, for tests that read them from the port filter. */
export const NO_KERNEL: FilterTable = {
  readPorts: async () => [],
  write: async () => {},
  takeUses: async () => [],
  remove: async () => {},
};

/** Writes the real files, and does not mind that no dnsmasq reads them. A hook would otherwise refuse each start. */
export async function withoutProcess({ dnsmasq: dir }: Binding): Promise<Dnsmasq> {
  const dnsmasq = await Dnsmasq.open(dir);
  const sync = dnsmasq.sync.bind(dnsmasq);
  return Object.assign(dnsmasq, { sync: () => sync().then((problem) => (dnsmasq.isBehind ? problem : undefined)) });
}

/** A host whose agent runs in this process, without a dnsmasq: the tests read the files that one would serve. */
export class Hypervisor {
  readonly settings: AgentSettings;
  /** The clock by which the agent returns to a former node. */
  elapsedMs = 0;
  /** Gives each run of the agent the table of its port filter. */
  openTable: (() => Promise<FilterTable | undefined>) | undefined;
  readonly #token: string | undefined;
  readonly #options: Omit<Access, 'token' | 'networks'>;
  #agent: Agent | undefined;

  constructor(
    t: TestContext,
    host: string,
    server: string | string[],
    { token, networks = ['lan'], ...options }: Access = {},
  ) {
    const dir = evidenceFolder('ippool-agent-');
    const bindings = [{ bridge: 'br0', networks, dnsmasq: join(dir, 'dnsmasq') }];
    this.settings = withDefaults({ host, server, state_dir: join(dir, 'state'), bindings });
    this.#token = token;
    this.#options = options;
    t.after(async () => {
      await this.stop();
      discard(dir);
    });
  }

  get isRunning(): boolean {
    return this.#agent !== undefined;
  }

  get agent(): Agent {
    if (!this.#agent) throw new Error('the agent does not run');
    return this.#agent;
  }

  /** @param server instead of that of the settings */
  async start(server = this.settings.server): Promise<this> {
    const settings = { ...this.settings, server };
    const { release = { Agent, clientOf } } = this.#options;
    const client = release.clientOf(settings, this.#token, { log, now: () => this.elapsedMs });
    this.#agent = await release.Agent.open(settings, {
      client,
      log,
      now: () => Date.now(),
      hasHypervisor: false,
      ownAddresses: () => [],
      table: await this.openTable?.(),
      ...this.#options,
    });
    return this;
  }

  /** Restarts the agent without a connection to the service. */
  async cutOff(): Promise<void> {
    await this.stop();
    await this.start(`unix:${join(this.settings.state_dir, 'missing.sock')}`);
  }

  async reconnect(): Promise<void> {
    await this.stop();
    await this.start();
  }

  async stop(): Promise<void> {
    await this.#agent?.close();
    this.#agent = undefined;
  }

  /** Copies the state folder of a host with one binding, as if that had had the same dnsmasq folder as this host. */
  copyState(from: string): void {
    const { state_dir, bindings } = this.settings;
    cpSync(from, state_dir, { recursive: true });
    const path = join(state_dir, 'networks.json');
    const saved = JSON.parse(readFileSync(path, 'utf8'));
    saved.content.networks = { [bindings[0]?.dnsmasq ?? '']: Object.values(saved.content.networks)[0] };
    writeFileSync(path, JSON.stringify(saved));
  }

  /** The VM `vmN`, with one NIC. */
  vm(number: number, mac = number): LocalVm {
    const nics = this.settings.bindings.map((binding) => ({ mac: macOf(mac), binding }));
    return { id: `vm${number}`, hostname: `web${number}`, nics };
  }

  /** Starts `vmN`, and resolves with its first address. */
  async boot(number: number): Promise<string | undefined> {
    const { vm } = await this.agent.starts.start(this.vm(number));
    return vm.nics[0]?.addresses[0]?.ip;
  }

  /** Does what the pass of a hypervisor's reconciler does last. @param images by VM; the other VMs have none */
  async inspect(images: Record<string, ImageName[]> = {}): Promise<void> {
    const inspection = this.agent.vms.inspect();
    for (const { id } of this.agent.vms.list()) await inspection.images(id, images[id] ?? []);
    inspection.complete();
  }

  /**
   * Waits until the agent has the service's current addresses, holds, and names, has ended its reconciliations, and has written
   * dnsmasq's files. It does not wait for changed settings of a network, or for periodic work such as a retry.
   */
  async caughtUp(): Promise<void> {
    const { book, records, reconciler } = this.agent;
    const { hosts } = clientOf(this.settings, this.#token, { log, now: () => this.elapsedMs });
    await eventually(async () => {
      await records.idle();
      const views: HostVm[] = [];
      // A new feed begins with all VMs of the host, and with the names that the agent lacks.
      for await (const { vms, names, stale = [], complete } of hosts.resumeFeed(this.settings.host, book.digests)) {
        assert.deepEqual([...names, ...stale], [], 'names are pending');
        views.push(...vms);
        if (!complete) continue;
        assert.deepEqual(addressesIn(records.all.map(({ view }) => view)), addressesIn(views));
        assert.ok(!reconciler.isBusy, 'a reconciliation is pending');
        return;
      }
      assert.fail('the feed has ended early');
    });
    await Promise.all(book.segments.map(({ keeper }) => keeper.sync()));
  }

  /** The lines of one of the folders, sorted. */
  lines(folder: 'dhcp' | 'hosts' | 'options'): string[] {
    const dir = join(this.settings.bindings[0]?.dnsmasq ?? '', folder);
    const texts = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'));
    return texts.flatMap((text) => text.split('\n').slice(0, -1)).sort();
  }
}

const addressesIn = (views: readonly HostVm[]) => new Set(views.flatMap(({ dhcp, held }) => [...dhcp, ...held]));

interface Access {
  /** The code of another release. */
  readonly release?: { Agent: typeof Agent; clientOf: typeof clientOf };
  readonly token?: string;
  readonly networks?: string[];
  readonly machine?: string[];
  readonly log?: TextLog;
  readonly now?: () => number;
  /** Whether the agent waits for {@link Hypervisor.inspect}. */
  readonly hasHypervisor?: boolean;
  readonly ownAddresses?: () => string[];
  readonly ports?: () => AttachedPort[];
  readonly dnsmasqOf?: (binding: Binding) => Promise<SegmentDnsmasq>;
}
