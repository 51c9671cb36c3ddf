import { type DomainDefinition, parseDomain, parseNetworkXml } from '../../../base/linux/libvirt/definition.ts';
import { Virsh } from '../../../base/linux/libvirt/virsh.ts';
import type { GuestAgentAddress } from '../adoption/evidence.ts';
import { PROGRAM_TIMEOUT_MS, type Programs } from '../programs.ts';

const URI = 'qemu:///system';

export interface LibvirtNetwork {
  readonly name: string;
  /** The XML of the running network, or undefined if it is stopped. */
  readonly live: string | undefined;
  /** The persistent XML, which applies at the network's next start. */
  readonly stored: string;
  readonly isPersistent: boolean;
  readonly isAutostarted: boolean;
}

export interface LibvirtDomain extends DomainDefinition {
  readonly isRunning: boolean;
}

/** The system libvirt of this host. Every method throws `ProviderError`. */
export class Libvirtd {
  readonly #virsh: Virsh;
  readonly #programs: Programs;

  constructor(programs: Programs) {
    const { environment } = programs;
    this.#programs = programs;
    this.#virsh = new Virsh(URI, { environment, call: (_operation, signal, send) => send(signal) });
  }

  async networks(): Promise<LibvirtNetwork[]> {
    const list = (options: string) => this.#virsh.uuids('net-list', deadline(), options);
    const [all, active, persistent, autostarted] = await Promise.all([
      list('--all'),
      list(''),
      list('--all --persistent'),
      list('--all --autostart'),
    ]);
    const live = await this.#each('net-dumpxml', active);
    return [...(await this.#each('net-dumpxml --inactive', all))].map(([uuid, stored]) => ({
      name: parseNetworkXml(stored).name,
      live: live.get(uuid),
      stored,
      isPersistent: persistent.includes(uuid),
      isAutostarted: autostarted.includes(uuid),
    }));
  }

  async domains(): Promise<LibvirtDomain[]> {
    const running = await this.#virsh.uuids('list', deadline(), '');
    const definitions = await this.#each('dumpxml', await this.#virsh.uuids('list', deadline()));
    return [...definitions].map(([uuid, xml]) => ({ ...parseDomain(xml), isRunning: running.includes(uuid) }));
  }

  /** The name of a domain, if it is paused. */
  async nameIfPaused(uuid: string): Promise<string | undefined> {
    const paused = await this.#virsh.uuids('list', deadline(), '--state-paused');
    return paused.includes(uuid) ? (await this.#each('domname', [uuid])).get(uuid) : undefined;
  }

  /** Returns the names of the domains among `uuids` that libvirt starts at boot. */
  async autostartedAmong(uuids: readonly string[]): Promise<string[]> {
    const all = await this.#virsh.uuids('list', deadline(), '--all --autostart');
    const definitions = await this.#each(
      'dumpxml',
      all.filter((uuid) => uuids.includes(uuid)),
    );
    return [...definitions.values()].map((xml) => parseDomain(xml).name);
  }

  /** The addresses that the guest agent of a running domain reports; empty if it has no agent. */
  async guestAddresses(uuid: string): Promise<GuestAgentAddress[]> {
    // This command needs a read-write connection. Unlike qemu-agent-command, it does not mark the domain as tainted.
    const command = ['domifaddr', uuid, '--source', 'agent', '--full'];
    const { stdout } = await this.#programs.attempt('virsh', '--quiet', '--connect', URI, ...command);
    const rows = [...stdout.matchAll(/ (\S{17}) +ipv[46] +([^\s/]+)\/(\d+)/g)];
    return rows.map(([, mac = '', ip = '', length]) => ({ mac, ip, prefixLength: Number(length) }));
  }

  define(xml: string): Promise<void> {
    return this.#virsh.define(xml, deadline());
  }

  change(command: 'net-start' | 'net-destroy' | 'net-autostart' | 'net-undefine', network: string): Promise<void> {
    return this.#virsh.change(command, network, deadline());
  }

  /** Runs a command for each UUID, and returns the outputs by UUID. An object that has just been deleted is left out. */
  async #each(command: string, uuids: readonly string[]): Promise<Map<string, string>> {
    const { outputs } = await this.#virsh.each(command, uuids, deadline());
    return new Map([...outputs].filter(([, xml]) => xml !== ''));
  }
}

function deadline(): AbortSignal {
  return AbortSignal.timeout(PROGRAM_TIMEOUT_MS);
}
