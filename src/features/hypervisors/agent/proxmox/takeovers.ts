/*
 * Lets a node start the VM of another node while the service is unreachable. The node that has a VM's addresses keeps an *offer* of them
 * in /etc/pve. A node that starts the VM from that offer keeps a *claim* there, until the service knows of the start.
 *
 *     to start from an offer:   write the claim,    then check that the offer is still there
 *     to confirm a hold:        remove the offer,   then check that there is no claim
 *
 * docs/concepts/failover.md describes the files and the limits. Proxmox guarantees that:
 *
 * - Every node applies all writes to /etc/pve in the same order. A write needs quorum, and returns when the writer has applied it.
 * - A rename replaces a file atomically.
 * - Only the node that has a VM's configuration file starts the VM. HA moves that file only after it has fenced the node.
 *
 * A read may lag behind the writes of other nodes. Despite that lag, and without clocks or locks, no address is shared:
 *
 * 1. An offered address is protected. When the service takes an address from a node, it holds the address until that node confirms. The
 *    node removes its offer first. Floating and expiring addresses are never offered.
 * 2. A claimed address is protected. If the claim comes first in the order of writes, the confirming node sees it and keeps the hold. If
 *    the removal of the offer comes first, the starting node sees that and refuses the start.
 * 3. The protection passes on without a gap. A claim stays until the service places the VM on the new node. If the address was replaced
 *    meanwhile, its hold then follows the VM, as after a migration.
 * 4. A dead node leaves no offer behind. Each agent reports the nodes of its cluster. When an operator declares a node dead, the service
 *    holds all of that node's addresses for the others. Each of them removes the dead node's offer and checks for claims before it
 *    confirms. An agent offers nothing unless the service supports this, and otherwise removes the offers of all nodes.
 * 5. A VM has one guest. Proxmox runs each VMID once. If two files share a UUID or a MAC, only the VMID in the offer may claim it. Before
 *    another VMID with that UUID starts, its node removes the offer and checks for claims, as in step 2. It also refuses the start if
 *    another node has an offer that is newer than its own record. While a copy exists on another node, a takeover needs a claim even if
 *    the service is up.
 * 6. A late report cannot move a VM back. An agent takes the VM from another node only while it has quorum and the VM's file.
 *
 * An agent that does not support offers can take over a VM only through the service. The service then holds the addresses until the
 * former node confirms, as in step 1.
 *
 * A guest without the hookscript starts before its new node has written the claim. Meanwhile it may have brought its address along, or
 * leased it from its former node. Two rules cover that time:
 *
 * - A node confirms a hold only if it has found the guest stopped *after* dnsmasq forgot the address.
 * - If the guest's configuration file has moved to another node, the former node keeps its holds. The new node inherits them once the
 *   service records that the guest is there.
 *
 * The simulation in test/faults/agents/proxmox checks steps 1 to 4 with lagging reads, lost quorum, crashes, partitions, and restores.
 * Only guests without the hookscript migrate live. test/features/hypervisors/agent/proxmox/takeovers.integration.test.ts checks step 5.
 */
import type { PeerStates } from '../../../../api/schemas/hosts.ts';
import { isUuid } from '../../../../base/uuid.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import type { Agent } from '../agent.ts';
import type { Loan, Peers } from '../peers.ts';
import { includes, type VmRecord, type VrfAddress } from '../record.ts';
import { NO_QUORUM, nodeHostName, type ProxmoxCluster, type ProxmoxFiles, type ProxmoxMembership } from './cluster.ts';
import { boundNics, type VmConfig } from './config.ts';
import { formatOffer, type GuestOffer, isSameOffer, offerOf, parseOffer } from './offer.ts';
import type { SharedFileKind } from './shared-files.ts';

/** A shared file. Its content is undefined if this agent cannot understand it. */
interface Found {
  readonly node: string;
  readonly content: GuestOffer | undefined;
}

export interface OfferedLoan extends Loan {
  /** The host that made the offer. */
  readonly lender: string;
}

