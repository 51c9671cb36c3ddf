import { invalid, PoolError } from '../../../base/errors.ts';
import { lengthAdvice } from '../../../base/net/cidr.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { affectedOf, type DeclarationResult } from './changes.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import { refuseReplacementInMigration } from './placement.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import { isFixedAddress, type Replaced, type Replacer } from './replacer.ts';
import { vmNotFoundError, type VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

interface NewAddresses extends VmReference {
  /** Each replaces the address that the VM has in the same network. */
  readonly ips: readonly string[];
  /** The name or the MAC of the NIC. It may be omitted if the VM has only one NIC in that network. */
  readonly nic: string | undefined;
}

/** Replaces addresses of a VM directly. A declaration could do that too, but it would also name the NICs and mark them as declared. */
export class Readdressing {
  readonly #options: VmOptions;
  readonly #replacer: Replacer;

  constructor(options: VmOptions, replacer: Replacer) {
    this.#options = options;
    this.#replacer = replacer;
  }

  /** @throws PoolError `allocation_not_found`, `invalid_address`, `ambiguous_vrf`, `host_mismatch`, and as {@link Replacer.decide} */
  async replace(scope: Scope, request: NewAddresses, options: ChangeOptions): Promise<DeclarationResult> {
    const { finder, transactions, counters } = this.#options;
    const affected = () => {
      const all = finder.visible(scope, request);
      return { ...affectedOf(request.vmId, all, []), all };
    };
    const result = await commitOnLatest(
      transactions,
      scope,
      affected,
      (origin, _earmark, { all }) => this.#decide(scope, request, all, origin),
      options,
    );
    if (!options.dryRun) counters.allocated(result.declared);
    return result;
  }

  #decide(
    scope: Scope,
    request: NewAddresses,
    all: readonly LocatedAllocation[],
    origin: Origin,
  ): Decision<DeclarationResult> {
    const { finder, realms } = this.#options;
    const { vmId, ips } = request;
    if (all.length === 0) throw vmNotFoundError(vmId);
    const pairs = ips.map((ip) => ({ ip, old: this.#predecessorOf(request, ip, all) }));
    if (new Set(pairs.map(({ old }) => old)).size < pairs.length) {
      throw invalid('ips', 'it has two addresses for one network');
    }
    const changed = pairs.filter(({ ip, old }) => old.network.offsetOf(ip) !== old.allocation.offset);
    const own = realms.of(changed.map(({ old }) => old));
    const siblings = all.filter(({ network }) => own.includes(realms.keyOf(network)));
    refuseReplacementInMigration(request, siblings);
    const replaced = changed.map(({ ip, old }) =>
      this.#replacer.decide(scope, { old, network: old.network, ip, field: 'ips' }, origin),
    );
    for (const each of replaced) refusePartialMac(each, siblings);
    const events = replaced.flatMap((each) => each.events);
    const declared = replaced.map(({ allocated }) => allocated);
    const vm = finder.assemble(vmId, [...declared, ...all.filter((each) => !changed.some(({ old }) => old === each))]);
    return { events, result: { vm, created: false, declared, released: replaced.map(({ released }) => released) } };
  }

  #predecessorOf({ vmId, nic }: NewAddresses, ip: string, all: readonly LocatedAllocation[]): LocatedAllocation {
    const ofNic = all.filter(
      ({ allocation }) =>
        nic === undefined || allocation.nic === nic || allocation.attributes.mac === nic.toLowerCase(),
    );
    if (ofNic.length === 0) throw invalid('nic', `${vmId} has no NIC ${JSON.stringify(nic)}, only ${namesOf(all)}`);
    const near = ofNic.filter(({ network }) => network.offsetOf(ip) !== undefined);
    const candidates = near.some(isFixedAddress) ? near.filter(isFixedAddress) : near;
    const [first, second] = candidates;
    if (!first) {
      const networks = [...new Set(ofNic.map(({ network }) => network.cidrText))].join(' or ');
      const text =
        lengthAdvice(ip) ??
        `${JSON.stringify(ip)} is not an address in ${networks}. To move ${vmId} to another network, declare all its NICs`;
      throw new PoolError('invalid_address', text, { field: 'ips', ip });
    }
    if (!second) return first;
    if (this.#options.realms.of(candidates).length > 1) throw severalRealmsError(vmId, candidates, 'name the NIC');
    const text = `${vmId} has several NICs in ${first.network.cidrText} (${namesOf(candidates)}): choose one with nic (--nic)`;
    throw new PoolError('address_mismatch', text, { field: 'nic', network: first.network.id });
  }
}

/**
 * Refuses a new address that has a different fixed MAC, if its NIC has other addresses, which would keep the old MAC. Only a declaration
 * can change the MAC of all of a NIC's addresses.
 */
function refusePartialMac({ allocated, released }: Replaced, all: readonly LocatedAllocation[]): void {
  const { nic, attributes } = allocated.allocation;
  if (attributes.mac === released.allocation.attributes.mac) return;
  if (all.filter(({ allocation }) => allocation.nic === nic).length === 1) return;
  const text = `The new address has the fixed MAC ${String(attributes.mac)}, which its NIC lacks: declare all NICs with that MAC and with replace`;
  throw new PoolError('address_mismatch', text, { field: 'ips' });
}

function namesOf(all: readonly LocatedAllocation[]): string {
  const names = all.map(({ allocation: { nic, attributes } }) => (nic === '' ? (attributes.mac ?? '""') : nic));
  return [...new Set(names)].slice(0, 16).join(', ');
}
