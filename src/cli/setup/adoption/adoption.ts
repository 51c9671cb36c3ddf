/*
 * This folder lets the VMs that are already on a plain bridge keep their addresses. `Adoption.plan` first collects `Clue`s (evidence.ts)
 * from guest agents, VM configurations, the bridge's neighbors, and the old DHCP server's files. findings.ts compares them with ippool's
 * state of each `AdoptionSubnet`, and makes a `NicFinding` for each NIC. conflicts.ts marks the findings that cannot be adopted, changes.ts
 * turns the others into steps, and report.ts shows them to the user.
 */

import type { Binding } from '../../../features/hypervisors/agent/settings.ts';
import { isInRanges } from '../../../base/net/range.ts';
import type { Context } from '../../command.ts';
import { confirm } from '../../input/confirm.ts';
import { printable } from '../../output/printable.ts';
import type { LeaseFileEntry } from '../../observe/lease.ts';
import { flagError } from '../../parse/input.ts';
import type { SetupHypervisor } from '../hypervisor.ts';
import { readRecentNeighbors } from '../../../base/linux/neighbors.ts';
import type { Programs } from '../programs.ts';
import { bindingLabelOf, type SetupSegment } from '../record.ts';
import { setupRefusal, type StepPlan } from '../steps.ts';
import { allocationSteps, rangeSteps, reservationSteps, withTokenAdvice } from './changes.ts';
import { withConflicts } from './conflicts.ts';
import { type Clue, type ExistingVm, fileClues, lastLeaseNotes, neighborClues } from './evidence.ts';
import { findAddresses, type NicFinding } from './findings.ts';
import { type SeenNeighbor, sweepBridge, sweepUnasked, withSilentNeighbors } from './neighbors.ts';
import {
  type AdoptionRow,
  adoptionRowOf,
  conflictError,
  findingNamesOf,
  notesOf,
  otherHostNotes,
  printNicFindings,
  settingsNotes,
} from './report.ts';
import { type AdoptionSite, AdoptionSubnet } from './subnet.ts';

/** The number of guest agents that are queried at once. Each query starts a process, and may take several seconds. */
const PARALLEL_GUESTS = 8;

/** The VMs and the evidence that this host has found on a bridge, without asking the service. */
interface Survey {
  readonly vms: readonly ExistingVm[];
  readonly clues: readonly Clue[];
  /** Whether the neighbors come from a sweep, which probes every address, instead of only from the kernel's neighbor table. */
  readonly isSwept: boolean;
  /** Why the automatic sweep of a joining host has not run, with the remedy. */
  readonly obstacle?: string;
  /** Whether the user accepts addresses that match a VM only by its name. Undefined until the user has been asked. */
  acceptsNames?: boolean;
}

/** The functions that find the VMs and the neighbors on a bridge. */
interface Host {
  readonly vms: SetupHypervisor['existingVms'];
  readonly neighbors: (segment: SetupSegment) => Promise<readonly SeenNeighbor[]>;
  /** Present if setup sweeps the bridge even without --sweep, as it does when joining. */
  readonly sweep?: typeof sweepUnasked;
}

/** Lets the VMs that are already on a plain bridge keep their addresses. */
export class Adoption {
  readonly #context: Pick<Context, 'input' | 'out'>;
  readonly #host: Host;
  /** The survey of each bridge. Setup plans again after it has started the service, but asks the guests and the user only once. */
  readonly #surveys = new Map<string, Survey>();
  readonly #rows = new Map<string, AdoptionRow[]>();

  constructor(context: Pick<Context, 'input' | 'out'>, host: Host) {
    this.#context = context;
    this.#host = host;
  }