export class ProxmoxTakeovers implements Peers {
  names: readonly string[] = [];
  cleanedAfter: string | undefined;
  readonly #agent: Agent;
  readonly #files: ProxmoxFiles;
  /** Whether the service has received {@link names}. Until then, its answers say nothing about the peers. */
  #areNamesReported = false;
  #states: PeerStates = {};
  /**
   * Whether the files of dead peers may have to be removed. Each report triggers only one cleanup, because a peer can return at any time.
   */
  #isCleanupDue = false;
  #restoredAt: string | undefined;
  /** A cache of this node's offers by UUID, with undefined for an offer that has not been read yet. No safety check relies on it. */
  #offers = new Map<string, GuestOffer | undefined>();
  #claims = new Set<string>();

  constructor(agent: Agent, files: ProxmoxFiles) {
    this.#agent = agent;
    this.#files = files;
  }

  onReport(states: PeerStates, restoredAt?: string): void {
    this.#restoredAt = restoredAt;
    this.#states = states;
    this.#isCleanupDue = true;
  }

  /** Changes when this node's files may need an {@link update}. */
  get fingerprint(): string {
    return JSON.stringify([this.#states, this.#areNamesReported, this.#offers.size, this.#claims.size]);
  }

  /** Whether a {@link refresh} is needed because the agent has sent a report since the last cleanup. */
  get isRefreshDue(): boolean {
    return this.#isCleanupDue;
  }

  /** The newest offer of another node for each VM. @param isNeeded whether to read the offers of a VM, instead of only listing them */
  async foreignOffers(
    cluster: ProxmoxMembership,
    isNeeded: (id: string) => boolean,
  ): Promise<Map<string, GuestOffer | undefined>> {
    const offers = new Map<string, GuestOffer | undefined>();
    const others = othersOf(cluster);
    const lists = await Promise.all(others.map((node) => this.#files.shared.list(node, 'offer')));
    for (const id of new Set(lists.flat())) {
      const found = isNeeded(id) ? await this.#find(others, 'offer', id) : [];
      offers.set(id, found.sort((a, b) => epochOf(b) - epochOf(a))[0]?.content);
    }
    return offers;
  }

  /** Call it in each pass. @returns the UUIDs for which this node has files */
  async refresh(cluster: ProxmoxMembership): Promise<string[]> {
    const { shared } = this.#files;
    const before = String(this.names);
    this.names = cluster.nodes.map((node) => this.#hostOf(node, cluster)).sort();
    if (String(this.names) !== before) this.#areNamesReported = false;
    if (!this.#areNamesReported && this.#agent.isConnected) {
      this.#areNamesReported = await this.#agent.reporter.report().then(
        () => true,
        () => false,
      );
    }
    if (this.#areNamesReported && this.#isCleanupDue) await this.#cleanUp(cluster);
    this.#offers = new Map((await shared.list(cluster.node, 'offer')).map((id) => [id, this.#offers.get(id)]));
    this.#claims = new Set(await shared.list(cluster.node, 'claim'));
    return [...this.#offers.keys(), ...this.#claims];
  }

  /** Makes this node's shared files for a VM match its record. @param vmid if undefined, the VMID of the existing offer is kept */
  async update(id: string, vmid: string | undefined, cluster: ProxmoxMembership, isRunning: boolean): Promise<void> {
    if (!isUuid(id)) return;
    await this.#agent.records.lock(id, async (record) => {
      // Leave the shared files unchanged if the cache was lost, because they are then the only record of a running guest's addresses.
      if (record.isBorrowed || (isRunning && record.state === 'unknown')) return;
      const canPublish = this.#agent.isConnected && this.#areNamesReported;
      if (canPublish) await this.#publish(record, vmid, cluster);
      if (!this.#claims.has(id) || (isRunning && !canPublish) || !this.#agent.records.isSaved(id)) return;
      await this.#agent.reconciler.withdraw();
      await this.#files.shared.remove(cluster.node, 'claim', id);
    });
  }

  /** The newest offer from which a VM of this node may start. */
  async loanFor(id: string, config: VmConfig, cluster: ProxmoxCluster): Promise<OfferedLoan | undefined> {
    const { shared } = this.#files;
    // An unreadable offer must not stop a start that the service or the cache allows.
    const offers = cluster.isQuorate ? await this.#find(cluster.nodes, 'offer', id).catch(() => []) : [];
    const [newest] = offers.sort((a, b) => epochOf(b) - epochOf(a));
    const offer = newest?.content;
    if (!offer || (offer.vmid !== config.vmid && this.#hasCopy(config, cluster))) return undefined;
    const claim = async () => {
      await shared.write(cluster.node, 'claim', id, formatOffer({ ...offer, vmid: config.vmid }));
      if (isSameOffer(offer, parseOffer(await shared.read(newest.node, 'offer', id)))) return;
      throw new Error(`Node ${newest.node} has just changed the addresses of this VM. Start it again`);
    };
    return { view: offer.view, claim, lender: this.#hostOf(newest.node, cluster) };
  }

  /** The addresses in this node's own offer for a VM. */
  async offeredHere(id: string, { node }: ProxmoxMembership): Promise<readonly VrfAddress[]> {
    const [offer] = await this.#find([node], 'offer', id);
    return offer?.content?.view.dhcp ?? [];
  }

  /** The VMIDs with this UUID that have started on other nodes from an offer. The service may not know of those starts. */
  async claimants(id: string, cluster: ProxmoxMembership): Promise<string[]> {
    return vmidsOf(await this.#find(othersOf(cluster), 'claim', id));
  }

  /** Whether a VM has started on this node from an offer. */
  async hasClaimed(id: string, vmid: string, { node }: ProxmoxMembership): Promise<boolean> {
    const [claim] = await this.#find([node], 'claim', id);
    return claim?.content?.vmid === vmid && this.#agent.vms.get(id)?.isBorrowed === true;
  }

  /**
   * Keeps the other VMs with this UUID from starting from an offer.
   *
   * @returns the VMIDs that may have started on other nodes already
   */
  async withdrawFromTwins(id: string, vmid: string, cluster: ProxmoxMembership): Promise<string[]> {
    return this.#agent.records.lock(id, async ({ epoch }) => {
      const isNewer = (offer: Found) => offer.node !== cluster.node && epochOf(offer) > epoch;
      for (const offer of await this.#find(cluster.nodes, 'offer', id)) {
        if (offer.content?.vmid !== vmid && !isNewer(offer)) await this.#files.shared.remove(offer.node, 'offer', id);
      }
      // A node writes its own offer before it removes its claim, so reading in this order finds at least one of them.
      const claimants = await this.claimants(id, cluster);
      return [...claimants, ...vmidsOf((await this.#find(cluster.nodes, 'offer', id)).filter(isNewer))];
    });
  }

  async withdraw(id: string, lost: readonly VrfAddress[]): Promise<string | undefined> {
    const { shared } = this.#files;
    const cluster = await this.#files.membership();
    if (!cluster.isQuorate) throw new Error(NO_QUORUM);
    const hasLost = ({ content }: Found) => lost.some((place) => !content || includes(content.view.dhcp, place));
    if ((await this.#find([cluster.node], 'offer', id)).some(hasLost)) {
      await shared.remove(cluster.node, 'offer', id);
      this.#offers.delete(id);
    }
    const others = othersOf(cluster);
    const foreign = [...(await this.#find(others, 'offer', id)), ...(await this.#find(others, 'claim', id))];
    if (foreign.length === 0) return undefined;
    // Report first to learn the current states of the peers, because this node may have inherited the hold from a dead peer.
    await this.#agent.reporter.report();
    for (const { node, kind } of this.#abandoned(cluster)) await shared.remove(node, kind, id);
    const claim = (await this.#find(others, 'claim', id)).find(hasLost);
    if (!claim) return undefined;
    const host = this.#hostOf(claim.node, cluster);
    return (
      `Its addresses stay held until ${host}, which has started it without the service, reports that start. ` +
      `Only if that host and its guests are off for good, run ippool host declare-dead ${shellWord(host)}`
    );
  }

  async #publish(record: VmRecord, current: string | undefined, { node, nodes }: ProxmoxMembership): Promise<void> {
    const { shared } = this.#files;
    const { id } = record;
    const { host } = this.#agent.settings;
    const exists = this.#offers.has(id);
    const before = this.#offers.get(id) ?? (exists ? parseOffer(await shared.read(node, 'offer', id)) : undefined);
    const vmid = current ?? before?.vmid;
    // Publish an offer only if the service tracks this host's peers. Otherwise, it would free the offered addresses when this host is
    // declared dead.
    const isWanted = nodes.length > 1 && this.#states[host] === 'active' && vmid !== undefined;
    const offer = isWanted ? offerOf(record, vmid, host) : undefined;
    if (offer) {
      if (!isSameOffer(offer, before)) await shared.write(node, 'offer', id, formatOffer(offer));
      this.#offers.set(id, offer);
    } else if (this.#offers.delete(id)) {
      await shared.remove(node, 'offer', id);
    }
  }

  async #cleanUp(cluster: ProxmoxMembership): Promise<void> {
    const { shared } = this.#files;
    const restoredAt = this.#restoredAt;
    this.#isCleanupDue = false;
    for (const { node, kind } of this.#abandoned(cluster)) {
      for (const id of await shared.list(node, kind)) await shared.remove(node, kind, id);
    }
    if (restoredAt === undefined || restoredAt === this.cleanedAfter) return;
    for (const id of await shared.list(cluster.node, 'claim')) await this.#agent.reconciler.reconcile(id);
    this.cleanedAfter = restoredAt;
  }

  /**
   * Lists the shared files that may be removed, by node and kind: the offers of inactive and dead nodes, and the claims of dead nodes. A
   * claim stays until its node is declared dead, because its guest may still run.
   */
  #abandoned(cluster: ProxmoxMembership): { node: string; kind: SharedFileKind }[] {
    const kinds = { active: [], inactive: ['offer'], dead: ['offer', 'claim'] } as const;
    const stateOf = (node: string) => this.#states[this.#hostOf(node, cluster)] ?? 'active';
    return othersOf(cluster).flatMap((node) => kinds[stateOf(node)].map((kind) => ({ node, kind })));
  }

  async #find(nodes: readonly string[], kind: SharedFileKind, id: string): Promise<Found[]> {
    // An edited configuration can have any text as its UUID, which must not become a path.
    if (!isUuid(id)) return [];

    const found: Found[] = [];
    for (const node of nodes) {
      const text = await this.#files.shared.read(node, kind, id);
      if (text !== undefined) found.push({ node, content: parseOffer(text) });
    }
    return found;
  }

  /** Whether another VM has the UUID or a MAC of this one. */
  #hasCopy(config: VmConfig, { vms }: ProxmoxCluster): boolean {
    const marksOf = ({ id, options }: VmConfig) => [
      id,
      ...boundNics(options, this.#agent.settings.bindings, this.#files.vlans).map(({ mac }) => mac),
    ];
    const marks = marksOf(config);
    return vms.some((other) => other.vmid !== config.vmid && marksOf(other).some((mark) => marks.includes(mark)));
  }

  #hostOf(node: string, cluster: ProxmoxMembership): string {
    return nodeHostName(node, cluster, this.#agent.settings);
  }
}

function epochOf({ content }: Found): number {
  return content?.view.epoch ?? -1;
}

function vmidsOf(files: readonly Found[]): string[] {
  return files.flatMap(({ content }) => content?.vmid ?? []);
}

function othersOf({ node, nodes }: ProxmoxMembership): string[] {
  return nodes.filter((each) => each !== node);
}
