// The problems of VMs that `ippool status` lists. They are the findings of `ippool why` for the VMs that suspects.ts singles out.
import {
  HOST_PROBLEM_CODES,
  NETWORK_PROBLEM_CODES,
  PROBLEM_SEVERITIES,
  type ProblemSeverity,
  type RatedCode,
} from '../../../api/values/vm-problems.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { isLimited, type Scope, seesHosts } from '../../../core/engine/scope/scope.ts';
import { describeVm } from '../../../core/engine/wording/vm-words.ts';
import { addressesOfVm, type Vm, type VmReference } from '../vms/vm.ts';
import type { LinkFinding } from './finding.ts';
import type { ChainsOptions } from './options.ts';
import { ratingOf } from './ratings.ts';
import { RecentResults } from './recent.ts';
import type { SharedNames } from './shared-names.ts';
import type { Silences } from './silences.ts';
import { Suspects } from './suspects.ts';

/** Follows the chain of one VM, as `why` does. */
interface Examiner {
  examine(scope: Scope, reference: VmReference): Promise<{ vm: Vm; links: readonly LinkFinding[] }>;
}

/** The maximum number of VMs whose chains are followed. */
const MAX_EXAMINED = 1000;
/** The maximum number of problems with one code and severity, and of VMs that one problem names. */
const MAX_LISTED = 20;
/** The cost of finding one suspect, in steps of the time slicer. */
const FIND = 10;
/** The cost of following its chain. */
const FOLLOW = 2000;

export interface VmProblem {
  readonly code: RatedCode;
  readonly severity: ProblemSeverity;
  readonly problem: string;
  readonly remedy: string | undefined;
  readonly command: string;
  /** The VM that the text is about, followed by the others that the problem affects. */
  readonly vmIds: readonly string[];
  readonly vrf: string | undefined;
  /** The address that two devices use. */
  readonly ip: string | undefined;
}

export class ProblemFinder {
  readonly #options: ChainsOptions;
  readonly #chains: Examiner;
  readonly #names: SharedNames;
  readonly #silences: Silences;
  readonly #recent: RecentResults<VmProblem[]>;

  constructor(options: ChainsOptions, chains: Examiner, names: SharedNames, silences: Silences) {
    this.#options = options;
    this.#chains = chains;
    this.#names = names;
    this.#silences = silences;
    this.#recent = new RecentResults(options, (scope) => this.#search(scope));
  }

  /** Lists the problems in a scope, the most severe first. It does not wait for the other nodes of a cluster. */
  of(scope: Scope): Promise<readonly VmProblem[]> {
    return this.#recent.of(scope);
  }

  async #search(scope: Scope): Promise<VmProblem[]> {
    const slicer = new TimeSlicer(scope.isAbandoned);
    const list = new ProblemList(scope);
    const examined = new Set<string>();
    for (const suspect of new Suspects(this.#options, scope).all(await this.#names.all(scope), this.#silences)) {
      const key = suspect && `${suspect.vrf ?? ''} ${suspect.vmId}`;
      const isNew = suspect && key !== undefined && !examined.has(key);
      if (slicer.isDue(isNew ? FOLLOW : FIND)) await slicer.pause();
      if (!isNew) continue;
      const { vm, links } = await this.#chains.examine(scope, suspect);
      for (const finding of links) list.add(vm, suspect, finding);
      examined.add(key);
      if (examined.size === MAX_EXAMINED) break;
    }
    return list.sorted();
  }
}

/** Collects findings, and makes one problem of those that have the same cause. */
class ProblemList {
  readonly #scope: Scope;
  /** The codes that the caller gets from other fields than this list. */
  readonly #omitted: ReadonlySet<RatedCode>;
  readonly #byCause = new Map<string, VmProblem & { readonly isEffect: boolean }>();

  constructor(scope: Scope) {
    this.#scope = scope;
    this.#omitted = new Set([
      ...(seesHosts(scope) ? HOST_PROBLEM_CODES : []),
      // The token of a host may not read the summary.
      ...(scope.host === undefined ? NETWORK_PROBLEM_CODES : []),
    ]);
  }

  add(vm: Vm, { vrf }: VmReference, finding: LinkFinding): void {
    const [code, severity] = ratingOf(finding) ?? [];
    if (code === undefined || severity === undefined || this.#omitted.has(code)) return;

    const [first] = addressesOfVm(vm);
    const { text, headline = first ? `${describeVm(first.allocation)}: ${text}` : text, isEffect = false } = finding;
    const key = [code, severity, finding.cause ?? headline].join(' ');
    const known = this.#byCause.get(key);
    const isBetter = !known || (known.isEffect && !isEffect);
    const ids = isBetter ? [vm.id, ...(known?.vmIds ?? [])] : [...known.vmIds, vm.id];

    // A limited token is not told who else is involved in a conflict.
    const isSecret = isLimited(this.#scope) && (code === 'address_conflict' || code === 'port_filter');
    const own = {
      code,
      severity,
      problem: headline,
      remedy: finding.remedy?.replace(/\.$/, ''),
      command: finding.command ?? command('why', vm.id, ...vrfFlagOf(vrf)),
      vrf: vrf ?? first?.network.vrf,
      ip: finding.ip,
      isEffect,
    };
    this.#byCause.set(key, {
      ...(isBetter ? own : known),
      vmIds: [...new Set(ids)].slice(0, isSecret ? 1 : MAX_LISTED),
    });
  }

  sorted(): VmProblem[] {
    const counts = new Map<string, number>();
    const rankOf = ({ severity }: VmProblem) => PROBLEM_SEVERITIES.indexOf(severity);
    const fits = ({ code, severity }: VmProblem) => {
      const count = (counts.get(code + severity) ?? 0) + 1;
      counts.set(code + severity, count);
      return count <= MAX_LISTED;
    };
    return [...this.#byCause.values()].filter(fits).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
