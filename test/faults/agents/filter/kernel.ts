import type { FilterTable } from '../../../../src/features/hypervisors/agent/filter/nftables.ts';
import { isWrong, type PortUse, type Rules } from '../../../../src/features/hypervisors/agent/filter/rules.ts';
import type { Machine } from '../host/machine.ts';
import type { Qemu } from '../libvirt/domain.ts';
import type { Nic } from '../profile.ts';
import type { Process } from '../stage.ts';

const NO_RULES: Rules = { zones: new Map(), ports: new Map() };

/** The taps and the nftables table of a machine, for one boot. */
export class Kernel {
  rules = NO_RULES;
  readonly #machine: Machine;
  readonly #taps = new WeakMap<Qemu, Map<Nic, string>>();
  /** Each libvirtd numbers its taps from 0, and skips those that exist. */
  readonly #counters = new WeakMap<object, number>();
  readonly #uses: PortUse[] = [];

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  tapOf(qemu: Qemu, nic: Nic): string | undefined {
    return this.#taps.get(qemu)?.get(nic);
  }

  addTap(qemu: Qemu, nic: Nic): string {
    const { daemon, domains } = this.#machine.libvirt;
    const used = [...domains.values()].flatMap((each) => each.qemu?.nics.map((other) => this.tapOf(each.qemu!, other)));
    let number = this.#counters.get(daemon!) ?? 0;
    while (used.includes(`vnet${number}`)) number++;
    this.#counters.set(daemon!, number + 1);
    this.#taps.set(qemu, new Map(this.#taps.get(qemu)).set(nic, `vnet${number}`));
    return `vnet${number}`;
  }

  /** @returns whether the packet passes */
  send(qemu: Qemu, nic: Nic, ip: string): boolean {
    const sender = { port: this.tapOf(qemu, nic)!, mac: nic.mac };
    const uses: PortUse[] = [
      { ...sender, kind: 'mac' },
      { ...sender, kind: 'address', ip },
    ];
    const wrong = uses.find((use) => isWrong(this.rules, use));
    if (wrong) this.#uses.push(wrong);
    return !wrong;
  }

  /** As `clear_ports` in the hook. */
  clearPorts(uuid: string, xml: string): void {
    const kept = [...this.rules.ports].filter(([name, { vmId }]) => vmId !== uuid && !xml.includes(`'${name}'`));
    this.rules = { ...this.rules, ports: new Map(kept) };
  }

  tableFor(process: Process): FilterTable {
    const { stage } = this.#machine;
    const write = async (rules: Rules) => {
      await stage.wait(stage.between(5, 60), process);
      this.rules = rules;
    };
    return {
      readPorts: async () =>
        Array.from(this.rules.ports.values(), ({ name, vmId, mac, zone }) => ({ name, vmId, mac, zone })),
      write,
      takeUses: async () => this.#uses.splice(0),
      remove: () => write(NO_RULES),
    };
  }
}
