import { Mutex } from 'async-mutex';
import type { NamedAddress } from '../../../api/values/name-blocks.ts';
import type { HostFeedMessage, RegisteredHost } from '../../../api/schemas/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { defaultRouteOf } from '../guest/dhcp.ts';
import { type NamedNetwork, ServedNames } from './names.ts';
import { addressKeyOf, isLive, type VmRecord, type VrfAddress } from './record.ts';
import type { Segment, ServedContent } from './segment.ts';
import type { Binding } from './settings.ts';
import type { AgentFolder } from './state-folder.ts';

/** Computes what each segment's dnsmasq serves: DHCP entries for the VMs of this host, and DNS names for the whole network. */
export class AddressBook {
  readonly segments: readonly Segment[];
  /** Whether the state folder had saved networks for all segments when the agent started. */
  readonly isRemembered: boolean;
  /** Resolves when {@link isComplete} is true. */
  readonly completed: Promise<void>;
  #onComplete: (() => void) | undefined;
  readonly #folder: AgentFolder;
  readonly #log: TextLog;
  readonly #saving = new Mutex();
  #names: ServedNames;
  /**
   * The VMs that use each address. There can be several, for example while a guest still has an address that the pool has given to another
   * VM.
   */
  readonly #users = new Map<string, Map<string, VmRecord>>();
  #isSaved = true;
  #servesStopped = true;

