import { SetMap } from '../../../../base/collections/set-map.ts';
import { isIn } from '../../dnsmasq/datagrams.ts';
import { familyOf } from '../../guest/settings.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import { nearestHostName } from '../../../../base/net/host-name.ts';
import { DEFAULT_VRF } from '../../../../base/net/vrf.ts';
import type { Agent, LocalVm } from '../agent.ts';
import type { GuestPort } from '../filter/filter.ts';
import type { Binding } from '../settings.ts';
import { withDefinition } from '../transitions.ts';
import type { Process, ProxmoxCluster, ProxmoxFiles } from './cluster.ts';
import {
  bootOptionsOf,
  type BoundNic,
  boundNics,
  callsHook,
  guestNameOf,
  isBlank,
  isIgnored,
  isTemplate,
  uuidOf,
  type VmConfig,
  type VmConfigOptions,
} from './config.ts';
import { type GuestIdentity, idOnRecord } from './identity.ts';
import { InventoryReporter } from './inventory.ts';
import type { GuestOffer } from './offer.ts';
import type { ProxmoxTakeovers } from './takeovers.ts';

/** A VM or container that gets addresses from ippool. */
export interface ProxmoxGuest extends LocalVm {
  readonly nics: readonly BoundNic[];
  readonly config: VmConfig;
  /** The other files with the same ID and a bound NIC, as after a restore without `--unique`. They share this guest's addresses. */
  readonly twins: readonly VmConfig[];
}

/** Decides which guest a configuration file describes, and which addresses that guest needs. */
export class ProxmoxGuests {
  readonly inventory: InventoryReporter;
  /** The static address that the service has last refused to each guest, by ID. */
  readonly refusedIps = new Map<string, string>();
  readonly #agent: Agent;
  readonly #files: ProxmoxFiles;
  readonly #takeovers: ProxmoxTakeovers;
  /** The offers of other nodes (see takeovers.ts), by guest ID. The value is undefined if the offer was not needed or not understood. */
  #offers: ReadonlyMap<string, GuestOffer | undefined> = new Map();

  constructor(agent: Agent, files: ProxmoxFiles, takeovers: ProxmoxTakeovers) {
    this.#agent = agent;
    this.#files = files;
    this.#takeovers = takeovers;
    this.inventory = new InventoryReporter(agent, this);
  }

