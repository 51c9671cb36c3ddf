import type { MappedDomain } from '../../../observed/routing-domain.ts';
import { blockKindOf } from '../../drift/diff/drift.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import { PoolError } from '../../../../base/errors.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import type { Block } from '../../../../core/pool/tree/tree.ts';
import { TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import { decideLink, findLinkable, type Linkable, unlink } from './decide-link.ts';
import { pausedSlicesOf } from './drifts.ts';
import type { DriftOptions } from './options.ts';

export interface LocatedLink {
  readonly block: Block;
  readonly link: ResourceLink;
}

/** An observed network with its VRF. */
export type VrfMapping = MappedDomain & { readonly network: NonNullable<MappedDomain['network']> };

/** Manages the manual ties between observed resources and the plan: links to blocks, and mappings of observed networks to VRFs. */
export class DriftLinks {
  readonly #options: DriftOptions;

  constructor(options: DriftOptions) {
    this.#options = options;
  }

  /** Lists, in slices, the links of the networks and containers that the scope can see. */
  async *list(scope: Scope): AsyncGenerator<LocatedLink[]> {
    const { transactions, visibility, records } = this.#options;
    await transactions.latest(scope);
    for await (const blocks of pausedSlicesOf(
      await new TimeSlicer(scope.isAbandoned).run(visibility.listBlocks(scope)),
    )) {
      yield blocks.flatMap((block) => (records.links.get(block.id) ?? []).map((link) => ({ block, link })));
    }
  }

  /**
   * Links a subnet to a network, or a network to a container, even if their CIDRs differ. A repeated call changes nothing.
   *
   * @param text id, name, or CIDR of the block
   * @throws PoolError `forbidden`, `network_not_found`, `ambiguous_vrf`; `invalid_request` for a resource that does not fit
   */
  async link(scope: Scope, key: string, text: string, vrf?: string): Promise<LocatedLink> {
    requireWholeSite(scope, 'links and mappings');
    const { transactions, visibility, records, desired } = this.#options;
    await transactions.latest();

    const find = () =>
      blockKindOf(this.#resolve(key)) === 'network'
        ? visibility.resolveNetwork(scope, text, vrf)
        : visibility.resolveContainer(scope, text, vrf);
    const block = await transactions.commitExclusive(
      scope,
      () => find().id,
      (origin) => {
        const observation = this.#resolve(key);
        const found = find();

        const isAlike = (family: number | undefined) => family === found.cidr.family;
        const cidrs = observation.resource.cidrs.filter((cidr) => isAlike(parseCidr(cidr)?.family));
        const others = records
          .linksOf(key)
          .filter((link) => link.block !== found.id && isAlike(desired.find(link.block)?.cidr.family));
        if (others.length >= cidrs.length) {
          const text = `observation is invalid: ${key} has no unlinked IPv${found.cidr.family} CIDR; see ippool link list`;
          throw new PoolError('invalid_request', text, { field: 'observation' });
        }

        return { ...decideLink(this.#options, observation, found, origin), result: found };
      },
    );

    const link = records.linksOf(key).find((each) => each.block === block.id);
    if (!link) throw new PoolError('conflict', 'The link was removed by a concurrent request: try again');
    return { block, link };
  }

  /**
   * Removes links, but keeps the block's exclusions. A repeated call changes nothing.
   *
   * @param key the resource to unlink; if undefined, all links of the block are removed
   *
   * @throws the errors of {@link link}
   */
  async unlink(scope: Scope, text: string, vrf?: string, key?: string): Promise<void> {
    requireWholeSite(scope, 'links and mappings');
    const { transactions, visibility, records } = this.#options;
    await transactions.latest();
    const idOf = () => visibility.resolveBlock(scope, text, vrf).id;
    await transactions.commitExclusive(scope, idOf, (origin) => {
      const links = (records.links.get(idOf()) ?? []).filter(({ observation }) => observation === (key ?? observation));
      return { events: [], also: unlink(links, origin), result: undefined };
    });
  }

  /** The observed networks with their VRFs, in slices. @throws PoolError `forbidden` */
  async *mappings(scope: Scope): AsyncGenerator<VrfMapping[]> {
    requireWholeSite(scope, 'links and mappings');
    for await (const domains of pausedSlicesOf((await this.#options.reports.latest(scope)).domains)) {
      yield domains.filter(
        (domain): domain is VrfMapping => domain.network !== undefined && domain.network.stale_since === undefined,
      );
    }
  }

  /**
   * Maps an observed network to a VRF.
   *
   * @param vrf undefined removes the mapping, so that the rules choose the VRF again
   *
   * @throws PoolError `forbidden`; `invalid_request` if the key does not name a network, or the network is linked into another VRF
   */
  async map(scope: Scope, key: string, vrf: string | undefined): Promise<VrfMapping> {
    const { changes, records } = this.#options;
    const before = await this.#mappingOf(scope, key);
    if (before.mappedBy === 'link' && (vrf ?? before.vrf) !== before.vrf) {
      const text = `vrf is invalid: ${key} is linked to networks in the VRF ${before.vrf}; move those networks (ippool network move), or unlink them`;
      throw new PoolError('invalid_request', text, { field: 'vrf' });
    }
    await changes.run(scope, (origin) => {
      if (records.mappings.get(key)?.to_vrf === vrf) return [];
      const change = vrf === undefined ? { type: 'vrf_unmapped' } : { type: 'vrf_mapped', to_vrf: vrf };
      return [{ ...change, observation: key, ...origin }];
    });
    return this.#mappingOf(scope, key);
  }

  async #mappingOf(scope: Scope, key: string): Promise<VrfMapping> {
    for await (const slice of this.mappings(scope)) {
      const found = slice.find(({ network }) => network.key === key);
      if (found) return found;
    }
    const text = `observation is invalid: no provider reports a network with the key ${key}; see ippool mapping list`;
    throw new PoolError('invalid_request', text, { field: 'observation' });
  }

  #resolve(key: string): Linkable {
    const observation = findLinkable(this.#options, key);
    if (observation) return observation;
    const text = `observation is invalid: no provider reports a network or subnet with the key ${key}; see ippool drift show`;
    throw new PoolError('invalid_request', text, { field: 'observation' });
  }
}
