import type { Binding } from './settings.ts';

export interface LocalNic {
  /** In lower case, with colons. */
  readonly mac: string;
  /** The NIC's binding, which must be one of the objects in the agent's settings. */
  readonly binding: Binding;
  /** The CIDRs in which it needs addresses. Undefined: all networks of its binding. */
  readonly networks?: readonly string[];
  /** The addresses that it asks for. */
  readonly ips?: readonly string[];
  /** Set if an operator has set its link down in libvirt. */
  readonly isDown?: true;
}

/** A VM as its hypervisor knows it, with the NICs that belong to a binding. */
export interface LocalVm {
  readonly id: string;
  /** The VM's name, which may be any text. It is converted to the nearest valid host name. */
  readonly hostname?: string | undefined;
  readonly nics: readonly LocalNic[];
}
