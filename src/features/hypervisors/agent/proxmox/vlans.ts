/*
 * A node has several names for one VLAN. For VLAN 20 of vmbr0, a NIC can have `bridge=vmbr0,tag=20`, or name an SDN vnet with that tag.
 * The node's own interface can be vmbr0.20, the bridge vmbr0v20, the vnet, or anything else that setup has recorded in the binding.
 */
import type { Binding } from '../settings.ts';

export type Vlan = NonNullable<Binding['vlan']>;

/** The VLAN that a name such as vmbr0.20 or vmbr0v20 stands for. */
export function vlanInName(name: string): Vlan | undefined {
  const [, bridge, tag] = /^(.+)[.v](\d+)$/.exec(name) ?? [];
  return bridge === undefined ? undefined : { bridge, tag: Number(tag) };
}

/** Whether a binding's `bridge` is named after a NIC's bridge and VLAN tag: vmbr0 without a tag, and vmbr0.20 or vmbr0v20 with tag 20. */
export function isNamedBy({ bridge: name, vlan }: Binding, bridge: string, tag: number | undefined): boolean {
  if (tag === undefined) return name === bridge;
  return !vlan && (name === `${bridge}.${tag}` || name === `${bridge}v${tag}`);
}

/** Finds the binding for a NIC's bridge and VLAN tag. */
export class Vlans {
  readonly #vnets: ReadonlyMap<string, Vlan>;
  readonly #isVlanAware: (bridge: string) => boolean;

  /** @param sdn the text of /etc/pve/sdn/.running-config */
  constructor(sdn: string, isVlanAware: (bridge: string) => boolean) {
    this.#vnets = vnetsIn(sdn);
    this.#isVlanAware = isVlanAware;
  }

  /** If a VLAN has several bindings, the one whose name fits the NIC wins. */
  bindingOf(bindings: readonly Binding[], bridge: string, tag: number | undefined): Binding | undefined {
    const named = bindings.find((binding) => isNamedBy(binding, bridge, tag));
    if (named) return named;
    const key = tag === undefined ? this.#keyOfLink(bridge) : this.#keyOf({ bridge, tag });
    return bindings.find(({ bridge: name, vlan }) => name && this.#keyOfLink(name, vlan) === key);
  }

  #keyOfLink(name: string, recorded?: Vlan): string {
    const vlan = this.#vnets.get(name) ?? recorded ?? vlanInName(name);
    return vlan ? this.#keyOf(vlan) : name;
  }

  /** On a VLAN-aware bridge, Proxmox puts a NIC without a tag into VLAN 1. */
  #keyOf({ bridge, tag }: Vlan): string {
    return tag === 1 && this.#isVlanAware(bridge) ? bridge : `${bridge}.${tag}`;
  }
}

/** The vnets of VLAN zones, by name. */
function vnetsIn(text: string): Map<string, Vlan> {
  const zones = new Map(sectionOf(text, 'zones'));
  return new Map(
    sectionOf(text, 'vnets').flatMap(([name, { zone, tag }]) => {
      const { type, bridge } = zones.get(String(zone)) ?? {};
      return type === 'vlan' && typeof bridge === 'string' ? [[name, { bridge, tag: Number(tag) }]] : [];
    }),
  );
}

type Fields = Readonly<Record<string, unknown>>;

/** Returns the entries of a section. Like Proxmox, it treats a file that is not valid JSON as empty. */
function sectionOf(text: string, name: string): [id: string, fields: Fields][] {
  try {
    const { ids = {} } =
      (JSON.parse(text) as Partial<Record<string, { ids?: Record<string, Fields | null> }>>)[name] ?? {};
    return Object.entries(ids).flatMap(([id, fields]) => (fields ? [[id, fields]] : []));
  } catch {
    return [];
  }
}
