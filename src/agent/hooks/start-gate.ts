import { shellWord } from '../../shell-quote.ts';
import type { Agent, LocalVm, Served } from '../agent.ts';
import { Expiring } from './expiring.ts';
import { refusalOf, type Terms } from './refusal.ts';

/** How long `force` waits for the start that it allows. The hooks in config/ have the same limit. */
const FORCE_MINUTES = 5;

const NEW_HARDWARE =
  'If this host has new hardware and is not a clone, "ippool force --new-hardware" lets all its known VMs start';

/** Every start that a hook asks for passes through here. A forced one always succeeds, and every refusal names the override. */
export class StartGate {
  readonly #agent: Agent;
  /** By {@link Terms.vm}. On Proxmox that is the VMID, because copies of a VM can share a UUID. */
  readonly #forced = new Expiring<true>(FORCE_MINUTES * 60_000);

  constructor(agent: Agent) {
    this.#agent = agent;
  }

  /** Lets the next start of a VM succeed. */
  force(id: string): void {
    this.#forced.set(id, true);
  }

  endForce(id: string): void {
    this.#forced.delete(id);
  }

  isForced(id: string): boolean {
    return this.#forced.get(id) ?? false;
  }

  /** @returns undefined if there was nothing to serve, or if a forced VM starts unserved @throws Error with the refusal */
  async pass(
    vm: LocalVm,
    terms: Terms,
    serve: (force: boolean) => Promise<Served | undefined>,
  ): Promise<Served | undefined> {
    const force = terms.vm !== undefined && this.isForced(terms.vm);
    if (force) this.endForce(terms.vm);
    const judge = (error: unknown) => (force ? this.#override(vm, error) : this.#refuse(vm, terms, error));
    try {
      const served = await serve(force);
      return served?.failure === undefined ? served : { ...served, failure: judge(new Error(served.failure))?.message };
    } catch (error) {
      const refusal = judge(error);
      if (refusal) throw refusal;
      return undefined;
    }
  }

  #override(vm: LocalVm, error: unknown): undefined {
    this.#agent.overridden(vm, (error as Error).message);
  }

  #refuse(vm: LocalVm, terms: Terms, error: unknown): Error {
    const refusal = refusalOf(error, terms, this.#agent.isOtherMachine ? NEW_HARDWARE : undefined);
    this.#agent.refused(vm, refusal.message);
    return refusal;
  }
}

/** What `force` prints. @param name the VM as the user knows it */
export function forceText(agent: Agent, id: string, name: string): string {
  const ips = agent.addressesOnRecord(id);
  return [
    `The next start of ${name} within ${FORCE_MINUTES} minutes takes its addresses from any other host.`,
    ips.length > 0
      ? `If the service is down or refuses, it starts with what this host has on record: ${ips.join(', ')}.`
      : 'Warning: this host has no address on record for it. If the service is down or refuses, it starts without DHCP, and a static or saved guest may still use its old address.',
    ...(agent.isOtherMachine ? [`${NEW_HARDWARE}.`] : []),
    '',
  ].join('\n');
}

/** Answers `ippool force --new-hardware`. */
export async function acceptHardware(agent: Agent): Promise<string> {
  const { host } = agent.settings;
  if (!agent.isOtherMachine) return `Nothing was changed: the agent already accepts this machine as host ${host}.\n`;
  await agent.acceptHardware();
  return (
    `The VMs that ${host} has on record can start on this machine.\n` +
    `New VMs and migrations need the service to accept it too. When the service is up, run: ippool host replace ${shellWord(host)}\n`
  );
}
