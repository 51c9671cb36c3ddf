import type { AgentSighting } from '../../drift/observed/observed.ts';
import type { Network } from '../../pool/network.ts';
import { isUuid } from '../../pool/uuid.ts';
import { command, vrfFlagOf } from '../core/remedy.ts';
import { isLimited, type Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import { epochOf, type Vm, type VmFinder, type VmReference } from '../vms/vm.ts';
import { configurationLink, staticLinks } from './configuration.ts';
import { followDelivery, serverOf } from './delivery.ts';
import { filterLinks } from './filter.ts';
import { ago, broken, type Finding, type Findings, type LinkName, LINKS, ok, unknown } from './finding.ts';
import { nameLink } from './name.ts';
import { hostLink, macLink } from './placement.ts';
import { latestRefusal, type Refusal, refusalNamed, refusedLink } from './refusals.ts';
import { type Sources, type Subject, subjectsOf } from './subject.ts';

/** As many as a declaration can have. */
const MAX_ADDRESSES = 64;
/** The size of a header is limited. */
const MAX_WARNINGS = 4;
/** A sighting is renewed about once an hour; milliseconds. */
const RECENT_MS = 2 * 3_600_000;
/** After this time, a refused start no longer explains a missing address: the VM may have run and been deleted since. */
const REFUSAL_MS = 86_400_000;

interface Chain {
  readonly vmId: string;
  readonly links: readonly (Finding & { readonly link: LinkName })[];
  readonly refusal: Refusal | undefined;
}

interface ChainsOptions extends Sources {
  readonly finder: VmFinder;
  readonly transactions: Transactions;
  readonly sightings: {
    last(network: Network, offset: bigint): AgentSighting | undefined;
    /** The MAC of another device that uses an address. */
    conflictAt(network: Network, offset: bigint): string | undefined;
  };
}

/** Explains why a VM has, or lacks, a working address. It asks no agent, so any node of a cluster can answer. */
export class Chains {
  readonly #options: ChainsOptions;

  constructor(options: ChainsOptions) {
    this.#options = options;
  }

  /** A VM that the scope may not see looks like one without an address. */
  async follow(scope: Scope, reference: VmReference): Promise<Chain> {
    const { finder, hosts, transactions } = this.#options;
    await transactions.latest();
    const now = transactions.now();
    const allocations = finder
      .visible(scope, reference)
      .filter(({ allocation }) => (allocation.attributes.expires_at ?? Infinity) > now);
    const vm = finder.assemble(reference.vmId, allocations);
    const refusal = latestRefusal(hosts, scope, vm);
    const configuration = configurationLink(this.#options, scope, vm);
    const filtered = filterLinks(this.#options, scope, vm).map((seen): Findings => ({ seen }));
    if (allocations.length === 0) {
      const latest = refusal ?? refusalNamed(hosts, scope, vm.id);
      const allocation = configuration ?? withoutAddress({ ...reference, vmId: vm.id }, latest, now);
      return { vmId: vm.id, links: linksOf([{ allocation }, ...filtered]), refusal: latest };
    }
    const all = [...this.#followAll(subjectsOf(scope, vm, now)), ...filtered];
    if (configuration) all.push({ allocation: configuration });
    // An epoch is the time of the last start or move.
    const isRefused = refusal && refusal.at >= epochOf(allocations) && !all.some(({ start }) => start?.status === 'ok');
    const start = isRefused ? { start: refusedLink('The last start', refusal, now) } : {};
    return { vmId: vm.id, links: linksOf(all.map((findings) => ({ ...findings, ...start }))), refusal };
  }

  /** Why no agent will serve a VM that has been declared. Its start supplies a missing host, and the MAC of a VM that is named by its UUID. */
  warningsOf(scope: Scope, vm: Vm): string[] {
    const options = this.#options;
    const findings = subjectsOf(scope, vm, options.transactions.now())
      .filter((subject) => serverOf(options, subject) === 'agent')
      .flatMap((subject) => [
        ...(subject.host === undefined ? [] : [hostLink(options, subject)]),
        ...(isUuid(vm.id) || subject.allocation.attributes.mac !== undefined ? [] : [macLink(options, subject)]),
      ]);
    const texts = findings.flatMap(({ status, text, remedy = '' }) =>
      status === 'broken' ? `DHCP will not serve this VM. ${text}. ${remedy}` : [],
    );
    return [...new Set(texts)].slice(0, MAX_WARNINGS);
  }

  #followAll(subjects: readonly Subject[]): Findings[] {
    const options = this.#options;
    const leased = options.localDhcp?.leasedAddresses();
    const all = subjects.slice(0, MAX_ADDRESSES).map((subject): Findings => {
      const { ip, network } = subject;
      const delivery = followDelivery(options, subject, leased);
      const dns = nameLink(options, subject, delivery);
      const seen = seenLink(options, subject);
      return {
        allocation: ok(`${ip} in ${network.cidrText}`),
        ...delivery,
        ...(dns && { dns }),
        seen,
        ...staticLinks(options, subject, delivery),
      };
    });
    const rest = subjects.length - all.length;
    return rest > 0 ? [...all, { allocation: unknown(`Further addresses that were not checked: ${rest}`) }] : all;
  }
}

/** Puts the findings of all addresses in the order of the chain, without repetitions. */
function linksOf(all: readonly Findings[]): Chain['links'] {
  return LINKS.flatMap((link) => {
    const byText = new Map(all.flatMap((findings) => findings[link] ?? []).map((each) => [each.text, each]));
    return [...byText.values()].map((finding) => ({ link, ...finding }));
  });
}

function withoutAddress({ vmId: id, vrf }: VmReference, refusal: Refusal | undefined, now: number): Finding {
  const text = `${id} has no address`;
  if (refusal && now - refusal.at < REFUSAL_MS)
    return refusedLink(`${text}: the start of VM ${refusal.vm_id}`, refusal, now);
  return broken(
    text,
    `Check the ID with ippool vm list. If the VM was deleted, run ${command('vm restore', id, ...vrfFlagOf(vrf))}. If it has started without asking ippool, run ippool doctor on its host`,
  );
}

function seenLink({ sightings }: ChainsOptions, { scope, network, allocation, ip, now }: Subject): Finding {
  const rival = sightings.conflictAt(network, allocation.offset);
  if (rival !== undefined) {
    const device = isLimited(scope) ? 'Another device' : `Another device (${rival})`;
    return broken(
      `${device} was seen at ${ip}`,
      'Give that device or the VM another address, or correct the MAC of the VM: see ippool drift list',
    );
  }
  const last = sightings.last(network, allocation.offset);
  if (!last) return unknown(`No agent has reported a device at ${ip}`);
  const text = `${ip} was in use ${ago(last.seen_at, now)}`;
  return now - last.seen_at < RECENT_MS ? ok(text) : unknown(text);
}
