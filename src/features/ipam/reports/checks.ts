import { contains } from '../../../base/net/cidr.ts';
import { AllocationCheck } from '../../checks/allocations.ts';
import { checkContainers } from '../../checks/containers.ts';
import { CHECK_SEVERITIES, type CheckFinding, type CheckSeverity } from '../../checks/finding.ts';
import { NameHashes } from '../../checks/name-hashes.ts';
import { DuplicateNameCheck } from '../../checks/names.ts';
import { checkFormerAddresses } from '../../checks/former-addresses.ts';
import { checkBlock } from '../../checks/networks.ts';
import { byAddress, checkOverlaps } from '../../checks/overlaps.ts';
import { type SurveyPart, Surveys } from '../../checks/survey.ts';
import { RuleSwitches } from '../../checks/switches.ts';
import { type Agents, checkHosts } from '../../checks/unknown-hosts.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { byPosition } from '../../../core/pool/tree/network-order.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { checkGuestSettings } from './guest-check.ts';
import { Shortages, type ShortagesOptions } from './shortages.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { CheckFinding };

/** The settings that configure the rules of the health check. */
export interface CheckSettings {
  readonly switches: RuleSwitches;
  /** The pattern that network names must match. If undefined, any name is accepted. */
  readonly names: RegExp | undefined;
}

export interface ChecksOptions extends ShortagesOptions {
  readonly hosts: Agents;
  readonly settings?: CheckSettings | undefined;
}

export interface CheckRequest {
  /** The ID, name, or CIDR of the network or container to check. If undefined, everything is checked. */
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  /** The lowest severity to list. Defaults to `info`. */
  readonly severity?: CheckSeverity | undefined;
}

interface CheckReport {
  /** The most severe first. */
  readonly findings: readonly CheckFinding[];
  /** The number of findings of each severity, including findings that are not listed. */
  readonly counts: Readonly<Record<CheckSeverity, number>>;
  readonly networks: number;
  readonly allocations: number;
}

/** A network is `undersized` from this percentage of its capacity. */
const UNDERSIZED = 90;
/** The maximum number of findings listed for each rule. */
const MAX_FINDINGS = 1000;
/** The cost of reading and checking one allocation, in steps of the time slicer. */
const READ = 8;
/** The cost of checking one network. */
const BLOCK = 40;

/** Runs health checks on networks and allocations, in slices so that other requests are not delayed. */
export class Checks {
  readonly shortages: Shortages;
  readonly #core: Core;
  readonly #options: ChecksOptions;
  readonly #settings: CheckSettings;
  // Created by the first check.
  #hashes: NameHashes | undefined;
  #surveys: Surveys | undefined;

  constructor(core: Core, options: ChecksOptions) {
    this.#core = core;
    this.#options = options;
    this.shortages = new Shortages(core, options);
    this.#settings = options.settings ?? { switches: new RuleSwitches(), names: undefined };
  }

