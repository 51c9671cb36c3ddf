import { Agent } from '../../../../src/features/hypervisors/agent/agent.ts';
import type { Routes } from '../../../../src/features/hypervisors/agent/hooks/socket.ts';
import { connectLibvirt } from '../../../../src/features/hypervisors/agent/libvirt/libvirt.ts';
import { type Binding, withDefaults } from '../../../../src/features/hypervisors/agent/settings.ts';
import { Client } from '../../../../src/client/client.ts';
import { queriesOf } from '../libvirt/queries.ts';
import type { Network } from '../profile.ts';
import { TIMEOUT_MS } from '../service/link.ts';
import { newProcess } from '../stage.ts';
import type { Machine } from './machine.ts';

export const SERVER = 'http://ippool.test';

/** The real agent, from its start to its crash. */
export class AgentRun {
  readonly process = newProcess();
  /** Each breaks the connection of a waiting hook. */
  readonly hooks = new Set<() => void>();
  /** Both are undefined while it starts. */
  agent: Agent | undefined;
  routes: Routes | undefined;
  /** It answers no hook, but keeps its memory. */
  isDeaf = false;
  /** It crashes just before or after the last of this many writes. */
  writesLeft = Infinity;
  readonly #machine: Machine;

  constructor(machine: Machine) {
    this.#machine = machine;
    machine.stage.spawn(this.#open());
  }

  async #open(): Promise<void> {
    const { process } = this;
    const machine = this.#machine;
    const { stage, host, cache, link, token } = machine;
    await stage.wait(stage.between(1, 300), process);
    const servers = new Map([...machine.dnsmasqs].map(([network, dnsmasq]) => [bindingOf(network).dnsmasq, dnsmasq]));
    const settings = withDefaults({ host, server: SERVER, bindings: [...machine.dnsmasqs.keys()].map(bindingOf) });
    if (machine.kernel) for (const binding of settings.bindings) binding.filter = 'enforce';
    const say = (text: string) => stage.note('detail', `${machine.name} logs: ${text}`);
    const log = { info: say, warn: say };
    const agent = await Agent.open(settings, {
      client: new Client({ server: SERVER, timeout: TIMEOUT_MS, token, actor: host, fetch: link.fetchFor(process) }),
      log,
      now: () => machine.now(),
      hasHypervisor: true,
      machine: machine.marks,
      table: machine.kernel?.tableFor(process),
      folder: cache.open((write) => this.#durably(write)),
      ports: () => [],
      ownAddresses: () => [...[...machine.dnsmasqs.keys()].map(({ prefix }) => `${prefix}1`), ...machine.addresses],
      dnsmasqOf: (binding) => servers.get(binding.dnsmasq)!.openFor(process),
    });
    const { routes, watch } = connectLibvirt(agent, log, {
      bootId: `${machine.name} ${machine.boots}`,
      lastBoot: { read: () => cache.bootId, write: (id) => (cache.bootId = cache.isFull ? undefined : id) },
      domains: queriesOf(machine.libvirt, process),
      follow: (listener) => machine.libvirt.follow(listener, process),
      missedStops: { list: () => [...cache.stopped], remove: (uuid) => cache.stopped.delete(uuid) },
    });
    this.agent = agent;
    this.routes = routes;
    await watch(new AbortController().signal);
  }

  async #durably(write: () => void): Promise<void> {
    const { stage, name } = this.#machine;
    await stage.wait(stage.between(1, 10), this.process);
    if (--this.writesLeft > 0) return write();
    const isWritten = stage.chance(0.5);
    if (isWritten) write();
    stage.note('fault', `${name}: the agent crashes ${isWritten ? 'after' : 'before'} a write`);
    stage.count('crash at a write');
    this.#machine.crashAgent();
    await stage.wait(0, this.process);
  }
}

function bindingOf({ name, prefix, isBridge }: Network): Binding {
  const networks = [isBridge ? `${prefix}0/28` : name];
  return { [isBridge ? 'bridge' : 'libvirt_network']: name, networks, dnsmasq: `/dnsmasq/${name}` };
}