  constructor(segments: readonly Segment[], folder: AgentFolder, log: TextLog) {
    this.segments = segments;
    this.#folder = folder;
    this.#log = log;
    const saved = folder.readNetworks();
    this.isRemembered = segments.every(({ binding }) => saved?.networks[binding.dnsmasq] !== undefined);
    this.completed = new Promise((resolve) => (this.#onComplete = resolve));
    if (saved || segments.every(({ isNew }) => isNew)) this.complete();
    for (const segment of segments) {
      segment.setNetworks({ networks: [...(saved?.networks[segment.binding.dnsmasq] ?? [])], problems: [] });
    }
    const named = saved?.names.map(([key, name]) => ({ ...placeOf(key), name })) ?? [];
    this.#names = new ServedNames(this.#networks, [...named, ...(saved?.aliased ?? [])]);
    this.#rebuild();
  }

  /** False from the loss of the cache until all VMs have been read again. Meanwhile, a sync would remove running guests' DHCP entries. */
  get isComplete(): boolean {
    return this.#onComplete === undefined;
  }

  complete(): void {
    this.#onComplete?.();
    this.#onComplete = undefined;
  }

  /** Whether an address is in a network that this host serves. */
  includes(place: VrfAddress): boolean {
    return this.segments.some((segment) => segment.includes(place));
  }

  /** Whether an address is known to be allocated: it has a name, or belongs to a VM of this host. */
  isAllocated(place: VrfAddress): boolean {
    return this.#users.has(addressKeyOf(place)) || this.#names.get(place) !== undefined;
  }

  /** Whether an address is in the networks of a binding. */
  isInBinding(binding: Binding, place: VrfAddress): boolean {
    return this.segments.some((segment) => segment.binding === binding && segment.includes(place));
  }

  /** Whether the DNS name that a host name would get in a binding's networks belongs to addresses of which none is in `own`. */
  isNameTaken(binding: Binding, hostname: string, own: readonly string[]): boolean {
    const { vrf = '', networks = [] } = this.segments.find((each) => each.binding === binding) ?? {};
    const holders = this.#names.holdersOf(hostname, vrf, networks);
    return holders.length > 0 && !holders.some((ip) => own.includes(ip));
  }

  /** Applies the networks that the service has sent for each segment. @returns whether they have changed */
  async setNetworks(bindings: RegisteredHost['bindings']): Promise<boolean> {
    const before = JSON.stringify(this.#networks);
    const changed = this.segments.filter((segment, index) => bindings[index] && segment.setNetworks(bindings[index]));
    if (changed.length === 0) return false;
    for (const { networks, binding } of changed) {
      this.#log.info(`${binding.dnsmasq} serves ${networks.map(({ cidr }) => cidr).join(', ') || 'no network'}`);
    }
    if (JSON.stringify(this.#networks) !== before) this.#names = new ServedNames(this.#networks, this.#names);
    this.#rebuild();
    this.#isSaved = false;
    await this.save();
    return true;
  }

  /** One digest for each block of DNS names. The agent sends them to the service, which then skips the blocks that are up to date. */
  get digests(): string[] {
    return this.#names.digests;
  }

  /** Replaces all names, except those in the blocks with the digests in `kept`. */
  replaceNames(names: HostFeedMessage['names'], kept: ReadonlySet<string>): void {
    const sent = new Set(names.map(addressKeyOf));
    const gone = this.#names.outside(kept).filter((place) => !sent.has(addressKeyOf(place)));
    this.changeNames([...gone.map((place) => ({ ...place, name: null })), ...names]);
  }

  changeNames(names: HostFeedMessage['names']): void {
    for (const each of names) {
      if (!this.#names.set(each)) continue;
      this.#isSaved = false;
      this.#refresh(each);
    }
  }

  /** Sets whether DHCP also answers for stopped VMs. */
  serveStopped(isServed: boolean): void {
    this.#servesStopped = isServed;
    this.#rebuild();
  }

  /** Updates the entries after a VM's record has changed. */
  changeVm(before: VmRecord | undefined, after: VmRecord): void {
    for (const entry of before?.dhcp ?? []) this.#users.get(addressKeyOf(entry))?.delete(after.id);
    for (const entry of after.dhcp) {
      const users = this.#users.getOrInsertComputed(addressKeyOf(entry), () => new Map());
      users.set(after.id, after);
    }
    for (const entry of [...(before?.dhcp ?? []), ...after.dhcp]) {
      if (this.#users.get(addressKeyOf(entry))?.size === 0) this.#users.delete(addressKeyOf(entry));
      this.#refresh(entry);
    }
  }

  /** Returns all VMs that have an entry for an address. */
  usersOf(place: VrfAddress): VmRecord[] {
    return [...(this.#users.get(addressKeyOf(place))?.values() ?? [])];
  }

  /** Returns the VM to which DHCP gives an address. Running guests come first, and among them those whose start was not forced. */
  userOf(place: VrfAddress): VmRecord | undefined {
    const users = this.usersOf(place);
    const live = users.filter(isLive);
    return live.find(({ isForced }) => !isForced) ?? live[0] ?? (this.#servesStopped ? users.at(-1) : undefined);
  }

  /** Writes the networks and names to the state folder if they have changed. A failure is logged, and the next call tries again. */
  save(): Promise<void> {
    return this.#saving.runExclusive(async () => {
      // An incomplete cache is not saved, because the next run takes the existence of the file to mean that the cache is complete.
      if (this.#isSaved || !this.isComplete) return;
      this.#isSaved = true;
      const networks = Object.fromEntries(this.segments.map((each) => [each.binding.dnsmasq, each.networks]));
      await this.#folder.writeNetworks({ networks, ...this.#names.toSaved() }).catch((error: unknown) => {
        this.#isSaved = false;
        this.#log.warn((error as Error).message);
      });
    });
  }

  get #networks(): NamedNetwork[] {
    return this.segments.flatMap(({ vrf, networks }) => networks.map(({ cidr, domain }) => ({ vrf, cidr, domain })));
  }

  #refresh(place: VrfAddress): void {
    const content = this.#contentAt(place);
    for (const segment of this.segments) segment.set(place, content);
  }

  #rebuild(): void {
    const all: [VrfAddress, ServedContent][] = [];
    for (const named of this.#names) if (!this.#users.has(addressKeyOf(named))) all.push([named, contentOf(named)]);
    for (const place of Array.from(this.#users.keys(), placeOf)) {
      const content = this.#contentAt(place);
      if (content) all.push([place, content]);
    }
    for (const segment of this.segments) {
      segment.shareNamesWith(this.segments);
      segment.replace(all);
    }
  }

  #contentAt(place: VrfAddress): ServedContent | undefined {
    const named = this.#names.get(place);
    const local = this.#localContentAt(place);
    return named ? { ...contentOf(named), ...local } : local;
  }

  #localContentAt(place: VrfAddress): ServedContent | undefined {
    const key = addressKeyOf(place);
    const { id: vm, dhcp = [], view } = this.userOf(place) ?? {};
    const rank = dhcp.findIndex((each) => addressKeyOf(each) === key);
    const entry = dhcp[rank];
    if (!entry) return undefined;
    // Prefer the name in the VM's record, which is newer than the name from the feed if the VM has just started.
    const name = entry.name ?? undefined;
    if (this.segments.some((segment) => segment.isLeftToRouter(dhcp, entry))) return { name };
    const defaultRoute = view && defaultRouteOf(view.vm.nics, place);
    return { mac: entry.mac, name, isTemporary: entry.temporary, rank, vm, defaultRoute };
  }
}

function contentOf({ name, aliases }: NamedAddress): ServedContent {
  return { name: name ?? undefined, aliases };
}

/** Reverses {@link addressKeyOf}. */
function placeOf(key: string): VrfAddress {
  const [vrf = '', ip = ''] = key.split(' ');
  return { vrf, ip };
}