  /** @throws PoolError `network_not_found`, `ambiguous_vrf` */
  async run(scope: Scope, { network, vrf, severity = 'info' }: CheckRequest): Promise<CheckReport> {
    const { transactions, visibility, tenants } = this.#core;
    const slicer = new TimeSlicer(scope.isAbandoned);
    await slicer.pause();

    const networks: Network[] = [];
    const counts = transactions.local().view(networks, ({ count }) => count);
    const blocks =
      network === undefined
        ? await slicer.run(visibility.listBlocks(scope, vrf))
        : await this.#blocksAt(scope, network, vrf, slicer);

    const found = new Findings(this.#settings.switches, severity);
    const byId = new Map<string, string | undefined>();
    const groups = new Map<string | undefined, Network[]>();
    for (const block of blocks) {
      if (slicer.isDue(BLOCK)) await slicer.pause();
      const tenant = tenants.nameOf(block);
      if (tenant !== undefined) byId.set(block.id, tenant);
      found.add(checkBlock(block, this.#settings.names, transactions.now()), tenant);
      if (block.kind !== 'network') continue;

      found.add(checkGuestSettings(block), tenant);
      found.add(
        checkFormerAddresses(block, (vmId) => this.#hasAddress(scope, tenant, vmId)),
        tenant,
      );
      networks.push(block);
      const group = groups.get(tenant);
      if (group) group.push(block);
      else groups.set(tenant, [block]);
    }

    const rooms = await this.#core.rooms.ofAll(scope, networks);
    const shortages = (await this.shortages.find(scope, rooms, UNDERSIZED)).filter(({ room }) => !room.pool);
    for (const finding of await this.shortages.describe(scope, shortages)) {
      found.add([finding], byId.get(finding.objects[0]?.id ?? ''));
    }

    const steps = [checkContainers(await slicer.sort(blocks, byPosition))];
    for (const group of groups.values()) {
      const spansVrfs = (await slicer.filter(group, ({ vrf }) => vrf !== group[0]?.vrf)).length > 0;
      if (spansVrfs) steps.push(checkOverlaps(await slicer.sort(group, byAddress)));
    }
    for (const step of steps) {
      for (const finding of step) {
        if (finding) found.add([finding], byId.get(finding.objects[0]?.id ?? ''));
        if (slicer.isDue(BLOCK)) await slicer.pause();
      }
    }

    const view = JSON.stringify([scope.tenant, [...(scope.networks ?? [])], network, vrf]);
    await this.#checkAllocations(networks, view, found, byId, slicer);
    if (this.#hasUnknownHosts(scope)) {
      for (const finding of await slicer.run(checkHosts(networks, this.#options.hosts))) {
        found.add([finding], undefined);
      }
    }

    let allocations = 0;
    await slicer.each(counts, (count) => (allocations += count));
    return { findings: found.sorted(), counts: found.counts, networks: networks.length, allocations };
  }

  /**
   * Whether an allocation names a host that has no agent, so that the check for such hosts is worth running. It is false for a limited
   * token, which must not learn which hosts have an agent.
   */
  #hasUnknownHosts(scope: Scope): boolean {
    const { transactions } = this.#core;
    const { hosts } = this.#options;
    if (hosts.all.size === 0 || isLimited(scope)) return false;
    return [...transactions.local().hosts()].some((name) => !hosts.all.has(name));
  }

  /** Whether a VM has an address within a tenant. The same ID in another tenant is a different VM. */
  #hasAddress(scope: Scope, tenant: string | undefined, vmId: string): boolean {
    const { transactions, visibility, tenants } = this.#core;
    const found = transactions.local().ofVm(vmId);
    return found.some(({ network }) => tenants.nameOf(network) === tenant && visibility.canSee(scope, network));
  }

  /** Returns a network, or a container with all blocks inside it. Checked alone, a container would look empty. */
  async #blocksAt(scope: Scope, text: string, vrf: string | undefined, slicer: TimeSlicer): Promise<Block[]> {
    const { visibility } = this.#core;
    const block = visibility.resolveBlock(scope, text, vrf);
    if (block.kind === 'network') return [block];
    return slicer.filter(await slicer.run(visibility.listBlocks(scope, block.vrf)), ({ cidr }) =>
      contains(block.cidr, cidr),
    );
  }

  /** @param view a cache key for the scope and the filter that selected the networks */
  async #checkAllocations(
    networks: readonly Network[],
    view: string,
    found: Findings,
    tenants: ReadonlyMap<string, string | undefined>,
    slicer: TimeSlicer,
  ): Promise<void> {
    const { transactions, random } = this.#core;
    const hashes = (this.#hashes ??= new NameHashes(Math.floor(random() * 2 ** 32)));
    const surveys = (this.#surveys ??= new Surveys(hashes));

    const all: SurveyPart[] = [];
    let passing = 0;
    for (const network of networks) {
      if (slicer.isDue(GLANCE)) await slicer.pause();
      if (network.count === 0 && !surveys.has(network)) continue; // an emptied network still has cached parts to drop

      const check = new AllocationCheck(network);
      const tenant = tenants.get(network.id);
      const parts = await slicer.run(surveys.partsOf(network));
      // Skip a network that a split, merge, or move has replaced. It is being emptied, and would look unused.
      if (transactions.local().find(network.id) !== network) continue;
      for (const part of parts) all.push(part);
      if (!surveys.has(network)) passing += parts.length;

      const canShrink = !this.#options.realized.has(network.id);
      const findings = check.findings(parts, transactions.now());
      found.add(
        findings.filter(({ rule }) => canShrink || rule !== 'oversized'),
        tenant,
      );
      for (const finding of check.macs()) {
        if (finding) found.add([finding], tenant);
        if (slicer.isDue(BLOCK)) await slicer.pause();
      }
      if (slicer.isDue(BLOCK)) await slicer.pause();
    }

    const names = new DuplicateNameCheck();
    for (const step of hashes.repeated(all, view, passing)) {
      if (typeof step !== 'number') names.compare(...step, (each) => new AllocationCheck(step[0]).subjectOf(each));
      if (slicer.isDue(stepsOf(step))) await slicer.pause();
    }
    for (const each of names.findings()) {
      if (each) found.add([each[0]], tenants.get(each[1].id));
      if (slicer.isDue(READ)) await slicer.pause();
    }
  }
}

/** Returns the cost of a step in the time slicer. @param step an allocation that was read, or the number that were only skimmed */
function stepsOf(step: object | number): number {
  return typeof step === 'number' ? step : READ;
}

/** Collects the findings of the enabled rules, up to {@link MAX_FINDINGS} for each rule. */
class Findings {
  readonly counts = { error: 0, warning: 0, info: 0 };
  readonly #switches: RuleSwitches;
  readonly #severities: readonly CheckSeverity[];
  readonly #byRule = new Map<string, CheckFinding[]>();

  constructor(switches: RuleSwitches, least: CheckSeverity) {
    this.#switches = switches;
    this.#severities = CHECK_SEVERITIES.slice(0, CHECK_SEVERITIES.indexOf(least) + 1);
  }

  add(findings: readonly CheckFinding[], tenant: string | undefined): void {
    for (const finding of findings) {
      if (!this.#switches.isOn(finding.rule, tenant)) continue;
      this.counts[finding.severity]++;
      const known = this.#byRule.get(finding.rule);
      if (!this.#severities.includes(finding.severity)) continue;
      if (!known) this.#byRule.set(finding.rule, [finding]);
      else if (known.length < MAX_FINDINGS) known.push(finding);
    }
  }

  sorted(): CheckFinding[] {
    const rank = ({ severity }: CheckFinding) => CHECK_SEVERITIES.indexOf(severity);
    return [...this.#byRule.values()].flat().sort((a, b) => rank(a) - rank(b));
  }
}
