import { WARNING_LIMITS } from '../../../api/values/warning-limits.ts';
import { isUuid } from '../../../base/uuid.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { findLastDeletion } from '../vms/last-deletion.ts';
import { highestEpochOf, type Vm, type VmReference } from '../vms/vm.ts';
import { configurationLink, staticLinks } from './configuration.ts';
import { secondGuestLink, seenLink, withAcceptance } from './conflicts.ts';
import { dhcpServerOf, followDelivery } from './delivery.ts';
import { errorLinks } from './errors.ts';
import { filterLinks } from './filter.ts';
import {
  ago,
  brokenLink,
  type LinkFinding,
  type LinkFindings,
  type LinkName,
  LINKS,
  okLink,
  unknownLink,
} from './finding.ts';
import { leakLinks } from './leak.ts';
import { nameLink } from './name.ts';
import { withNamesake } from './namesakes.ts';
import type { ChainsOptions } from './options.ts';
import { withOtherAddress } from './other-address.ts';
import { otherConflictLinks } from './other-conflicts.ts';
import { hostLink, macLink } from './placement.ts';
import { type VmProblem, ProblemFinder } from './problems.ts';
import {
  type HostRefusal,
  latestRefusal,
  REFUSAL_MS,
  refusalNamed,
  refusedFirstStart,
  refusedStart,
} from './refusals.ts';
import { SharedNames } from './shared-names.ts';
import { reportedLinks } from './reported.ts';
import { Silences } from './silences.ts';
import { splitNicLink } from './split-nics.ts';
import { strayGuestLink } from './stray-guest.ts';
import { subjectsOf, type WhySubject } from './subject.ts';

/*
 * This folder implements `ippool why`. It follows a chain of links from a VM's allocation to its lease and DNS name (`LINKS` in
 * finding.ts), and reports a `LinkFinding` for each link, with a remedy if the link is broken.
 *
 * `Chains.follow` builds a `WhySubject` for each of the VM's addresses. delivery.ts checks the links from the MAC to the lease, name.ts
 * checks DNS, and conflicts.ts and filter.ts check which devices were seen at the address. The other files check single links or
 * explain special causes, such as a refused start.
 *
 * `ippool status` lists the same findings: problems.ts follows the chains of the VMs that suspects.ts singles out, and ratings.ts says which
 * findings are problems. It takes the conflicts of other-conflicts.ts directly from their sources.
 */

/** The maximum number of addresses that are checked, which is as many as a declaration can have. */
const MAX_ADDRESSES = 64;

interface Chain {
  readonly vm: Vm;
  readonly links: readonly (LinkFinding & { readonly link: LinkName })[];
  readonly refusal: HostRefusal | undefined;
  /** Whether the VM has started or moved since that refusal. */
  readonly isRefusalPast?: boolean;
}

/** Explains why a VM has, or lacks, a working address. It asks no agent, so any node of a cluster can answer. */
export class Chains {
  readonly #options: ChainsOptions;
  readonly #names: SharedNames;
  readonly #silences: Silences;
  readonly #problems: ProblemFinder;

  constructor(options: ChainsOptions) {
    this.#options = options;
    this.#names = new SharedNames(options);
    this.#silences = new Silences(options);
    this.#problems = new ProblemFinder(options, this, this.#names, this.#silences);
  }