  /**
   * Reads the cluster, and updates the inventory. A guest without a UUID gets the ID under which it is already known; see identity.ts.
   *
   * @throws as {@link ProxmoxFiles.cluster}
   */
  async read(): Promise<ProxmoxCluster> {
    const listed = await this.#files.cluster();
    const byId = new SetMap<string, VmConfig>();
    for (const config of listed.vms) if (config.id !== undefined) byId.add(config.id, config);
    const isNeeded = (id: string) => {
      const [only, twin] = byId.get(id);
      return !only || twin !== undefined || isIgnored(only) || (only.node === listed.node && !this.#isHere(id));
    };
    // An unreadable offer must not stop a start that the service or the cache allows.
    this.#offers = await this.#takeovers.foreignOffers(listed, isNeeded).catch(() => this.#offers);
    const known = this.#identitiesByVmid();
    const vms = listed.vms.map((config) => {
      const { id, vmid, macs, options } = config;
      if (id === undefined || uuidOf(options) !== undefined) return config;
      return { ...config, id: idOnRecord({ id, macs }, known.get(vmid)) };
    });
    const cluster = { ...listed, vms };
    if (cluster.isQuorate) this.inventory.update(cluster);
    return cluster;
  }

  /** Fills in the IDs of processes without a UUID. A guest keeps running if its file is emptied or lost, so its record is used then. */
  identify(processes: readonly Process[], { vms }: ProxmoxCluster): Process[] {
    const ids = new Map<string, string | undefined>();
    for (const { id, state, definition } of this.#agent.records.all) {
      if (definition && state === 'running') ids.set(definition.vmid, id);
    }
    for (const config of vms) if (!isBlank(config)) ids.set(config.vmid, config.id);
    return processes.map(({ vmid, uuid }) => ({ vmid, uuid: uuid ?? ids.get(vmid) }));
  }

  /** The NICs on the bridges and VLANs that this node serves. */
  nicsOf(options: VmConfigOptions): BoundNic[] {
    return boundNics(options, this.#agent.settings.bindings, this.#files.vlans);
  }

  /** @returns undefined for a template, and for a guest without a NIC to serve */
  of(config: VmConfig, { vms }: Pick<ProxmoxCluster, 'vms'>): ProxmoxGuest | undefined {
    const { id } = config;
    if (id === undefined) return undefined;
    const nicsOf = (each: VmConfig) => (isTemplate(each) ? [] : this.nicsOf(each.options));
    const nics = nicsOf(config).flatMap((nic) => this.#withNetworks(id, config, nic) ?? []);
    if (nics.length === 0) return undefined;
    const twins = vms.filter((other) => other.id === id && other.vmid !== config.vmid && nicsOf(other).length > 0);
    return { id, hostname: guestNameOf(config), nics, config, twins };
  }

  /**
   * Describes a running guest with the addresses that it has booted with, because a change of `ipconfigN` takes effect at its next start.
   * Until then, the inventory keeps the new address from other VMs.
   */
  asBooted(guest: ProxmoxGuest): ProxmoxGuest {
    if (!guest.config.cloudInitDrive) return guest;
    const booted = this.nicsOf(bootOptionsOf(guest.config));
    const nics = guest.nics.map((nic) => {
      const { staticIps, dhcpFamilies } =
        booted.find(({ mac, binding }) => mac === nic.mac && binding === nic.binding) ?? nic;
      return { ...nic, staticIps, dhcpFamilies };
    });
    return { ...guest, nics };
  }

  /** Describes a stopped guest, without its name if {@link awaitsName}. */
  asStopped(guest: ProxmoxGuest): ProxmoxGuest {
    return this.awaitsName(guest.id, guest.config) ? { ...guest, hostname: undefined } : guest;
  }

  /**
   * Whether a stopped guest has never run here, and its name belongs to another VM, as when a backup is restored beside the original. DNS
   * would otherwise send half of that VM's clients to a dead address.
   */
  awaitsName(id: string, config: VmConfig): boolean {
    const { records, book } = this.#agent;
    const record = records.find(id);
    const name = nearestHostName(guestNameOf(config));
    if (name === undefined || record?.lastRun !== undefined || record?.hostname === name) return false;
    // A declared VM with the guest's name and static address is no other VM: the name links the two.
    return this.nicsOf(config.options).some(({ mac, binding, staticIps }) =>
      book.isNameTaken(binding, name, [...staticIps, ...this.addressesOf(id, mac)]),
    );
  }

  /** Whether another node has published an offer of the guest's addresses; see takeovers.ts. */
  isOffered(id: string): boolean {
    return this.#offers.has(id);
  }

  /** The addresses that the pool gives a NIC, on this node or another. */
  addressesOf(id: string, mac: string): string[] {
    const view = this.#isHere(id) ? this.#agent.records.find(id)?.view : this.#offers.get(id)?.view;
    return view?.vm.nics.flatMap((nic) => (nic.mac === mac ? nic.addresses.map(({ ip }) => ip) : [])) ?? [];
  }

  /** Whether an address may be allocated to a NIC although this node does not know it, as after its former node was declared dead. */
  mayOwn(id: string, { mac, binding }: BoundNic, ip: string): boolean {
    const place = { vrf: binding.vrf ?? DEFAULT_VRF, ip };
    return this.addressesOf(id, mac).length === 0 && this.#agent.book.isAllocated(place);
  }

  /** While the service is unreachable, returns the static addresses of a port that are not known to be taken or refused. */
  undecidedIps(id: string, { staticIps = [], binding }: GuestPort): string[] {
    const { isConnected, book } = this.#agent;
    if (isConnected) return [];
    const vrf = binding?.vrf ?? DEFAULT_VRF;
    return staticIps.filter(
      (ip) =>
        ip !== this.refusedIps.get(id) && !book.isAllocated({ vrf, ip }) && !this.inventory.findRival(id, ip, vrf),
    );
  }

  /** The CIDRs of a binding; empty until the service has named them. */
  networksOf(binding: Binding): string[] {
    return this.#agent.book.segments.find((each) => each.binding === binding)?.networks.map(({ cidr }) => cidr) ?? [];
  }

  /**
   * Returns the file that owns a guest ID: the one with the VMID that the agent's record or another node's offer names. The file may be
   * blank (see {@link isBlank}) if that guest is being restored.
   */
  ownerOf(id: string, { vms }: Pick<ProxmoxCluster, 'vms'>): VmConfig | undefined {
    const own = this.#agent.records.find(id)?.definition?.vmid;
    const offered = this.#offers.get(id)?.vmid;
    const vmid = this.#isHere(id) ? (own ?? offered) : (offered ?? own);
    const config = vmid === undefined ? undefined : vms.find((each) => each.vmid === vmid);
    return config && (isBlank(config) || (config.id === id && this.of(config, { vms: [] }))) ? config : undefined;
  }

  /** Stores the facts about a guest's configuration file in the VM's record. */
  async remember(id: string, config: VmConfig): Promise<void> {
    const { records } = this.#agent;
    const nics = this.nicsOf(config.options).map(({ device }) => config.options[device] ?? '');
    const isDisconnected = nics.length > 0 && nics.every((nic) => nic.split(',').includes('link_down=1'));
    const definition = {
      vmid: config.vmid,
      macs: config.macs,
      startsUnseen: !callsHook(config),
      ...(isDisconnected && { isDisconnected }),
    };
    if (JSON.stringify(definition) !== JSON.stringify(records.find(id)?.definition)) {
      await records.change(id, (record) => withDefinition(record, definition));
    }
  }

  #isHere(id: string): boolean {
    return (this.#agent.records.find(id)?.view.vm.nics.length ?? 0) > 0;
  }

  #identitiesByVmid(): SetMap<string, GuestIdentity> {
    const known = new SetMap<string, GuestIdentity>();
    for (const { id, definition } of this.#agent.records.all) {
      if (definition) known.add(definition.vmid, { id, ...definition });
    }
    for (const [id, offer] of this.#offers) {
      if (offer) known.add(offer.vmid, { id, vmid: offer.vmid, macs: offer.view.dhcp.map(({ mac }) => mac) });
    }
    return known;
  }

  /**
   * Limits a NIC to the networks that it needs. An ignored guest keeps only the addresses that it has, and a container gets only those that
   * Proxmox configures in it.
   */
  #withNetworks(id: string, config: VmConfig, nic: BoundNic): BoundNic | undefined {
    if (config.kind === 'VM' && !isIgnored(config)) return nic;
    const [ips, families] = isIgnored(config) ? [this.addressesOf(id, nic.mac), []] : [nic.staticIps, nic.dhcpFamilies];
    const all = this.networksOf(nic.binding);
    const networks = all.filter(
      (cidr) => families.some((each) => each === familyOf(cidr)) || ips.some((ip) => isInNetwork(cidr, ip)),
    );
    if (ips.length + families.length > 0 && networks.length === all.length) return nic;
    return networks.length > 0 ? { ...nic, networks } : undefined;
  }
}

export function isInNetwork(text: string, ip: string): boolean {
  const cidr = parseCidr(text);
  return cidr !== undefined && isIn(cidr, ip);
}
