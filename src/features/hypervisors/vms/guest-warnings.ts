import { limitWarnings, WARNING_LIMITS } from '../../../api/values/warning-limits.ts';
import { finish, type Steps } from '../../../base/collections/steps.ts';
import { dhcpObstacleOf } from '../guest/dhcp.ts';
import { describeNic } from '../guest/guest.ts';
import { conflictsOf, defaultNicOf, hasFamily, isPrimary, offersDefault } from '../guest/settings.ts';
import type { IpAllocated, IpUpdated, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isForDhcp } from '../../../core/pool/network/network-settings.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { GrowthGuard } from '../holds/growth-guard.ts';
import { networkIdsOf } from '../../../core/engine/commit/network-events.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { guestNetworkOf, guestNicOf } from './guest-settings.ts';
import { NameWarnings } from './name-warnings.ts';
import { networkWarningsOf } from './network-warnings.ts';
import { DryRunState, type GuestState } from './preview.ts';
import { primaryIndexOf } from './primary.ts';
import type { Vm, VmAddress, VmNic } from './vm.ts';
import { type WordSources, wordWarningsOf } from './word-warnings.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { NameCheckOptions } from './name-check.ts';

/** The cost of checking a network or a VM; see {@link Steps}. */
const CHECK = 100;
/** The cost of previewing an event. */
const PREVIEW = 20;

interface GuestWarningsOptions extends NameCheckOptions, WordSources {
  readonly growth: GrowthGuard;
}

/** The networks and VMs that a request has changed, by ID. */
interface Changed {
  readonly networks: Set<string>;
  readonly vms: Set<string>;
  /** The warnings that had to be computed from the state before the change. In a cluster, an import gets them only from its dry run. */
  readonly warnings: Set<string>;
  /** The events of a dry run. They were not applied, so the check must preview them. */
  pending?: readonly PoolEvent[];
}

/**
 * Warns a caller about the parts of its request that will not reach the guests. It sees the decisions of every route. An allocation with
 * neither metadata nor a MAC is not checked, so that such allocations stay cheap. Their warnings appear in the guest's configuration
 * instead.
 */
export class GuestWarnings {
  readonly #options: GuestWarningsOptions;
  readonly #names: NameWarnings;
  readonly #changed = new WeakMap<Scope, Changed>();
  /** For each edit, the warnings that its VM or network already had. */
  readonly #known = new WeakMap<Scope, readonly string[]>();

  constructor(options: GuestWarningsOptions) {
    this.#options = options;
    this.#names = new NameWarnings(options);
  }

  /** Leaves out the warnings that a request has not caused. Call this before an edit of one VM or network is decided. */
  omitKnown(scope: Scope): void {
    this.#known.set(scope, []);
  }