  static onThisHost(context: Context, hypervisor: SetupHypervisor, programs: Programs): Adoption {
    const { flags } = context.input;
    const sweepsUnasked = (flags.join ?? flags['join-file']) !== undefined && flags.sweep === undefined;
    return new Adoption(context, {
      ...(sweepsUnasked && { sweep: sweepUnasked }),
      vms: (segment) => hypervisor.existingVms(segment),
      neighbors: (segment) =>
        context.input.on('sweep') ? sweepBridge(segment) : readRecentNeighbors(programs, segment.bridge),
    });
  }

  get rows(): AdoptionRow[] {
    return [...this.#rows.values()].flat();
  }

  /**
   * Plans the adoption of the VMs on a plain bridge. The steps must run before the agent serves the bridge, because the agent gives a new
   * address to each running VM that has none in ippool.
   *
   * @param bindings the bindings that the agent already serves
   *
   * @throws PoolError for a conflict
   */
  async plan(segment: SetupSegment, site: AdoptionSite, bindings: readonly Binding[]): Promise<StepPlan> {
    const { input, out } = this.#context;
    const { bridge, networks, vrf, libvirt_network } = segment;
    const isServed = bindings.some((each) => bindingLabelOf(each) === bindingLabelOf(segment));
    if (libvirt_network !== undefined || input.on('undo') || (isServed && input.text('bridge') !== bridge)) {
      return { steps: [], notes: [] };
    }

    const survey = this.#surveys.get(bridge) ?? (await this.#survey(segment));
    this.#surveys.set(bridge, survey);
    const { vms, clues } = survey;
    const subnets = networks.map((request) => new AdoptionSubnet(request, vrf, site.networks));
    if (vms.length + clues.length > 0) for (const subnet of subnets) await subnet.load(site.client, vms);
    const found = subnets.flatMap((subnet) => findAddresses(vms, subnet, clues));
    const findings = withConflicts(found, clues, site.host, survey.isSwept);
    this.#rows.set(bridge, findings.map(adoptionRowOf));

    if (survey.acceptsNames === undefined) {
      const needsAttention = findings.some((each) => each.isByName || isObstacle(each, isServed));
      if (input.on('dry-run') || needsAttention) await printNicFindings(out, findings);
      survey.acceptsNames = await this.#confirmNames(findings.filter(({ isByName }) => isByName));
    }

    const accepted = findings.filter(({ ip, isByName }) => ip !== undefined && (!isByName || survey.acceptsNames));
    const obstacles = accepted.filter((each) => isObstacle(each, isServed));
    if (obstacles.length > 0) throw conflictError(obstacles);
    const unconfirmed = findings.filter((each) => each.isByName && !accepted.includes(each));
    if (unconfirmed.length > 0 && !isServed && !input.on('dry-run')) {
      throw setupRefusal(
        `Only the name connects these VMs to their addresses: ${findingNamesOf(unconfirmed)}. Accept that with --match-names, or leave them out with --skip`,
      );
    }
    const lost = findings.filter(
      ({ vm, ip, subnet }) => vm.isRunning && ip === undefined && !subnet.cidr.includes(':'),
    );
    if (survey.obstacle !== undefined && lost.length > 0 && !isServed) {
      throw setupRefusal(
        `Setup has not found the addresses of these running VMs: ${findingNamesOf(lost)}. ${survey.obstacle}. You can also pass the DHCP server's files with --leases, or add --no-sweep to give these VMs new addresses`,
      );
    }

    const kept = accepted.filter(({ conflict }) => conflict === undefined);
    const others = subnets.flatMap((subnet) => otherClients(subnet, clues, kept));
    const clients = others.filter(({ source }) => source === 'lease' || source === 'static host');
    // A running VM that is not adopted gets a new address at once, before the agent has reported which addresses are in use. In that case,
    // reserve every address that was seen, not only the old DHCP server's clients.
    const isAnyLeftOut =
      input.list('skip') !== undefined || findings.some((each) => each.vm.isRunning && !kept.includes(each));
    const taken = isAnyLeftOut && !isServed ? others : clients;
    const steps = [
      ...subnets.flatMap((subnet) => rangeSteps(subnet, site)),
      ...kept.flatMap((finding) => allocationSteps(finding, kept, site)),
      ...subnets.flatMap((subnet) => reservationSteps(subnet, taken, site)),
    ];
    return {
      steps: steps.map(withTokenAdvice),
      notes: [
        ...notesOf(findings, kept, clients),
        ...otherHostNotes(kept, site.host),
        ...(isServed ? [] : settingsNotes(segment, site)),
      ],
    };
  }

  async #survey(segment: SetupSegment): Promise<Survey> {
    const { input, out } = this.#context;
    const expired: LeaseFileEntry[] = [];
    const clues = await fileClues(
      input.list('leases') ?? [],
      (text) => out.warn(text),
      (lease) => expired.push(lease),
    );

    const all = await this.#host.vms(segment);
    const namesToSkip = input.text('bridge') === segment.bridge ? (input.list('skip') ?? []) : [];
    const skipped = namesToSkip.flatMap((text) => {
      const named = all.filter(({ id, name, vmid }) => [id, name, vmid].includes(text));
      if (named.length > 0) return named;
      throw flagError('skip', `must name a VM of this host on ${segment.bridge}, not ${text}`);
    });
    const vms = all.filter((vm) => !skipped.includes(vm));
    vms.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));

    const { neighbors, ...sweep } = await this.#neighborsOf(segment, vms);
    const answers: Clue[][] = [neighborClues(neighbors)];
    for (let start = 0; start < vms.length; start += PARALLEL_GUESTS) {
      answers.push(...(await Promise.all(vms.slice(start, start + PARALLEL_GUESTS).map((vm) => vm.clues()))));
    }

    const found = [clues, ...answers].flat();
    for (const note of lastLeaseNotes(vms, expired, found)) out.warn(note);
    return { vms, clues: found, ...sweep };
  }

  async #neighborsOf(
    segment: SetupSegment,
    vms: readonly ExistingVm[],
  ): Promise<Pick<Survey, 'isSwept' | 'obstacle'> & { readonly neighbors: readonly SeenNeighbor[] }> {
    const neighbors = vms.length === 0 ? [] : await this.#host.neighbors(segment);
    const running = vms.filter(({ isRunning }) => isRunning);
    const answers = running.length > 0 ? await this.#host.sweep?.(segment) : undefined;
    if (answers === undefined) return { neighbors, isSwept: this.#context.input.on('sweep') };
    if (typeof answers === 'string') return { neighbors, isSwept: false, obstacle: answers };
    const own = neighbors.filter(({ mac }) => running.some(({ macs }) => macs.includes(mac)));
    return { neighbors: withSilentNeighbors(answers, own), isSwept: true };
  }

  async #confirmNames(matches: readonly NicFinding[]): Promise<boolean> {
    const { input, out } = this.#context;
    if (input.on('match-names')) return true;
    if (matches.length === 0 || input.on('dry-run')) return false;
    return confirm(
      out,
      printable(`Only the name connects these VMs to their addresses: ${findingNamesOf(matches)}. Use them?`),
    );
  }
}

/**
 * Whether a conflict stops the setup. Once the bridge is served, stopping would protect nothing, and would prevent a repair. A VM that has
 * the gateway's address does not stop it either, because a router configures its own address.
 */
function isObstacle({ conflict, ip, subnet }: NicFinding, isServed: boolean): boolean {
  return conflict !== undefined && !isServed && ip !== subnet.gateway;
}

/** Returns the clues for a subnet's addresses that are neither being adopted nor already allocated to a VM. */
function otherClients(subnet: AdoptionSubnet, clues: readonly Clue[], kept: readonly NicFinding[]): Clue[] {
  const adopted = new Set(kept.map(({ ip }) => ip));
  return clues.filter(({ ip }) => isInRanges([subnet.cidr], ip) && !adopted.has(ip) && !subnet.allocationAt(ip)?.vm_id);
}