  /** Checks the links of the chain for a VM. A VM that the scope may not see is reported as if it did not exist. */
  async follow(scope: Scope, reference: VmReference): Promise<Chain> {
    await this.#options.transactions.latest(scope);
    const chain = await this.examine(scope, reference);

    // If an agent has seen a conflict too, its reports decide whether that still lasts, as in `ippool status`.
    const isNew = ({ ip }: LinkFinding) => ip === undefined || !chain.links.some((link) => link.ip === ip);
    const conflicts = (await otherConflictLinks(this.#options, scope, chain.vm, reference.vrf)).filter(isNew);
    if (conflicts.length === 0) return chain;

    // A listed VM may lack an address because of its conflict, so the usual advice for such a VM would mislead.
    const link = chain.vm.nics.length === 0 ? 'allocation' : 'seen';
    const others = chain.links.filter(({ kind }) => kind !== 'no_address');
    const all = [...others.map((each) => ({ [each.link]: each })), ...conflicts.map((each) => ({ [link]: each }))];
    return { ...chain, links: linksOf(all) };
  }

  /** See {@link ProblemFinder.of}. */
  problems(scope: Scope): Promise<readonly VmProblem[]> {
    return this.#problems.of(scope);
  }

  /** As {@link follow}, from what this node knows now, and without other-conflicts.ts. */
  async examine(scope: Scope, reference: VmReference): Promise<Chain> {
    const { finder, hosts, transactions } = this.#options;
    const now = transactions.now();
    const allocations = finder
      .visible(scope, reference)
      .filter(({ allocation }) => (allocation.attributes.expires_at ?? Infinity) > now);
    const vm = finder.assemble(reference.vmId, allocations);

    const refusal = latestRefusal(hosts, scope, vm);
    const configuration = configurationLink(this.#options, scope, vm);
    const filtered = (await filterLinks(this.#options, scope, vm)).map((seen): LinkFindings => ({ seen }));
    const reported = reportedLinks(hosts, scope, vm).map((allocation): LinkFindings => ({ allocation }));
    if (allocations.length === 0) {
      const latest = refusal ?? refusalNamed(hosts, scope, vm.id);
      const allocation =
        configuration ??
        reported[0]?.allocation ??
        (await withoutAddress(this.#options, scope, { ...reference, vmId: vm.id }, latest));
      return { vm, links: linksOf([{ allocation }, ...reported, ...filtered]), refusal: latest };
    }

    const subjects = subjectsOf(scope, vm, now);
    const all = [...(await this.#followAll(subjects)), ...reported, ...filtered];
    if (subjects[0] && all[0]) all[0] = await withNamesake(this.#options.vmDirectory, subjects[0], all[0]);
    if (configuration) all.push({ allocation: configuration });
    const split = splitNicLink(this.#options.realms, allocations);
    if (split) all.push({ mac: split });
    const isRunning = all.some(({ start }) => start?.status === 'ok');
    if (!isRunning) all.push(...leakLinks(subjects.slice(0, MAX_ADDRESSES)));

    // The refusal is past if the VM has started or moved since. The epoch is the time of the last start or move. A start from the agent's
    // cache has no epoch yet, so a guest that runs on the refusing host counts too. So does the epoch of the refused domain, which may have
    // started as a VM of its own, without being linked to this one.
    const ofDomain = refusal ? finder.visible(scope, { vmId: refusal.vm_id }) : [];
    const isRefusalPast =
      !!refusal &&
      (refusal.at < highestEpochOf([...allocations, ...ofDomain]) || (isRunning && refusal.host === vm.host));
    const start = refusal && !isRefusalPast && !isRunning ? { start: refusedStart(refusal, now) } : {};
    return { vm, links: linksOf(all.map((findings) => ({ ...findings, ...start }))), refusal, isRefusalPast };
  }

  /**
   * Returns warnings if no agent will serve a declared VM. A missing host causes no warning, because the VM's start supplies it. The
   * same goes for a missing MAC if the VM's ID is its UUID.
   */
  warningsOf(scope: Scope, vm: Vm): string[] {
    const options = this.#options;
    const findings = subjectsOf(scope, vm, options.transactions.now())
      .filter((subject) => dhcpServerOf(options, subject) === 'agent')
      .flatMap((subject) => [
        ...(subject.host === undefined ? [] : [hostLink(options, subject)]),
        ...(isUuid(vm.id) || subject.allocation.attributes.mac !== undefined ? [] : [macLink(options, subject)]),
      ]);
    const texts = findings.flatMap(({ status, text, remedy = '' }) =>
      status === 'broken' ? `DHCP will not serve this VM. ${text}. ${remedy}` : [],
    );
    return [...new Set(texts)].slice(0, WARNING_LIMITS.unservedVm);
  }

  async #followAll(subjects: readonly WhySubject[]): Promise<LinkFindings[]> {
    const options = this.#options;
    const leased = options.localDhcp?.leasedAddresses();

    const follow = async (subject: WhySubject): Promise<LinkFindings> => {
      const { ip, network } = subject;
      const delivery = followDelivery(options, subject, leased);
      const dns = nameLink(options, subject, delivery, await this.#names.holdersOf(subject.scope, subject));
      const seen = seenLink(options, subject);
      const second = secondGuestLink(options, subject);
      const lease = delivery.lease && (this.#silences.linkOf(subject, delivery.lease) ?? delivery.lease);
      return withOtherAddress(options, subject, {
        allocation: okLink(`${ip} in ${network.cidrText}`),
        ...delivery,
        ...(lease && { lease: withAcceptance(options, subject, lease) }),
        ...errorLinks(options, subject),
        ...(delivery.mac?.status === 'broken' && { mac: delivery.mac }),
        ...(second && { host: second }),
        ...(dns && { dns }),
        seen,
        ...staticLinks(options, subject, delivery),
      });
    };

    const all = await Promise.all(subjects.slice(0, MAX_ADDRESSES).map(follow));
    const rest = subjects.length - all.length;
    return rest > 0 ? [...all, { allocation: unknownLink(`Further addresses that were not checked: ${rest}`) }] : all;
  }
}

/** Puts the findings of all addresses in the order of the chain, without repetitions. */
function linksOf(all: readonly LinkFindings[]): Chain['links'] {
  return LINKS.flatMap((link) => {
    const byText = new Map(all.flatMap((findings) => findings[link] ?? []).map((each) => [each.text, each]));
    return [...byText.values()].map((finding) => ({ link, ...finding }));
  });
}

async function withoutAddress(
  options: ChainsOptions,
  scope: Scope,
  reference: VmReference,
  refusal: HostRefusal | undefined,
): Promise<LinkFinding> {
  const { vmId: id, vrf } = reference;
  const now = options.transactions.now();
  const text = `${id} has no address`;
  if (refusal && now - refusal.at < REFUSAL_MS) return refusedFirstStart(text, refusal, now);

  const releases = await findLastDeletion(options, scope, reference);
  const [release] = releases;
  if (!release && scope.host !== undefined) {
    return brokenLink(
      'no_address',
      `There is no such VM on ${scope.host}: ${id}`,
      'This token sees only the VMs of its host. Run the command on the host of the VM, or after ippool login',
    );
  }
  if (!release) {
    const wait = isLimited(scope) ? undefined : options.hostWait.report;
    return brokenLink(
      'no_address',
      `There is no such VM${vrf === undefined ? '' : ` in the VRF ${vrf}`}: ${id}`,
      wait
        ? `${wait.problem}. ${wait.remedy}`
        : 'See ippool vm list. If the VM has started without asking ippool, check that ippool serves its network, and run ippool doctor on its host',
    );
  }

  const restore = command('vm restore', id, ...vrfFlagOf(vrf));
  return (
    strayGuestLink(options, scope, releases) ??
    brokenLink(
      'no_address',
      `${text}: ${release.ip} was released ${ago(release.at, now)}`,
      `To undo that, run ${restore}`,
    )
  );
}
