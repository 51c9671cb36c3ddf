/*
 * A hook names its network with a word: the ID, the name, or the CIDR. `default` is an ID or a name like any other. If a change makes such a
 * word lead nowhere, the hook's VMs no longer start, and if it leads elsewhere, they get second addresses. ippool does not know which word a
 * hook uses, so it warns of each one, unless the network is empty and no hook has named it beside another.
 */
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { TenantTable } from '../../../core/access/tenant-table.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import { markOf } from '../../../core/own-labels.ts';
import type { NetworksReshaped } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';

export interface WordSources {
  readonly visibility: Visibility;
  readonly tenants: TenantTable;
  readonly renumberings: Pick<RenumberingTable, 'all'>;
}

/** The words of a network after an event. */
interface Words {
  readonly network: string;
  readonly name?: string | undefined;
  readonly cidr?: string | undefined;
}

/** Returns the warnings for an event that has not been applied yet. */
export function wordWarningsOf(sources: WordSources, scope: Scope, event: DomainEvent): string[] {
  return new WordCheck(sources, scope).of(event);
}

class WordCheck {
  readonly #sources: WordSources;
  readonly #scope: Scope;

  constructor(sources: WordSources, scope: Scope) {
    this.#sources = sources;
    this.#scope = scope;
  }

  of(event: DomainEvent): string[] {
    if (event.type === 'renumbering_removed' && 'source' in event) return this.#ofEndedForwarding(String(event.source));
    if (!isPoolEvent(event)) return [];

    switch (event.type) {
      case 'network_added':
        return this.#ofShared(event, event.vrf);
      case 'network_updated': {
        const cidr = event.cidr ?? this.#find(event.network)?.cidrText;
        return [...this.#ofLost(event.network, { ...event, cidr }), ...this.#ofShared(event, event.vrf)];
      }
      case 'network_removed':
        return this.#ofRemoved(event.network);
      case 'networks_reshaped':
        return [
          ...this.#ofReshaped(event),
          ...event.parts.flatMap((part) => this.#ofShared(part, event.to_vrf ?? event.vrf)),
        ];
      default:
        return [];
    }
  }

  /** Warns of the words that a network loses. @param after the network that has its addresses after the event */
  #ofLost(id: string, after: Words): string[] {
    const network = this.#find(id);
    if (!network || !this.#isUsed(network)) return [];
    const kept = [after.network, after.name, after.cidr];
    const lost = this.#wordsOf(network).filter((word) => !kept.includes(word));
    if (lost.length === 0) return [];

    // A name is of no use to a hook if another VRF has it too.
    const others = after.name === undefined ? [] : this.#named(after.name).filter((each) => each.id !== after.network);
    return [mustUse(lost, (others.length === 0 ? after.name : undefined) ?? after.network)];
  }

  #ofRemoved(id: string): string[] {
    const network = this.#find(id);
    return network && isNamedByHooks(network)
      ? [mustUse(this.#wordsOf(network), 'another network')]
      : this.#ofEndedForwarding(id);
  }

  /** After a renumbering, the words of the old network lead to the new one, until the renumbering or the old network is deleted. */
  #ofEndedForwarding(id: string): string[] {
    const source = this.#find(id);
    const target = this.#forwardingTarget(id);
    return source && target ? [mustUse(this.#wordsOf(source), `${target.id} for the VMs that have moved there`)] : [];
  }

  #ofReshaped({ network: id, vrf = DEFAULT_VRF, to_vrf, merged = [], parts }: NetworksReshaped): string[] {
    const [first] = parts;
    const network = this.#find(id);
    if (!first || !network) return [];

    if (to_vrf !== undefined) {
      const text = `After this change, programs that ask for ${network.cidrText} in the VRF ${vrf} must use the VRF ${to_vrf}`;
      return network.count > 0 ? [text] : [];
    }

    return [id, ...merged].flatMap((each) => this.#ofLost(each, first));
  }

  /** Warns if a network takes a name or CIDR that so far leads to a network of another VRF, because the word becomes ambiguous. */
  #ofShared({ network: id, name, cidr }: Words, vrf = DEFAULT_VRF): string[] {
    const { visibility, tenants } = this.#sources;
    const tenant = this.#scope.tenant ?? tenants.ownerOf(vrf);
    return [name, cidr].flatMap((word) => {
      if (word === undefined) return [];
      // A word that is already ambiguous for the caller may still be clear for the hooks of the VRF's tenant.
      const all = this.#named(word);
      const [other, another] = all.length > 1 ? all.filter((each) => visibility.canSee({ tenant }, each)) : all;
      if (!other || another || other.id === id || !this.#isUsed(other)) return [];
      return mustUse([word], `its ID, ${other.id}, or name its VRF, ${other.vrf}, because another VRF has ${word} too`);
    });
  }

  /** The words that lead to a network now. */
  #wordsOf(network: Network): string[] {
    const { id, settings, cidrText } = network;
    const words = settings.name === undefined ? [id, cidrText] : [settings.name, id, cidrText];
    return [...new Set(words)].filter((word) => this.#named(word).includes(network));
  }

  #isUsed(network: Network): boolean {
    return isNamedByHooks(network) || this.#forwardingTarget(network.id) !== undefined;
  }

  /** The network to which requests for a renumbered network go, if VMs use it. */
  #forwardingTarget(id: string): Network | undefined {
    const renumbering = this.#sources.renumberings.all.get(id);
    const target = renumbering && this.#find(renumbering.target);
    const hasNoEffect = renumbering?.status === 'aborted' && renumbering.moved === 0;
    return target && target.count > 0 && !hasNoEffect ? target : undefined;
  }

  #find(id: string): Network | undefined {
    return this.#sources.visibility.find(this.#scope, id);
  }

  #named(word: string): Network[] {
    return this.#sources.visibility.named(this.#scope, word);
  }
}

function mustUse(lost: readonly string[], replacement: string): string {
  return `After this change, hooks and programs that refer to the network as ${lost.join(' or ')} must use ${replacement}`;
}

/** A hook that names several networks starts no VM while one of them is unknown, even an empty one. */
function isNamedByHooks({ count, settings }: Network): boolean {
  return count > 0 || markOf(settings.meta, 'alternatives') !== undefined;
}
