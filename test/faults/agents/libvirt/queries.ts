import type { LibvirtDomains } from '../../../../src/features/hypervisors/agent/libvirt/domains.ts';
import type { Process } from '../stage.ts';
import { definitionOf, type Domain } from './domain.ts';
import type { Libvirt } from './libvirt.ts';

/** What an agent gets instead of virsh. A query waits for the hooks of its domains, and its answer is old when it arrives. */
export function queriesOf(libvirt: Libvirt, process: Process): LibvirtDomains {
  const { stage } = libvirt.machine;
  const pause = () => stage.wait(stage.between(1, stage.chance(0.03) ? 1500 : 30), process);

  /** @param read returns undefined to leave a domain out */
  async function ask<T>(uuids: readonly string[] | 'all', read: (domain: Domain) => T | undefined) {
    if (uuids.length === 0) return new Map<string, T>();
    await pause();
    const { daemon } = libvirt;
    const isAsked = (domain: Domain) => domain.isListed && (uuids === 'all' || uuids.includes(domain.vm.uuid));
    while (daemon?.isAlive && [...daemon.locks].some(isAsked)) {
      await new Promise<void>((resolve) => daemon.waiters.push(resolve));
      await stage.wait(1, process);
    }
    if (!daemon?.isAlive) throw new Error('failed to connect to the hypervisor');
    const answers = new Map<string, T>();
    for (const domain of [...libvirt.domains.values()].filter(isAsked)) {
      const answer = read(domain);
      if (answer !== undefined) answers.set(domain.vm.uuid, answer);
    }
    await pause();
    return answers;
  }

  return {
    list: () => ask('all', ({ vm, qemu }) => ({ name: vm.name, isActive: qemu !== undefined })),
    definitions: (uuids) =>
      ask(uuids, ({ vm, qemu, persistent }) => ({
        live: definitionOf(vm, qemu?.nics ?? persistent!, (nic) => qemu && libvirt.machine.kernel?.tapOf(qemu, nic)),
        persistent: definitionOf(vm, persistent ?? qemu!.nics),
      })),
    endings: (uuids) => ask(uuids, ({ qemu, managed, reason }) => (managed ? 'managed' : qemu ? undefined : reason)),
    snapshots: (uuids) =>
      ask(uuids, ({ snapshots, hidden }) => (hidden ? [] : snapshots.map(({ name, created }) => ({ name, created })))),
    // The only unbound network is the NAT network with which libvirt comes.
    networks: () => pause().then(() => [{ name: 'default', bridge: 'virbr0' }]),
    async missing(uuids) {
      const found = await ask(uuids, () => true);
      return uuids.filter((uuid) => !found.has(uuid));
    },
    transient: async (uuids) => new Set((await ask(uuids, ({ persistent }) => !persistent || undefined)).keys()),
    arrived: async (uuids) => new Set((await ask(uuids, ({ qemu }) => qemu?.phase === 'running' || undefined)).keys()),
  };
}