  note(scope: Scope, decision: Decision<unknown>): void {
    const { events, also, isDryRun } = decision;
    this.#names.note(scope, decision);
    // Some requests make a dry run before the real decision. Forget the dry run's changes then, but keep its warnings.
    const checked = this.#changed.get(scope);
    if (checked?.pending) this.#changed.set(scope, { networks: new Set(), vms: new Set(), warnings: checked.warnings });
    for (const event of events) {
      if (event.type === 'ip_allocated' || event.type === 'ip_updated') {
        if (this.#needsCheck(scope, event, events)) this.#changedBy(scope).vms.add(event.vm_id);
      } else if (event.type !== 'ip_released') {
        for (const id of networkIdsOf(event)) this.#changedBy(scope).networks.add(id);
        const warning = this.#options.growth.warningOf(event);
        if (warning !== undefined) this.#changedBy(scope).warnings.add(warning);
        this.#noteWords(scope, event);
      }
    }
    for (const event of also ?? []) this.#noteWords(scope, event);

    const changed = this.#changed.get(scope);
    if (!changed) return;
    if (isDryRun) changed.pending = events;
    if (this.#known.has(scope)) this.#known.set(scope, finish(this.#problemsIn(this.#stored(scope), scope, changed)));
  }

  #noteWords(scope: Scope, event: DomainEvent): void {
    for (const text of wordWarningsOf(this.#options, scope, event)) this.#changedBy(scope).warnings.add(text);
  }

  /** Returns the warnings of a request that has succeeded. For most requests it returns undefined, so that they need not wait. */
  of(scope: Scope): Promise<string[]> | undefined {
    const ofNames = this.#names.of(scope);
    const changed = this.#changed.get(scope);
    if (!changed) return ofNames;
    this.#changed.delete(scope);
    const ofSettings = new TimeSlicer().run(this.#check(scope, changed));
    return Promise.all([ofSettings, ofNames]).then(([settings, names = []]) => [...settings, ...names]);
  }

  #needsCheck(
    scope: Scope,
    { vm_id: vmId, meta, mac, network }: IpAllocated | IpUpdated,
    all: readonly PoolEvent[],
  ): boolean {
    // Check every VM address that has metadata. That includes all declared addresses.
    if (meta) return vmId !== '';
    if (mac === undefined || vmId === '') return false;
    const { visibility, finder } = this.#options;
    const stored = visibility.find(scope, network);
    if (stored && !isForDhcp(stored)) return false;
    return all.length > 1 || finder.visible(scope, { vmId }).some((other) => other.network !== stored);
  }

  #changedBy(scope: Scope): Changed {
    return this.#changed.getOrInsertComputed(scope, () => ({
      networks: new Set(),
      vms: new Set(),
      warnings: new Set(),
    }));
  }

  #stored(scope: Scope): GuestState {
    const { visibility, finder } = this.#options;
    return {
      network: (id) => visibility.find(scope, id),
      allocationsOf: (vmId) => finder.visible(scope, { vmId }),
    };
  }

  *#stateAfter(scope: Scope, pending: Changed['pending']): Steps<GuestState> {
    const stored = this.#stored(scope);
    if (!pending) return stored;
    const preview = new DryRunState(stored);
    for (const event of pending) {
      preview.apply(event);
      yield PREVIEW;
    }
    return preview;
  }

  *#check(scope: Scope, changed: Changed): Steps<string[]> {
    const state = yield* this.#stateAfter(scope, changed.pending);
    const problems = yield* this.#problemsIn(state, scope, changed);

    const known = this.#known.get(scope) ?? [];
    const texts = [...changed.warnings, ...problems.filter((text) => !known.includes(text))];
    return limitWarnings(texts, WARNING_LIMITS.guestSettings, (rest) => `Further warnings about settings: ${rest}`);
  }

  *#problemsIn(state: GuestState, scope: Scope, { networks, vms }: Changed): Steps<string[]> {
    const { finder } = this.#options;
    const texts: string[] = [];
    for (const id of networks) {
      const network = state.network(id);
      if (network) texts.push(...networkWarningsOf(network).map((text) => `${network.cidrText}: ${text}`));
      yield CHECK;
    }
    for (const vmId of vms) {
      const all = state.allocationsOf(vmId);
      // A VM with a single address has no problems other than those of its network. So check it only for the worst of them: that DHCP
      // cannot serve the network.
      if (all.length > 1 || all.some(({ network }) => obstacleOf(network) !== undefined)) {
        texts.push(...this.#ofVm(finder.assemble(vmId, all)));
      }
      yield CHECK * all.length;
    }
    return texts;
  }

  #ofVm({ id, nics, host = '' }: Vm): string[] {
    const texts = nics.flatMap((nic) =>
      problemsOf(nic).map((text) => `${id}${nic.name && `, NIC ${nic.name}`}: ${text}`),
    );
    texts.push(...this.#ofDefaultRoutes(nics, host).map((text) => `${id}: ${text}`));
    return texts;
  }

  /** Warns about the cases in which DHCP cannot honor the choice of a primary NIC. */
  #ofDefaultRoutes(all: readonly VmNic[], host: string): string[] {
    if (primaryIndexOf(all) === -1) return [];
    const nics = all.map(({ name, mac, addresses }) => {
      const fixed = addresses.filter(isFixed);
      const served = mac === undefined ? [] : fixed.filter(({ network }) => this.#hasDhcp(host, network));
      return { name, ...guestNicOf({ addresses: fixed }), byDhcp: guestNicOf({ addresses: served }) };
    });
    const texts: string[] = [];
    const chosen = defaultNicOf(nics, 4);
    const routed = nics.filter(({ byDhcp }) => offersDefault(byDhcp, 4));
    if (chosen && routed.length > 0 && !routed.includes(chosen)) {
      texts.push(
        `The guest gets no default route by DHCP, which does not serve ${describeNic(chosen)}: give that NIC a MAC and a served network, or configure it in the guest`,
      );
    }
    const withIpv6 = nics.filter((nic) => hasFamily(nic, 6));
    if (withIpv6.length > 1 && withIpv6.some((nic) => !isPrimary(nic) && hasFamily(nic.byDhcp, 6))) {
      texts.push(
        'DHCPv6 cannot give only the primary NIC a default route: ignore router advertisements on the other NICs',
      );
    }
    return texts;
  }

  /**
   * Whether DHCP may serve a network on a host. If the host has no agent, `serve --dnsmasq` is assumed to serve every network that is
   * meant for DHCP and that dnsmasq can serve.
   */
  #hasDhcp(host: string, network: Network): boolean {
    const { hosts } = this.#options;
    if (!isForDhcp(network) || obstacleOf(network) !== undefined) return false;
    return !hosts.all.has(host) || hosts.serves(host, network.id);
  }
}

function problemsOf({ addresses, mac }: VmNic): string[] {
  const fixed = addresses.filter(isFixed);
  const nic = guestNicOf({ addresses: fixed });
  const texts = conflictsOf(nic);

  if (mac !== undefined) {
    for (const family of [4, 6]) {
      if (fixed.filter(({ network }) => isForDhcp(network) && network.cidr.family === family).length > 1) {
        texts.push(`DHCP gives it only one of its IPv${family} addresses: configure the others in the guest`);
      }
    }
    for (const { network } of fixed) {
      const obstacle = obstacleOf(network);
      if (obstacle !== undefined) texts.push(obstacle);
    }
  }

  if (isPrimary(nic) && !offersDefault(nic, 4) && !offersDefault(nic, 6)) {
    texts.push('It is primary, but gets no default route: give its network a gateway');
  }
  return texts;
}

function isFixed({ allocation, replacedBy }: VmAddress): boolean {
  return allocation.size === 1n && !allocation.attributes.floating && !replacedBy;
}

/** Returns why DHCP cannot serve a network that is meant for DHCP, or undefined if there is no such problem. */
function obstacleOf(network: Network): string | undefined {
  return isForDhcp(network) ? dhcpObstacleOf(guestNetworkOf(network)) : undefined;
}
